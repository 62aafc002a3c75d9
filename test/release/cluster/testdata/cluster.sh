#!/usr/bin/env bash
# Starts a registry and a Kubernetes cluster of three nodes, with their files and
# logs in /run/cluster. Node N has the address 10.200.0.N, and 10.200.N.0/24 for
# its pods. All other programs listen on $control.
set -euo pipefail
: "${JOURNALD_ISOLATED:?run the tests with make test-cluster}"
scripts=$(dirname "$(realpath "$0")")
export control=10.200.0.254 KUBECONFIG=/run/cluster/kubeconfig SSL_CERT_FILE=/run/cluster/crt
mkdir /run/cluster
cd /run/cluster

start() { "$@" >>"$1.log" 2>&1 & }
await() { timeout 3m sh -c 'until "$@"; do sleep 0.5; done' - "$@" >>await.log 2>&1; }

ip link add nodes address 02:00:00:00:00:01 type bridge
ip address add $control/24 dev nodes
ip link set nodes up

# One certificate is the authority, each server's, and the administrator's.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out crt \
  -subj /O=system:masters/CN=admin -addext subjectAltName=IP:$control,IP:10.200.96.1
cat >kubeconfig <<EOF
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://$control:6443", certificate-authority: $PWD/crt}}]
users: [{name: test, user: {client-certificate: $PWD/crt, client-key: $PWD/key}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
EOF

cat >registry.yaml <<EOF
version: 0.1
storage: {filesystem: {rootdirectory: $PWD/registry}}
http: {addr: "$control:5000", tls: {certificate: crt, key: key}}
EOF
start docker-registry serve registry.yaml

# etcd 3.4 lacks the progress reports that these two features need.
start etcd --data-dir etcd
start kube-apiserver --etcd-servers http://127.0.0.1:2379 --feature-gates WatchList=false,SizeBasedListCostEstimate=false \
  --advertise-address $control --service-cluster-ip-range 10.200.96.0/24 --authorization-mode RBAC \
  --tls-cert-file crt --tls-private-key-file key --client-ca-file crt \
  --service-account-issuer https://$control:6443 --service-account-key-file crt --service-account-signing-key-file key \
  --kubelet-client-certificate crt --kubelet-client-key key --kubelet-preferred-address-types InternalIP
await kubectl get --raw /readyz
start kube-controller-manager --kubeconfig kubeconfig --secure-port 0 --root-ca-file crt --flex-volume-plugin-dir plugins
start kube-scheduler --kubeconfig kubeconfig --secure-port 0
echo $! >scheduler.pid
await kubectl -n kube-system get lease kube-scheduler
start kube-scheduler --kubeconfig kubeconfig --secure-port 0 # a standby

cat >Corefile <<EOF
cluster.local {
  kubernetes {
    kubeconfig kubeconfig test
  }
}
EOF
start coredns

# This image is the sandbox of each pod.
umoci init --layout busybox
umoci new --image busybox:1
umoci insert --image busybox:1 /bin/busybox /bin/busybox
umoci config --image busybox:1 --config.cmd={/bin/busybox,sleep,1d}
skopeo copy --quiet oci:busybox:1 docker://$control:5000/busybox:1

for n in 1 2 3; do
  ip netns add node-$n
  ip link add node-$n master nodes up type veth peer eth0 netns node-$n
  ip route add 10.200.$n.0/24 via 10.200.0.$n
  nsenter --net=/run/netns/node-$n unshare --mount --uts bash "$scripts/node.sh" $n >node-$n.log 2>&1 &
done

kubectl apply -f - <<EOF
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
allowVolumeExpansion: true
volumeBindingMode: WaitForFirstConsumer
EOF
await kubectl wait --for condition=Ready node/node-{1,2,3}
