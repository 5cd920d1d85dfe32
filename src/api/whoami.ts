import { type Context, Hono } from "hono";
import type { GitKeyOutcome, User } from "../resources/mod.ts";
import { answer, answerDone, tellCopies } from "./answer.ts";
import { ApiError } from "./api_error.ts";
import { readBody } from "./body.ts";
import type { Gate } from "./gate.ts";
import type { ApiParts, SignedIn } from "./parts.ts";
import { refusalError } from "./refusal_error.ts";
import { shownAs } from "./shown.ts";
import { moreOfUser } from "./users.ts";

const ONE = { isListed: false };

/** Routes for the current user. Scoped tokens may also call `GET /api/users/whoami`, but receive no secrets. */
export function whoamiRoutes(parts: ApiParts, gate: Gate): Hono<SignedIn> {
  const { users, gitKeys } = parts.resources;
  const own = (c: Context<SignedIn>) => {
    const user = users.get(c.var.principal, c.var.principal.userId);
    if (!user) throw new ApiError(401, "Authentication required: your user no longer exists");
    return user;
  };
  /** Updates the fields in `names`, of which the first is required. */
  const change = async (c: Context<SignedIn>, names: readonly [string, ...string[]]) => {
    const body = Object(await readBody(c, users.kind.bodyBytesMax));
    if (!Object.hasOwn(body, names[0])) {
      throw new ApiError(400, `Invalid user: ${names[0]} is required`, { fields: { [names[0]]: "is required" } });
    }
    const given = Object.fromEntries(
      names.filter((name) => Object.hasOwn(body, name)).map((name) => [name, body[name]]),
    );
    const outcome = await users.update(c.var.principal, own(c).id, given);
    if (outcome.kind !== "updated") throw refusalError(outcome, "user");
    return outcome;
  };

  const signedIn = gate.signedIn();
  const fieldsOf = shownAs<User>(users.kind);
  const moreOf = moreOfUser(parts);
  const routes = new Hono<SignedIn>();
  routes.get("/whoami", gate.signedIn({ forEveryToken: true }), (c) => {
    const user = own(c);
    return answer(c, { ...fieldsOf(user, ONE), ...moreOf(user, c.var.principal, ONE) });
  });
  routes.put("/whoami/ssh-public-key", signedIn, async (c) => {
    return answerDone(c, await change(c, ["ssh_public_key", "github_username"]));
  });
  routes.put("/whoami/ssh-private-key", signedIn, async (c) => answerDone(c, await change(c, ["ssh_private_key"])));
  const gitKey = (c: Context, outcome: GitKeyOutcome) => {
    if (outcome.kind !== "key") throw refusalError(outcome, "user");
    return answer(c, { public_key: outcome.publicKey });
  };
  routes.get("/whoami/git-key", signedIn, async (c) => gitKey(c, await gitKeys.publicKey(own(c).id)));
  routes.post("/whoami/git-key", signedIn, async (c) => gitKey(c, await gitKeys.rotate(c.var.principal)));
  routes.get("/preferences/nav", signedIn, (c) => answer(c, { starred: own(c).starred }));
  routes.put("/preferences/nav", signedIn, async (c) => {
    tellCopies(c, await change(c, ["starred"]));
    return answer(c, { starred: own(c).starred });
  });
  return routes;
}
