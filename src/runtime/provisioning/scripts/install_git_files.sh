#!/bin/sh
# Usage: install_git_files.sh SPACE_ID GIT_CONFIGURATION <SECRETS
# Creates a private directory outside the volumes, so that exports and moves never contain secrets, and prints it.
# Prints nothing if the space has no writable place for it, and fails if it cannot write the files there. GitFiles in
# git_files.ts describes the input.
umask 077
for base in $KNOT_RUNTIME_BASE /tmp /dev/shm ""; do
  [ -n "$base" ] || exit 0
  [ "$base" = /tmp ] && grep -qs '^[^ ]* /tmp ' /proc/mounts && [ -w /dev/shm ] && continue
  dir=$base/.knot-$1
  mkdir -p "$dir" 2>/dev/null && [ -O "$dir" ] && break
done
set -e
rm -f "$dir"/credential-*
count=0
helpers=$(while read -r url && [ -n "$url" ] && read -r username && read -r password; do
  file=$dir/credential-$((count += 1))
  printf 'username=%s\npassword=%s\n' "$username" "$password" >"$file" || exit
  printf '[credential %s]\nhelper = !sh %s/credential %s\n' "$url" "$dir" "$file"
done)
cat >"$dir/credential" <<'END'
case $2 in
get) cat "$1" ;;
# The user part of a URL was not a token after all, so Git has to prompt.
erase) grep -qx password= "$1" && grep -qxF "$(head -n 1 "$1")" && rm "$1" ;;
esac 2>/dev/null
END
cat >"$dir/key"
cat >"$dir/ssh" <<'END'
# The server sets knot.keyError if it cannot decrypt the user's key.
[ -s "$(dirname "$0")/key" ] || git config knot.keyError >&2
ssh -G "$@" 2>/dev/null | grep -q '^stricthostkeychecking ask' && set -- -o StrictHostKeyChecking=accept-new "$@"
# Naming one key disables the default keys, so those are named too.
for key in "$(dirname "$0")/key" ~/.ssh/id_ed25519 ~/.ssh/id_ecdsa ~/.ssh/id_rsa; do
  [ -s "$key" ] && set -- -i "$key" "$@"
done
exec ssh "$@"
END
[ -n "$GIT_CONFIG_SYSTEM" ] || GIT_CONFIG_SYSTEM=/etc/gitconfig
printf '%s\n%s\n[core]\nsshCommand = sh %s/ssh\n[include]\npath = %s\n' \
  "$2" "$helpers" "$dir" "$GIT_CONFIG_SYSTEM" >"$dir/gitconfig"
# The runner's user owns the clone, whichever user the dev container has.
[ -z "$KNOT_RUNTIME_BASE" ] || printf '[safe]\ndirectory = *\n' >>"$dir/gitconfig"
# Git reads GIT_CONFIG_SYSTEM since version 2.32.
if command -v git >/dev/null && ! GIT_CONFIG_SYSTEM=$dir/gitconfig git config --system core.sshCommand >/dev/null; then
  # Public repositories work without it, so a read-only home is no error.
  { mkdir -p ~/.config/git && git config -f ~/.config/git/config include.path "$dir/gitconfig" "$1"; } || true
fi
# Git fails if another user, after su, cannot read its configuration. The secrets stay private.
chmod 711 "$dir"
chmod 644 "$dir/gitconfig" "$dir/ssh" "$dir/credential"
echo "$dir"
