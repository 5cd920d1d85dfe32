# Lists the "forwardPorts" in the result of "devcontainer up" as {port, host, target, name, protocol}.
# "port" is on the dev container's localhost. For an entry such as "mail:8025", "host" and "target" say where it leads,
# and "port" is the same number, or the next one that no other entry has.
def forwarded_ports:
  .mergedConfiguration as $config
  | [
    $config.forwardPorts[:100][]? | tostring as $entry
    | $entry | capture("^((localhost|127\\.0\\.0\\.1):|(?<host>\\w[\\w.-]*):)?(?<target>[0-9]{1,5})$")
    | (first($config.portsAttributes[$entry, .target]? | objects) // {}) as $attributes
    | .target |= tonumber
    | . + {name: ($attributes.label // .host), protocol: $attributes.protocol}
  ]
  | map(.target) as $wanted
  | reduce sort_by(.host != null)[] as $entry ([];
    map(.port) as $taken
    | if any(.host == $entry.host and .target == $entry.target) then .
      else . + [$entry | .port = first(range(.target; 100100) | select(IN($taken[]) or (. != $entry.target and IN($wanted[])) | not))]
      end);
