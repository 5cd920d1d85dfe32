#!/bin/sh
# Self-extracting knot. A gzipped tar archive of Deno and the program follows this script.
knot_id=@ID@

fail() {
  echo "knot: $1. Set XDG_CACHE_HOME to a directory of your own that has 200 MB free and allows execution" >&2
  exit 1
}

# Selects a cache directory. Code is run from it, so it must belong to this user.
use_cache() {
  case "$1" in /*) ;; *) return 1 ;; esac
  [ -d "$1" ] || (umask 077 && mkdir -p "$1") 2>/dev/null
  [ ! -L "$1" ] && [ -d "$1" ] && [ -O "$1" ] && [ -w "$1" ] && knot_dir="$1/$knot_id"
}

is_extracted() { [ -O "$knot_dir" ] && [ -x "$knot_dir/deno" ] && [ -f "$knot_dir/@ENTRY@" ]; }

extract() (
  umask 077
  staging=$(mktemp -d "$knot_dir.XXXXXX") || exit
  trap 'rm -rf "$staging"' EXIT
  trap 'exit 1' HUP INT TERM
  mkdir "$staging/$knot_id" && tail -n +@ARCHIVE_LINE@ "$_KNOT_EXECUTABLE" | gzip -dc >"$staging/archive" &&
    tar -xopf "$staging/archive" -C "$staging/$knot_id" || exit
  if [ -d "$knot_dir" ] && ! is_extracted; then rm -rf "$knot_dir"; fi
  # The rename is atomic. It fails if a concurrent start finished first, whose copy is identical.
  mv "$staging/$knot_id" "${knot_dir%/*}/" 2>/dev/null
)

case "$0" in /*) _KNOT_EXECUTABLE="$0" ;; *) _KNOT_EXECUTABLE="$PWD/$0" ;; esac

use_cache "${XDG_CACHE_HOME:+$XDG_CACHE_HOME/knot}" ||
  use_cache "${CACHE_DIRECTORY:+${CACHE_DIRECTORY%%:*}/knot}" ||
  { [ -O "${HOME:-}" ] && use_cache "$HOME/.cache/knot"; } ||
  use_cache "${TMPDIR:-/tmp}/knot-cache-$(id -u)" ||
  fail "Cannot find a writable cache directory"

if ! is_extracted; then
  extract
  is_extracted || fail "Cannot extract $0 into $knot_dir"
fi

export _KNOT_EXECUTABLE DENO_DIR="${DENO_DIR:-$knot_dir/cache}" DENO_NO_UPDATE_CHECK=1 DENO_NO_PACKAGE_JSON=1
exec "$knot_dir/deno" run --quiet @FLAGS@ "$knot_dir/@ENTRY@" "$@"
