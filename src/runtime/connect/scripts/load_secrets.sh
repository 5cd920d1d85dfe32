#!/bin/sh
# Loads the owner's personal secrets from the script $KNOT_SECRETS. Before that, it removes the links to file secrets that
# this space does not have: those that were deleted, or that came with the files of a fork or from a former owner.
# shellcheck disable=SC1090 # The server writes that script.

if [ -n "$KNOT_SPACE_ID" ] && [ -f "$HOME/.knot-secret-links" ] && [ -w "$HOME/.knot-secret-links" ]; then
  knot_links='' knot_is_stale=''
  while IFS= read -r knot_path; do
    if [ -L "$knot_path" ] && [ -e "$knot_path" ]; then knot_links="$knot_links$knot_path
"; continue; fi
    knot_is_stale=yes
    case $(readlink "$knot_path") in */.knot-secrets-*/files/*) rm -f "$knot_path" ;; esac
  done <"$HOME/.knot-secret-links"
  if [ -z "$knot_links" ]; then rm -f "$HOME/.knot-secret-links"
  elif [ -n "$knot_is_stale" ]; then printf %s "$knot_links" >"$HOME/.knot-secret-links"; fi
fi 2>/dev/null
[ -z "$KNOT_SECRETS_ERROR" ] || printf 'knot: %s\n' "$KNOT_SECRETS_ERROR" >&2
if [ -r "$KNOT_SECRETS" ]; then . "$KNOT_SECRETS"
elif [ -n "$KNOT_SECRETS" ] && [ ! -d "${KNOT_SECRETS%/*}" ]; then
  echo "knot: Your personal secrets are missing: ${KNOT_SECRETS%/*} does not exist. Restart the space" >&2
elif [ -n "$KNOT_SECRETS" ]; then echo "knot: Your personal secrets are missing: user $USER cannot read $KNOT_SECRETS" >&2; fi
