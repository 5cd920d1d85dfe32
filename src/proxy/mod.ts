/** Web ports: a reverse proxy from host names under the wildcard domain to HTTP servers and the editor inside spaces. */
export { PortHosts } from "./hosts.ts";
export { AUTHORIZE_PATH } from "./port_sign_in.ts";
export { createWebProxy, WebProxy } from "./web_proxy.ts";
export { listPorts, type SpacePort } from "./port_list.ts";
