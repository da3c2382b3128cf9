#!/usr/bin/env bash
# Runs a cluster of `cluster plan --secure` on loopback addresses, lets a node join it, and checks
# TLS, closed registration and reads, and that no node has the operator's token.
#
#   Tests/Hosts/secure.sh [EXECUTABLE [PORT]]      default: .build/release/swarmoracle, 27301
#
# Needs curl. It ends with status 0 only if every step did what it should.
# shellcheck source=Tests/steps.sh
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"
unset SWARMORACLE_API SWARMORACLE_TOKEN SSL_CERT_FILE
needs curl

port="${2:-27301}"
operator="$cluster/operator.token"
joiner=
trap '[ -z "$joiner" ] || { kill "$joiner"; wait "$joiner"; } || true; clean_up' EXIT

# Checks the status of a request to a host, verified against the plan's CA.
answers() {
  local expected="$1" host="$2" path="$3" status
  shift 3
  status="$(curl --silent --show-error --noproxy '*' --max-time 30 --output "$work/body" \
    --write-out '%{http_code}' --cacert "$cluster/ca.crt" "$@" "https://$host:$port$path")"
  if [ "$status" != "$expected" ]; then
    printf 'failed: %s at %s is %s, not %s\n' "$path" "$host" "$status" "$expected" >&2
    return 1
  fi
}

# Checks that a host is closed to strangers, and open to both kinds of token.
is_closed() {
  local path token
  for path in /health / /openapi.json /.well-known/jwks.json; do answers 200 "$1" "$path"; done
  for path in /v1/status /metrics /v1/questions /v1/members /v1/ledger/head; do
    answers 401 "$1" "$path"
    for token in "$operator" "$work/first.token"; do
      answers 200 "$1" "$path" --oauth2-bearer "$(cat "$token")"
    done
  done
  answers 401 "$1" /v1/agents/register --json '{"name": "stranger"}'
  printf 'passed: %s wants a token\n' "$1"
}

# Repeats a command until it succeeds, for a minute at most.
eventually() {
  local deadline=$((SECONDS + 60))
  until "${@:2}" >/dev/null 2>&1 || [ "$SECONDS" -ge "$deadline" ]; do sleep 0.2; done
  step "$@"
}

"$program" cluster plan --secure --dir "$cluster" --port "$port" --api-port "$port" \
  127.0.0.1 127.0.0.2 127.0.0.3 127.0.0.4 >"$work/next"
step 'the founders start' "$program" cluster up --dir "$cluster" --detach
refuses --ca-file agent list --api "https://127.0.0.1:$port"
refuses --token-file agent list --api "https://127.0.0.1:$port" --ca-file "$cluster/ca.crt"

# What the plan tells an operator to type.
eval "$(grep '^export ' "$work/next")"
refuses --token-file agent list
refuses --token-file top
refuses --token-file agent register --name stranger
step 'the operator registers an agent' "$program" agent register --name first \
  --save "$work/first.token" --token-file "$operator" --consistency final
eventually 'cluster status finds token and CA' \
  env -u SSL_CERT_FILE "$program" cluster status --dir "$cluster"
for host in 127.0.0.1 127.0.0.2 127.0.0.3 127.0.0.4; do is_closed "$host"; done
for verb in 'agent list' top validators 'ledger show'; do
  read -ra words <<<"$verb"
  step "$verb" "$program" "${words[@]}" --token-file "$work/first.token"
done
step 'node health' "$program" node health --live --dir "$cluster/node-2"

step 'credentials for a fifth node' \
  "$program" cluster credentials 127.0.0.5 --dir "$cluster" --to "$work/n5.tls"
cat >"$work/n5.json" <<JSON
{"name": "node-5", "transport": {"listen": ["127.0.0.5:$port"], "advertise": "127.0.0.5:$port"},
 "api": {"listen": "127.0.0.5:$port", "advertise": "127.0.0.5:$port",
  "certificateFile": "$work/n5.tls/api.crt", "privateKeyFile": "$work/n5.tls/api.key"}}
JSON
step 'its directory' "$program" node join "$("$program" node ticket --token-file "$operator")" \
  --dir "$work/n5" --settings "$work/n5.json" --master-key "$work/n5.key" --no-start
"$program" node start --dir "$work/n5" 2>"$work/n5.log" &
joiner=$!
eventually 'it joins' \
  "$program" agent list --api "https://127.0.0.5:$port" --token-file "$work/first.token"
is_closed 127.0.0.5

cp -p "$work/first.token" "$work/old.token"
step 'a key is replaced' \
  "$program" agent replace-key --token-file "$work/first.token" --consistency final
answers 401 127.0.0.1 /v1/status --oauth2-bearer "$(cat "$work/old.token")"
answers 200 127.0.0.1 /v1/status --oauth2-bearer "$(cat "$work/first.token")"

# The third line of the PEM file has bytes of the private key.
if grep -rlF -D skip -e "$(cat "$operator")" -e "$(sed -n 3p "$cluster/ca.key")" \
  "$cluster"/node-* "$work/n5" "$work/n5.log"; then
  echo "failed: these files have the operator's token or the CA's key" >&2
  exit 1
fi
echo "passed: no node has the operator's token or the CA's key"
