#!/bin/sh
# Usage: remove_former_owners.sh REPOSITORY_DIRECTORY FORMER_OWNER_ID_OR_DOTFILES_URL...
# Removes the tokens and dotfiles of a transferred space's former owners. Setup marks each clone with its owner's ID.
# Earlier releases did not, and left a URL's token in the clone's configuration.
# shellcheck disable=SC3013 # Every shell has -ef.
without_token='s|\(https\{0,1\}://\)[^/]*@|\1|'
if [ -n "$1" ] && [ -d "$1/.git" ] && [ ! -e "$1/.git/knot-owner" ]; then
  find "$1/.git" -name objects -prune -o -type f -name config -exec sed -i "$without_token" {} +
  : >"$1/.git/knot-owner"
fi
shift
cd ~/.dotfiles || exit
origin=$(cat .git/knot-owner || sed -n "$without_token; s/^[[:space:]]*url = //p" .git/config | head -n 1)
for former; do
  [ "$origin" = "$former" ] || continue
  find . -name .git -prune -o ! -name . -print | while IFS= read -r path; do
    [ -L "$HOME/$path" ] && [ "$HOME/$path" -ef "$path" ] && rm "$HOME/$path" && mv "$HOME/$path.bak" "$HOME/$path"
  done
  cd && exec rm -rf .dotfiles
done
