import { IMAGE } from "../sandbox.ts";

/** A `nomad` template in upstream's format, with the custom fields `value` and `memory`. */
export const UPSTREAM_TEMPLATE = {
  job: `job "\${{ .user.username }}-\${{ .space.name }}" {
  datacenters = ["dc1"]
  update {
    max_parallel = 1
    auto_revert  = false
  }
  group "dev" {
    count = 1
    volume "home" {
      type   = "host"
      source = "home_\${{ .space.id }}"
    }
    task "dev" {
      driver = "docker"
      config {
        image    = "${IMAGE}"
        hostname = "\${{ .space.name }}"
      }
      env {
        VALUE = "\${{ .custom.value }}"
        NODE  = "\${node.unique.name}"
      }
      volume_mount {
        volume      = "home"
        destination = "/home"
      }
      resources {
        memory = \${{ .custom.memory }}
      }
    }
  }
}`,
  volumes: `volumes:
  - name: "home_\${{ .space.id }}"
    type: host
    plugin_id: mkdir
    parameters:
      mode: "0755"
      uid: 1000
`,
};
