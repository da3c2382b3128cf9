#!/usr/bin/env bash
# Runs a command beside a Kubernetes control plane. It must be the first process of new network,
# mount and PID namespaces, so that it reaches no other host and everything ends with the command.
#
#   Tests/Kubernetes/control-plane.sh STATE_DIRECTORY COMMAND...
set -euo pipefail
if [ $$ -ne 1 ]; then
  echo 'run this in new namespaces, as in_control_plane in tools.sh does' >&2
  exit 1
fi
state="$1"
shift
mkdir -p "$state"
export KUBECONFIG="$state/kubeconfig" KUBECACHEDIR="$state/cache"
unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY

cat >"$state/resolv.conf" <<'RESOLV'
nameserver 10.90.0.1
search default.svc.cluster.local svc.cluster.local cluster.local
options ndots:5 timeout:1
RESOLV
mount --bind "$state/resolv.conf" "$(realpath /etc/resolv.conf)"
mount -t tmpfs tmpfs /run
ip link set lo up
ip link add pods address 02:00:00:00:00:01 type bridge
ip address add 10.90.0.1/24 dev pods
ip link set pods up

token="$(openssl rand -hex 16)"
echo "$token,admin,1,system:masters" >"$state/tokens"
openssl genrsa -out "$state/accounts.key" 2048
etcd --data-dir /run/etcd &>"$state/etcd.out" &
kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir "$state" \
  --advertise-address 10.90.0.1 --token-auth-file "$state/tokens" \
  --service-cluster-ip-range 10.91.0.0/24 --service-account-issuer test \
  --service-account-key-file "$state/accounts.key" \
  --service-account-signing-key-file "$state/accounts.key" &>"$state/apiserver.out" &

# Repeats a command until it succeeds, for three minutes at most.
await() {
  local deadline=$((SECONDS + 180))
  until "$@" &>/dev/null; do
    [ "$SECONDS" -lt "$deadline" ] || return
    sleep 1
  done
}

await test -s "$state/apiserver.crt"
{
  kubectl config set-cluster test --server https://10.90.0.1:6443 \
    --certificate-authority "$state/apiserver.crt"
  kubectl config set-credentials test --token "$token"
  kubectl config set-context test --cluster test --user test
  kubectl config use-context test
} >/dev/null
await kubectl get --raw /readyz
controllers=(statefulset deployment replicaset disruption serviceaccount garbagecollector
  persistentvolume-binder pvc-protection)
kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
  --controllers "$(IFS=, && echo "${controllers[*]}")" &>"$state/controllers.out" &
kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
  &>"$state/scheduler.out" &
kubectl proxy --port 8002 &>/dev/null &
python3 "$(dirname "${BASH_SOURCE[0]}")/kubelet.py" "$state" &>"$state/kubelet.log" &
await kubectl get serviceaccount default
"$@"
