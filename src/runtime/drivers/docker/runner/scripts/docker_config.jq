# Builds the part of the Docker CLI's config.json that comes from the template: its registry logins and its proxy.

# The CLI looks up Docker Hub's login under one historical URL, whichever name the image has.
def is_hub: test("^(https?://)?((index\\.|registry-1\\.|registry\\.)?docker\\.io|(registry\\.)?hub\\.docker\\.com)(/|$)"; "i");

# The job's variables, which the server has wrapped as KNOT_JOB_ENV_00000=NAME=value.
([env | to_entries | sort_by(.key)[] | select(.key | startswith("KNOT_JOB_ENV_")).value
  | capture("^(?<key>[^=]+)=(?<value>.+)") | .key |= ascii_downcase] | from_entries) as $job
| {
  auths: (env.KNOT_RUNNER_DOCKER_CONFIG | fromjson.auths
    | . + with_entries(select(.key | is_hub) | .key = "https://index.docker.io/v1/")),
  # The CLI, Buildx and Compose pass these to every build and container.
  proxies: ({httpProxy: $job.http_proxy, httpsProxy: $job.https_proxy, ftpProxy: $job.ftp_proxy, allProxy: $job.all_proxy}
    | with_entries(select(.value))
    | if . == {} then . else {default: (.noProxy = ($job.no_proxy // "localhost,127.0.0.1,::1"))} end)
}
| with_entries(select(.value != {}))
