#!/bin/bash
# kubernetes.sh DIR: a Kubernetes of one node, with RBAC. Prints "ready"; runs until its input ends.
# `DIR/enter COMMAND` reaches https://127.0.0.1:6443. In DIR: ca.crt; token and kubeconfig (the shipped role, in the
# namespace "knot"); admin-token and admin-kubeconfig. 40 volumes of the default storage class wait for claims.
. "$(dirname "$0")/sandbox.sh"

# The kubelet would set these for the whole machine. It gets plain files instead.
for setting in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_max{keys,bytes}; do
  cat "/proc/sys/$setting" >"/run/${setting##*/}"
  mount --bind "/run/${setting##*/}" "/proc/sys/$setting"
done

certificate() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$1.key" -out "$1.crt" "${@:2}" 2>>openssl.log; }
signed=(-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE)
certificate ca -subj /CN=test-ca
certificate server -subj /CN=server "${signed[@]}" -addext subjectAltName=IP:127.0.0.1,IP:10.99.0.1,DNS:localhost
certificate admin -subj /O=system:masters/CN=admin "${signed[@]}"
openssl rand -hex 16 >admin-token
echo "$(cat admin-token),admin,admin,system:masters" >tokens.csv
kubeconfig() {
  cat <<END
apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: "https://127.0.0.1:6443", certificate-authority-data: $(base64 -w0 ca.crt)}}]
users: [{name: test, user: {token: "$(cat "$1")"}}]
contexts: [{name: test, context: {cluster: test, user: test, namespace: knot}}]
END
}
export KUBECONFIG=$D/admin-kubeconfig
kubeconfig admin-token >"$KUBECONFIG"

mkdir cni
cat >cni/pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {"type": "bridge", "bridge": "pods0", "isGateway": true, "ipam": {"type": "host-local", "subnet": "10.98.0.0/24"}}]}
END
cat >containerd.toml <<END
version = 2
root = "$D/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
grpc.address = "$D/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$PAUSE"
restrict_oom_score_adj = true # For a root without CAP_SYS_RESOURCE.
cni = { bin_dir = "/usr/lib/cni", conf_dir = "$D/cni" }
END
cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix://$D/containerd.sock
authentication: {x509: {clientCAFile: $D/ca.crt}}
tlsCertFile: $D/server.crt
tlsPrivateKeyFile: $D/server.key
volumePluginDir: $D/volume-plugins
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
podPidsLimit: 8192 # This and the next are the settings of docs/kubernetes.md.
singleProcessOOMKill: true
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
makeIPTablesUtilChains: false
imageGCHighThresholdPercent: 100 # Images could not be pulled again.
evictionHard: {memory.available: 10Mi}
END

start etcd etcd --data-dir=/run/etcd
start containerd containerd --config=containerd.toml
# With this old etcd the watch cache falls behind, and a watch ends with 504.
start apiserver kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=10.99.0.1 \
  --tls-cert-file=server.crt --tls-private-key-file=server.key --client-ca-file=ca.crt --token-auth-file=tokens.csv \
  --watch-cache=false --authorization-mode=RBAC --service-cluster-ip-range=10.97.0.0/24 --service-account-issuer=https://localhost \
  --service-account-key-file=server.crt --service-account-signing-key-file=server.key \
  --kubelet-client-certificate=admin.crt --kubelet-client-key=admin.key --kubelet-preferred-address-types=InternalIP
await ctr -a containerd.sock -n k8s.io images import images.tar
await curl -fsS --cacert ca.crt https://127.0.0.1:6443/readyz
alone=(--kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0)
start scheduler kube-scheduler "${alone[@]}"
start controllers kube-controller-manager "${alone[@]}" --root-ca-file=ca.crt \
  --service-account-private-key-file=server.key --flex-volume-plugin-dir="$D/volume-plugins"
start kubelet kubelet --config=kubelet.yaml --kubeconfig="$KUBECONFIG" --root-dir="$D/kubelet" --node-ip=10.99.0.1 --cloud-provider=

kubectl create -f "$DEPLOY/kubernetes/" >deploy.log
{
  cat <<END
apiVersion: v1
kind: List
items:
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
  provisioner: kubernetes.io/no-provisioner
  volumeBindingMode: WaitForFirstConsumer
END
  for n in $(seq 40); do
    mkdir -p "$D/volumes/$n"
    cat <<END
- apiVersion: v1
  kind: PersistentVolume
  metadata: {name: local-$n}
  spec: # "local" rather than "hostPath", which ignores fsGroup.
    storageClassName: local
    capacity: {storage: 100Gi}
    accessModes: [ReadWriteOnce]
    local: {path: $D/volumes/$n}
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}
END
  done
} | kubectl create --validate=false -f - >kubectl.log
kubectl create -f "$DEPLOY/kubernetes/optional/token.yaml" >>deploy.log
await kubectl wait secret/knot-token --for 'jsonpath={.data.token}'
kubectl get secret/knot-token -o go-template='{{index .data "token" | base64decode}}' | install -m 640 /dev/stdin token
# shellcheck disable=SC2094 # The command is a function, not the file.
kubeconfig token >kubeconfig
api() { curl -fsS --cacert ca.crt -H "Authorization: Bearer $(cat admin-token)" "https://127.0.0.1:6443/api/v1/$1"; }
untainted() { [ "$(api nodes/node1 | jq '.spec.taints | length')" = 0 ]; }
await api namespaces/knot/serviceaccounts/default # Pods are refused until it exists.
await untainted
ready
