/** Builds root file systems for test images from this machine's programs, without a registry. */
import { runShell } from "../run_shell.ts";

/** Fills a directory with busybox, the user `dev` (1000), and files of this machine with the libraries that they load. */
export async function programRoot(directory: string, patterns: readonly string[]): Promise<void> {
  await runShell(
    `mkdir -p "$1"; cd "$1"; chmod 755 .; mkdir -p bin etc root usr/local/bin; install -d -m 1777 tmp
    install -d -o 1000 -g 1000 home/dev
    cp /bin/busybox bin; for name in $(busybox --list); do [ -e "bin/$name" ] || ln -s busybox "bin/$name"; done
    printf 'root:x:0:0::/root:/bin/sh\\ndev:x:1000:1000::/home/dev:/bin/sh\\n' >etc/passwd
    printf 'root:x:0:\\ndev:x:1000:\\n' >etc/group; echo ID=busybox >etc/os-release
    for path in $2 $(ldd $2 2>/dev/null | grep -oE '/[^ ]+ ' | sort -u); do cp -rL --parents "$path" .; done`,
    directory,
    patterns.join(" "),
  );
}

/**
 * Fills a directory with Debian's PostgreSQL. Its command `start-postgres` serves `/var/lib/postgresql/data` on port
 * 5432 to the role `postgres`, without a password. `psql` and `pg_isready` are on the default PATH. Like the
 * official image, it reads POSTGRES_USER and POSTGRES_DB.
 */
export async function postgresRoot(directory: string): Promise<void> {
  const version = await runShell("ls /usr/lib/postgresql | tail -n 1"), home = `/usr/lib/postgresql/${version}`;
  await programRoot(directory, [
    ...["postgres", "initdb", "psql", "pg_isready"].map((name) => `${home}/bin/${name}`),
    ...["plpgsql", "dict_snowball"].map((name) => `${home}/lib/${name}.so`),
    `/usr/share/postgresql/${version}`,
    "/usr/share/zoneinfo/UTC",
  ]);
  await runShell(
    `cd "$1"; install -d -o 1000 -g 1000 var/run/postgresql var/lib/postgresql/data
    ln -s "$2/bin/psql" "$2/bin/pg_isready" usr/local/bin`,
    directory,
    home,
  );
  const start = `#!/bin/sh -e
export PGDATA=/var/lib/postgresql/data
[ "$(id -u)" != 0 ] || { chown dev $PGDATA; exec su dev -c "exec $0"; }
chmod 700 $PGDATA
if [ ! -e $PGDATA/PG_VERSION ]; then
  ${home}/bin/initdb --username="\${POSTGRES_USER:-postgres}" --auth=trust --no-sync
  [ -z "$POSTGRES_DB" ] || echo "create database $POSTGRES_DB" | ${home}/bin/postgres --single -F postgres
fi
printf 'local all all trust\\nhost all all all trust\\n' >$PGDATA/pg_hba.conf
exec ${home}/bin/postgres -h '*' -c jit=off
`;
  await Deno.writeTextFile(`${directory}/usr/local/bin/start-postgres`, start, { mode: 0o755 });
}
