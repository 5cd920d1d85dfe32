# Reduces the result of "devcontainer up" to what the server stores. $inspected describes the container, and
# $failure says how its postStartCommand has failed.
include "forwarded_ports" {search: "/opt/knot"};
.mergedConfiguration as $config
| {
  container_id: .containerId,
  started_at: $inspected.State.StartedAt,
  start_error: $failure,
  directory: .remoteWorkspaceFolder,
  ports: [forwarded_ports[] | {port, name, protocol}],
  extensions: [$config.customizations.vscode[]?.extensions[]?, $config.extensions[]?][:100]
}
