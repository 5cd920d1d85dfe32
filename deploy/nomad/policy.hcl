# The ACL policy of a knot server. See docs/schedulers.md.
#
#   nomad acl policy apply knot deploy/nomad/policy.hcl
#   nomad acl token create -name knot -policy knot

# Use the name in server.nomad.namespace. Repeat the block for every other namespace that a template names.
namespace "default" {
  capabilities = [
    "parse-job", "submit-job", "list-jobs", "read-job", "read-logs", "alloc-exec",
    "host-volume-create", "host-volume-read", "host-volume-delete",
    # Only needed by templates with CSI volumes.
    "csi-write-volume", "csi-read-volume", "csi-list-volume", "csi-mount-volume",
  ]

  variables {
    # Claims and server heartbeats.
    path "knot/*" { capabilities = ["read", "write", "list", "destroy"] }
  }
}

# Volume names come from templates.
host_volume "*" { policy = "write" }

# knot chooses the node of a new host volume.
node { policy = "read" }

# Only needed by templates with CSI volumes.
plugin { policy = "read" }
