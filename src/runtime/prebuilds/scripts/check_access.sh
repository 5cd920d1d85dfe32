#!/bin/sh
# Usage: check_access.sh INSTALL_GIT_FILES_SCRIPT CA_CERTIFICATES URL... <SECRETS
# Prints "readable COUNT" if the credentials on standard input can read every URL, and if the image has the programs that
# a prebuild needs. Otherwise it explains the first obstacle on stderr.
fail() {
  printf '%s\n' "$1" >&2
  exit 1
}
command -v git >/dev/null || fail "The image has no git. Prebuilds need it there, before any script has run"
cp --version 2>/dev/null | grep -q 'GNU coreutils' || fail "The image has no GNU cp. Prebuilds need the package coreutils"
dir=$(sh -c "$1" knot check "") || fail "The image has no writable /tmp or /dev/shm"
export GIT_CONFIG_SYSTEM="$dir/gitconfig" GIT_TERMINAL_PROMPT=0
if [ -n "$2" ]; then
  printf '%s\n' "$2" | cat /etc/ssl/certs/ca-certificates.crt - >"$dir/ca.pem"
  export GIT_SSL_CAINFO="$dir/ca.pem"
fi
shift 2
for url; do
  error=$(git ls-remote -- "$url" HEAD 2>&1 >/dev/null </dev/null) && continue
  fail "The Git credentials of the space's owner cannot read $url: $(printf '%s\n' "$error" | grep -v '^Warning:' | head -n 2)"
done
echo "readable $#"
