# Reduces the result of "devcontainer up" to what the server stores. $inspected describes the container.
include "forwarded_ports" {search: "/opt/knot"};
.mergedConfiguration as $config
| {
  container_id: .containerId,
  started_at: $inspected.State.StartedAt,
  directory: .remoteWorkspaceFolder,
  ports: [forwarded_ports[] | {port, name, protocol}],
  extensions: [$config.customizations.vscode[]?.extensions[]?, $config.extensions[]?][:100]
}
