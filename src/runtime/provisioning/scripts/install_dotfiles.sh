#!/bin/sh -e
# Clones $KNOT_DOTFILES and runs its install script, or links its files into the home directory. Runs after
# clone_library.sh.
# shellcheck disable=SC3013,SC2016 # Every shell has -ef, and the inner shell expands the quoted text.
[ ! -d ~/.dotfiles/.git ] || exists=yes
clone "$KNOT_DOTFILES" ~/.dotfiles
cd ~/.dotfiles
[ -z "$exists" ] || git pull --ff-only || echo "Warning: the dotfiles could not be updated."
failed=0
clone_submodules . || failed=1
for script in install.sh install bootstrap.sh bootstrap script/bootstrap setup.sh setup script/setup; do
  [ -f "$script" ] || continue
  echo "Running $script"
  if [ -x "$script" ]; then "./$script"; else "$(command -v bash || echo sh)" "./$script"; fi
  exit $failed
done
back_up() {
  backup=$1
  while [ -e "$backup" ] || [ -L "$backup" ]; do backup=$backup.bak; done
  [ "$backup" = "$1" ] || { mv "$1" "$backup"; printf 'Saved the previous file as %s\n' "$backup"; }
}
# Replaces a link to a directory of the repository, and moves out the files that programs have written through it.
unlink_directory() {
  rm "$HOME/$1"
  mkdir "$HOME/$1"
  git --literal-pathspecs ls-files -z --others --directory -- "$1" |
    xargs -0 sh -ec 'for path; do parent=$HOME/$(dirname "$path"); mkdir -p "$parent"; mv "$path" "$parent/"; done' sh
}
# Directories are never linked, because programs would write their state and secrets into the repository.
link() {
  if [ -d "$1" ]; then
    if [ -L "$HOME/$1" ] && [ "$1" -ef "$HOME/$1" ]; then unlink_directory "$1"; fi
    [ -d "$HOME/$1" ] || { back_up "$HOME/$1"; mkdir -m 700 "$HOME/$1"; }
    for entry in "$1"/* "$1"/.[!.]*; do [ "$entry" = "$1/.git" ] || link "$entry"; done
  elif [ -e "$1" ] && ! [ "$1" -ef "$HOME/$1" ]; then
    back_up "$HOME/$1"
    ln -s "$PWD/$1" "$HOME/$1"
    printf 'Linked %s\n' "$1"
  fi
}
for name in .[!.]*; do
  case $name in .git | .github | .gitmodules | .dotfiles) ;; *) link "$name" ;; esac
done
exit $failed
