# Prepares the runner's volumes and home directory. engine.sh runs this as root of the user namespace.
# shellcheck shell=bash disable=SC2086,SC2154 # library.sh defines the paths.

prepare_volumes() {
  # After a transfer, the previous owner's containers, images and build cache must not be readable.
  if [ "$(cat /var/lib/engine/owner 2>/dev/null)" != "$KNOT_RUNNER_OWNER" ]; then
    find /var/lib/engine -mindepth 1 -delete
    echo "$KNOT_RUNNER_OWNER" >/var/lib/engine/owner
  fi
  rm -rf $SHARED/run
  install -d -o dev -g dev /var/lib/engine/state $SHARED/run
  # Personal secrets stay off the disk, and so does the output of start commands, which may contain them.
  mount --mkdir -t tmpfs -o mode=1777,size=64m,nosuid,nodev tmpfs $SHARED/run/output
  mount --mkdir -t tmpfs -o mode=1777,size=16m,nosuid,nodev tmpfs $SHARED/run/secrets
  install -d -o dev -g dev -m 1777 /workspaces # The dev container's user can have any ID.
  mount --mkdir --bind /var/lib/engine/state $STATE
  # Unless its data root is a mount point, Docker mounts over it, which would put the volumes into the cache.
  mount --mkdir --bind /var/lib/engine/docker /var/lib/engine/docker
  mount --mkdir --bind /var/lib/engine-volumes /var/lib/engine/docker/volumes
  mount --mkdir --rbind /usr $SHARED/usr
  cp /opt/knot/docker.sh $SHARED/docker
  [ ! -e $STATE/target ] || touch $RESUMING
}

# Moves in the home directory that ../home.ts saved from the previous runner. A runner whose home is not on a volume
# is that previous runner, after an update that failed, so it only discards the copy.
adopt_home() {
  local saved options=()
  # A home that has been used before keeps its versions of the files as backups.
  [ ! -e /home/dev/.ssh ] || options=(--backup=numbered)
  for saved in /var/lib/engine-volumes/.knot-home-*; do
    if [ -e "$saved/complete" ] && [ "$(findmnt -no TARGET --target /home/dev)" != / ]; then
      chown -hR --from=0 dev: "$saved/files" # Podman's archives name the runner's user as the owner of every file.
      cp -a "${options[@]}" "$saved/files/." /home/dev || return
    fi
    rm -rf "$saved/complete" "$saved"
  done
}

# Many configurations mount these from the developer's machine, and fail if they are missing.
prepare_home() {
  chown dev: /home/dev && setpriv --reuid=dev --regid=dev --clear-groups sh -ec 'cd /home/dev; umask 077
    mkdir -p .ssh .docker
    [ -e .docker/config.json ] || echo {} >.docker/config.json
    umask 022
    [ -e .gitconfig ] || touch .gitconfig'
}

# Writes the Docker CLI's configuration outside the volumes, if the template has registry logins or a proxy.
configure_docker_cli() {
  local template own
  template=$(jq -nf /opt/knot/docker_config.jq)
  [ "$template" != '{}' ] || return 0
  # The user's settings and logins are kept, unless their files are missing or malformed.
  own=$(jq -s 'reduce (.[] | objects) as $file ({}; . * $file)' {$CLI_CONFIGS/runner,/home/dev/.docker}/config.json 2>/dev/null)
  install -d -m 1777 $CLI_CONFIGS
  install -d -o dev -g dev -m 700 $CLI_CONFIGS/runner
  install -o dev -g dev -m 600 <(echo "$template") $CLI_CONFIGS/template.json
  install -o dev -g dev -m 600 <(jq -s '(.[0] // {}) * .[1]' <<<"${own:-null} $template") $CLI_CONFIGS/runner/config.json
}

trust_certificates() {
  cat /etc/ssl/certs/ca-certificates.crt - <<<"$KNOT_RUNNER_CA" >$SHARED/ca.pem
  mount --bind $SHARED/ca.pem /etc/ssl/certs/ca-certificates.crt
}
