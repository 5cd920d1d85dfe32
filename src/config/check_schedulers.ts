import { resolve } from "node:path";
import { incompleteKeyPair, readPem } from "./check_tls.ts";
import { reasonOf } from "./file_source.ts";
import type { CheckContext, Findings } from "./findings.ts";

/** Checks that the credential files of Nomad and Kubernetes are readable. */
export function checkSchedulers(context: CheckContext): Findings {
  const { values, name, cwd, readFile } = context;
  const problems = [
    ...incompleteKeyPair(context, "server.nomad"),
    readPem(context, "server.nomad.ca_file", "CERTIFICATE"),
    readPem(context, "server.nomad.cert_file", "CERTIFICATE"),
    readPem(context, "server.nomad.key_file", "PRIVATE KEY"),
  ].filter((result) => typeof result === "string");
  const kubeconfig = values["server.kubernetes.kubeconfig"];
  try {
    if (kubeconfig !== "") readFile(resolve(cwd, kubeconfig));
  } catch (error) {
    problems.push(`${name("server.kubernetes.kubeconfig")}: cannot read "${kubeconfig}": ${reasonOf(error)}`);
  }
  return { problems, warnings: [] };
}
