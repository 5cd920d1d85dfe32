import type { FC } from "hono/jsx";
import { Card, CommandLine } from "./card.tsx";

/** The commands that add a server. A standalone server must first be prepared for a cluster. Requires `copy.js`. */
export const AddServer: FC<{ isStandalone?: boolean }> = ({ isStandalone = false }) => (
  <Card id="add-server" title="Add a server">
    <div class="body stack tight">
      <ol class="steps">
        {isStandalone && (
          <li>
            <p>Give this server an address for its peers. The packaged service restarts, and keeps its data.</p>
            <CommandLine command="sudo knot init --cluster-advertise-addr HOSTNAME:3100" />
          </li>
        )}
        <li>
          <p>
            On{" "}
            {isStandalone ? "this server" : "any server of this cluster"}, create an invitation. It prints a token that
            expires and works once.
          </p>
          <CommandLine command="sudo knot cluster invite" />
        </li>
        <li>
          <p>Install the package on the new machine. Run this there with its own values, and paste the token.</p>
          <CommandLine command="sudo knot cluster join --zone ZONE --url https://HOSTNAME --cert-file FILE --key-file FILE --engine docker" />
        </li>
      </ol>
      <p class="quiet">
        The server then appears in Cluster Info. This also works from behind NAT. A container takes the token from{" "}
        <code>KNOT_JOIN_TOKEN</code>.
      </p>
    </div>
  </Card>
);
