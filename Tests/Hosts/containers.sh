#!/usr/bin/env bash
# Checks the files in configs/containers with the tools of those who read them, then runs what they
# describe (containers.py).
#
#   Tests/Hosts/containers.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs python3 with venv, PyPI for the packages, haproxy, iproute2 and dnsmasq-base. It ends with
# status 0 only if every step did what it should, and with 77 where the machine allows no networks
# of its own.
if [ -z "${TOOLS:-}" ]; then
  source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"
  needs haproxy dnsmasq-base openssl
  TOOLS="$(Tests/virtualenv tools)"
  export TOOLS
  files=configs/containers
  step 'Dockerfile' "$TOOLS/hadolint" "$files/Dockerfile"
  step 'compose.yaml' \
    "$TOOLS/check-jsonschema" --builtin-schema vendor.compose-spec "$files/compose.yaml"
  step 'kubernetes.yaml' "$TOOLS/kubernetes-validate" --strict "$files/kubernetes.yaml"
  step 'YAML without traps' "$TOOLS/yamllint" --strict -d '
    {extends: default, rules: {line-length: {max: 120}, document-start: disable}}' "$files"
  for file in configs/haproxy.cfg "$files/haproxy.cfg"; do
    step "$file" env NODES=nodes:8001 haproxy -c -f "$file"
  done
  step 'a secure plan' "$program" cluster plan 192.0.2.1 --dir "$work/plan"
  step 'configs/haproxy.cfg with TLS' env TLS="$work/plan/node-1" haproxy -c -f configs/haproxy.cfg
  "Tests/Hosts/containers.sh" "$program"
  exit
fi
source "$(dirname "${BASH_SOURCE[0]}")/namespaces.sh"

# What an image has, and the names that containers find each other by.
mkdir /run/bin /run/{ca,invitation,plan} /run/founders /run/founder-{1,2,3,4}
touch /run/bin/swarmoracle /run/names
mount --bind "$program" /run/bin/swarmoracle
install configs/containers/run-node /run/bin
cat >/run/resolv.conf <<'RESOLV'
nameserver 10.90.0.1
search default.svc.cluster.local
options ndots:5 timeout:1
RESOLV
mount --bind /run/resolv.conf "$(realpath /etc/resolv.conf)"
ip address add 10.90.0.1/24 dev bridge
"$TOOLS/python" Tests/Hosts/descriptors.py "$work"
"$TOOLS/python" Tests/Hosts/containers.py "$work"
