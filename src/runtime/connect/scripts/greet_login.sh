#!/bin/sh
# Does what sshd(8) does between a login and its shell. There is one argument for a shell, and two for a command.

# The message of the day appears before a shell with a terminal.
[ $# != 1 ] || [ -z "$SSH_TTY" ] || [ -e ~/.hushlogin ] || [ ! -s /etc/motd ] || cat /etc/motd

# Users link their forwarded agent's socket in one of these files.
[ -z "$SSH_CONNECTION" ] || for knot_file in ~/.ssh/rc /etc/ssh/sshrc; do
  [ -f "$knot_file" ] && { (cd || :; sh "$knot_file" </dev/null); break; }
done
