import type { FC } from "hono/jsx";

/** Names the servers that a query across the cluster did not cover. `what` is a plural, such as "Entries". */
export const MissingServers: FC<{ what: string; servers: ReadonlyArray<{ server: string; reason: string }> }> = (
  { what, servers },
) =>
  servers.length === 0 ? null : (
    <div class="notice warn" role="status">
      <div>
        <strong>{`${what} from these servers are missing:`}</strong>
        <ul>
          {servers.map(({ server, reason }) => (
            <li>{reason.startsWith(`Server ${server} `) ? reason : `${server}: ${reason}`}</li>
          ))}
        </ul>
      </div>
    </div>
  );
