#!/bin/bash
# In POSIX mode, an interactive bash reads only the file in ENV. This one undoes that mode and reads the profiles.
# shellcheck disable=SC1090,SC1091 # The profiles belong to the image.

exec 3<&-; set +o posix; shopt -u inherit_errexit 2>/dev/null
ENV=$KNOT_ENV; unset KNOT_ENV; [ -n "$ENV" ] || unset ENV
[ "$HISTFILE" != ~/.sh_history ] || HISTFILE=~/.bash_history
[ ! -r /etc/profile ] || . /etc/profile
${__RESTORE_PATH__}
if [ -r ~/.bash_profile ]; then . ~/.bash_profile
elif [ -r ~/.bash_login ]; then . ~/.bash_login
elif [ -r ~/.profile ]; then . ~/.profile; fi
