/** Single sign-on with OpenID Connect: the authorization code flow, user provisioning and group mapping. */
export { SsoError } from "./sso_error.ts";
export { SingleSignOn, SSO_CALLBACK_PATH, SSO_FLOW_TTL_MS, type StartedFlow } from "./single_sign_on.ts";
