#!/usr/bin/env bash
# Runs node $1 of cluster.sh, in its own network, mount and UTS namespaces.
set -euo pipefail
node=node-$1
hostname "$node"
mkdir -p "$node/cni" /run/containerd
cd "$node"
for dir in /var/lib /var/log /run/containerd /run/netns; do mount -t tmpfs tmpfs $dir; done
mount --make-rshared /

ip link set lo up
ip link set eth0 up
ip address add "10.200.0.$1/24" dev eth0
ip route add default via "$control"
for n in 1 2 3; do
  ((n == $1)) || ip route add 10.200.$n.0/24 via 10.200.0.$n
done

cat >cni/pods.conflist <<EOF
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp",
  "ipam": {"type": "host-local", "subnet": "10.200.$1.0/24", "routes": [{"dst": "10.200.0.0/16"}]}}]}
EOF
cat >containerd.toml <<EOF
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$control:5000/busybox:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$PWD/cni"}
EOF
containerd --config containerd.toml >../"$node-containerd.log" 2>&1 &

for volume in "$node"-{1..12}; do
  mkdir "$volume"
  cat <<EOF
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: $volume}
spec:
  storageClassName: local
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $PWD/$volume}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [$node]}]}]}
EOF
done | kubectl apply -f -

cat >kubelet.yaml <<EOF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: ../crt}}
clusterDNS: [$control]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: $PWD/plugins
# The nodes share one machine, and don't manage it.
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
oomScoreAdj: 0
EOF
kube-proxy --kubeconfig "$KUBECONFIG" --conntrack-max-per-core 0 --oom-score-adj 0 >../"$node-proxy.log" 2>&1 &
until [[ -S /run/containerd/containerd.sock ]]; do sleep 0.2; done
exec kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --node-ip "10.200.0.$1"
