#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs a real Kubernetes with one node, in namespaces of its own, without a registry. See docs/internals/testing.md.
set -euo pipefail

usage() {
  cat >&2 <<'END'
Usage: cluster.sh up|down|env FOLDER

  up     Install missing programs in FOLDER/tools, and start an empty cluster with its state in FOLDER/state.
  down   Stop the cluster and delete its state. Programs and FOLDER/logs remain.
  env    Print settings for a shell: eval "$(cluster.sh env FOLDER)". It then has kubectl, helm,
         load-image OCI_ARCHIVE, and on-node COMMAND, which runs a command in the node's network.

  DNS_TTL   Seconds for which the cluster's DNS caches an answer, or 0 for no cache. Default: 30.

Needs root, Debian 12 with cgroup v1, micromamba, gcc and openssl.
END
  exit 2
}

die() {
  echo "cluster.sh: $*" >&2
  exit 1
}

(($# == 2)) || usage
self=$(realpath "$0") work=$(realpath -m "$2")
[[ $work =~ ^[A-Za-z0-9_./-]+$ ]] || die "the folder's path may contain only letters, digits and _./-"
[[ ! $work/ =~ ^/(/|run/|var/lib/|var/log/) ]] || die "choose a folder outside /run, /var/lib and /var/log: the node has its own"
tools=$work/tools state=$work/state logs=$work/logs pki=$work/state/pki
group=kubernetes-$(cksum <<<"$work" | cut -d' ' -f1)
node_ip=10.244.0.1 pods=10.244.0.0/24 services=10.96.0.0/16
node_path=$tools/conda/bin:$tools/debian/usr/bin:$tools/debian/usr/sbin:/usr/sbin:/usr/bin:/sbin:/bin

# ---- programs

install_tools() {
  mkdir -p "$tools"
  [[ -x $tools/conda/bin/kubelet ]] || micromamba create -q -y -p "$tools/conda" --override-channels -c conda-forge \
    kubernetes-{server,node,client}=1.34 kubernetes-helm etcd coredns
  if [[ ! -x $tools/debian/usr/bin/containerd ]] || ! hash ip iptables 2>/dev/null; then
    apt-get -qq update
    apt-get -qq -o DPkg::Lock::Timeout=300 install --no-install-recommends iproute2 iptables libseccomp2 >/dev/null
    # Only unpacked, because an installation would start a containerd for the whole machine.
    (cd "$tools" && apt-get -qq download containerd runc containernetworking-plugins &&
      for deb in *.deb; do dpkg -x "$deb" debian && rm "$deb"; done)
  fi
  [[ -f $tools/pause.tar ]] || build_pause
}

# Builds the image whose only process holds the namespaces of a pod.
build_pause() (
  mkdir -p "$tools/pause" && cd "$tools/pause"
  gcc -static -Os -o pause -x c - <<'END'
#include <signal.h>
#include <unistd.h>
int main(void) { signal(SIGTERM, _exit); signal(SIGCHLD, SIG_IGN); for (;;) pause(); }
END
  tar -cf layer.tar --mode=755 pause
  printf '{"os":"linux","architecture":"%s","config":{"Entrypoint":["/pause"]},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
    "$(dpkg --print-architecture)" "$(sha256sum layer.tar | cut -d' ' -f1)" >config.json
  echo '[{"Config":"config.json","RepoTags":["localhost/pause:1"],"Layers":["layer.tar"]}]' >manifest.json
  tar -cf ../pause.tar manifest.json config.json layer.tar
)

# ---- files

#   $1 name of the files   $2 subject   $3 alternative names
identity() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -CA "$pki/ca.crt" -CAkey "$pki/ca.key" -subj "$2" \
    -addext basicConstraints=CA:FALSE ${3:+-addext "subjectAltName=$3"} -keyout "$pki/$1.key" -out "$pki/$1.crt" 2>/dev/null
  install -m 600 /dev/stdin "$pki/$1.conf" <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://$node_ip:6443", certificate-authority: $pki/ca.crt}}]
users: [{name: test, user: {client-certificate: $pki/$1.crt, client-key: $pki/$1.key}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
END
}

write_configuration() {
  local ttl=${DNS_TTL:-30} cache=''
  ((ttl == 0)) || cache="cache $ttl"
  mkdir -p "$pki" "$state"/{cni,home,lib,log,sysctl}
  openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=test -keyout "$pki/ca.key" -out "$pki/ca.crt" 2>/dev/null
  openssl genrsa -out "$pki/tokens.key" 2048
  identity admin /O=system:masters/CN=admin
  identity node /O=system:nodes/CN=system:node:node "IP:$node_ip"
  identity api /CN=api "IP:$node_ip,IP:10.96.0.1$(printf ',DNS:kubernetes%s' '' .default{,.svc,.svc.cluster.local})"
  echo 'nameserver 127.0.0.1' >"$state/resolv.conf"
  printf '127.0.0.1 localhost\n%s node\n' $node_ip >"$state/hosts"

  cat >"$state/containerd.toml" <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[grpc]
address = "$state/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "$tools/debian/usr/lib/cni", conf_dir = "$state/cni" }
END
  cat >"$state/cni/pods.conflist" <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "$pods", "routes": [{"dst": "$services", "gw": "$node_ip"}]}}]}
END
  cat >"$state/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix://$state/containerd.sock
authentication: {x509: {clientCAFile: $pki/ca.crt}}
tlsCertFile: $pki/node.crt
tlsPrivateKeyFile: $pki/node.key
clusterDNS: [$node_ip]
clusterDomain: cluster.local
cgroupDriver: cgroupfs
protectKernelDefaults: true
oomScoreAdj: $(cat /proc/self/oom_score_adj)
maxOpenFiles: $(ulimit -Hn)
failSwapOn: false
volumePluginDir: /var/lib/volume-plugins
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
END
  # Pods ask the first server. Programs on the node ask the second, which knows no name, like a resolver outside a cluster.
  cat >"$state/Corefile" <<END
cluster.local {
  bind $node_ip
  errors
  kubernetes {
    kubeconfig $pki/admin.conf
    ttl $ttl
  }
  $cache
}
. {
  bind $node_ip 127.0.0.1
  template ANY ANY {
    rcode NXDOMAIN
  }
}
END
}

write_commands() {
  local name
  mkdir -p "$work/bin"
  install /dev/stdin "$work/bin/on-node" <<END
#!/bin/sh
pid=\$("$self" pid "$work") || { echo "the cluster in $work is not running" >&2; exit 1; }
exec nsenter -t "\$pid" -n -m -p -u --wdns="\$PWD" env -i PATH=$node_path HOME=$state/home KUBECONFIG=$pki/admin.conf "\$@"
END
  for name in kubectl helm; do
    printf '#!/bin/sh\nexec %s %s "$@"\n' "$work/bin/on-node" $name | install /dev/stdin "$work/bin/$name"
  done
  printf '#!/bin/sh\nexec %s ctr -a %s -n k8s.io images import "$@"\n' "$work/bin/on-node" "$state/containerd.sock" |
    install /dev/stdin "$work/bin/load-image"
}

# ---- the node

# Moves this shell to a new cgroup below its present one, in each hierarchy. So the caller's limits apply to the cluster.
enter_cgroups() {
  local controllers path name parent
  cp "/proc/$BASHPID/cgroup" "$state/hierarchies"
  while IFS=: read -r _ controllers path; do
    name=${controllers#name=}
    parent=/sys/fs/cgroup/${name:-unified}${path%/}
    [[ -d $parent ]] || continue
    mkdir "$parent/$group"
    echo "$parent/$group" >>"$state/cgroups"
    [[ $name != cpuset ]] || cp "$parent"/cpuset.{cpus,mems} "$parent/$group"
    echo $BASHPID >"$parent/$group/cgroup.procs"
  done <"$state/hierarchies"
}

isolate() {
  local controllers name setting
  hostname node
  mount -t tmpfs run /run
  mount --bind "$state/lib" /var/lib
  mount --bind "$state/log" /var/log
  mount --bind "$state/resolv.conf" /etc/resolv.conf
  mount --bind "$state/hosts" /etc/hosts
  mkfifo /run/kmsg && exec 9<>/run/kmsg && mount --bind /run/kmsg /dev/kmsg

  # In the new cgroup namespace, a new mount shows only the cluster's subtree.
  umount -l /sys
  mount -t sysfs sysfs /sys
  mount -o remount,bind,ro /sys
  mount -t tmpfs cgroups /sys/fs/cgroup
  while IFS=: read -r _ controllers _; do
    [[ -n $controllers ]] || continue
    name=${controllers#name=}
    mkdir "/sys/fs/cgroup/$name"
    mount -t cgroup -o "${controllers/name=/none,name=}" cgroup "/sys/fs/cgroup/$name"
  done <"$state/hierarchies"

  # Only the settings of this network remain writable. The kubelet wants six values for the whole machine: it gets plain files.
  mount --bind /proc/sys /proc/sys
  mount --bind /proc/sys/net /proc/sys/net
  mount -o remount,bind,ro /proc/sys
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    name=${setting%=*}
    echo "${setting#*=}" >"$state/sysctl/${name##*/}"
    mount --bind "$state/sysctl/${name##*/}" "/proc/sys/$name"
  done
  mount --make-rshared / # only with containers: unshare has cut the ties to the machine's mounts

  ip link set lo up
  ip link add pods address 02:00:00:00:00:01 type bridge
  ip address add $node_ip/24 dev pods
  ip link set pods up
  ip route add $services dev pods
  echo 1 >/proc/sys/net/ipv4/ip_forward
  echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
}

start() { "$@" >"$logs/$1.log" 2>&1 & }

#   $1 what is awaited   $2... command that succeeds then
await() {
  local end=$((SECONDS + 240))
  until "${@:2}" >/dev/null 2>&1; do
    ((SECONDS < end)) || die "$1 is not ready: see $logs, then run down"
    sleep 1
  done
}

# Adds a default storage class. Each volume serves one claim, and looks like a new ext4 file system. A claim
# may ask for more, but nothing enlarges a volume.
add_volumes() {
  local i
  {
    echo '{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner",
      "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
      "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": true}'
    for i in {1..40}; do
      install -d -m 700 "$state/volumes/local-$i/lost+found"
      printf '{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "%s"}, "spec": {"storageClassName": "local",
        "capacity": {"storage": "100Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": "%s"}, "nodeAffinity": {"required":
        {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["node"]}]}]}}}}\n' \
        "local-$i" "$state/volumes/local-$i"
    done
  } | kubectl create --validate=false -f - >/dev/null
}

# Process 1 of the node. When it ends, the kernel ends all other processes of the cluster.
node() {
  (($$ == 1)) || usage
  isolate
  start etcd --data-dir /var/lib/etcd --unsafe-no-fsync --log-level warn
  start containerd --config "$state/containerd.toml"
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $node_ip --bind-address $node_ip \
    --service-cluster-ip-range $services --authorization-mode Node,RBAC --client-ca-file "$pki/ca.crt" \
    --tls-cert-file "$pki/api.crt" --tls-private-key-file "$pki/api.key" --kubelet-preferred-address-types InternalIP \
    --kubelet-client-certificate "$pki/admin.crt" --kubelet-client-key "$pki/admin.key" \
    --service-account-issuer https://kubernetes.default.svc.cluster.local \
    --service-account-key-file "$pki/tokens.key" --service-account-signing-key-file "$pki/tokens.key"
  await containerd ctr -a "$state/containerd.sock" -n k8s.io images import "$tools/pause.tar"
  await "the API server" kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 --root-ca-file "$pki/ca.crt" \
    --service-account-private-key-file "$pki/tokens.key" --flex-volume-plugin-dir /var/lib/volume-plugins
  start kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
  start kubelet --kubeconfig "$pki/node.conf" --config "$state/kubelet.yaml" --node-ip $node_ip \
    --node-labels topology.kubernetes.io/zone=a
  start coredns -conf "$state/Corefile"
  await "the kubelet" kubectl wait --for condition=Ready node/node
  # With 0, kube-proxy does not resize the machine's table of connections.
  start kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode iptables --cluster-cidr $pods --conntrack-max-per-core 0 \
    --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 --oom-score-adj "$(cat /proc/self/oom_score_adj)"
  add_volumes
  await "the controller manager" kubectl get serviceaccount default
  await kube-proxy kubectl --server https://10.96.0.1 --request-timeout 2s get --raw /readyz
  touch "$state/ready"
  wait
}

# Prints the id of the node's process 1, or fails if it does not run.
pid() {
  local child
  [[ -f $state/pid ]] && child=$(pgrep -P "$(<"$state/pid")") && grep -qs "/$group\$" "/proc/$child/cgroup" && echo "$child"
}

up() {
  ((EUID == 0)) || die "this needs root"
  [[ -d /sys/fs/cgroup/memory ]] || die "this needs cgroup v1"
  [[ ! -e $state ]] || die "$state exists: run down first"
  install_tools
  mkdir -p "$state" "$logs"
  touch "$state/cgroups"
  write_configuration
  write_commands
  (
    enter_cgroups
    exec env -i PATH="$node_path" HOME="$state/home" KUBECONFIG="$pki/admin.conf" setsid \
      unshare --net --mount --propagation private --pid --cgroup --uts --ipc --kill-child --mount-proc "$self" node "$work"
  ) </dev/null >"$logs/node.log" 2>&1 &
  echo $! >"$state/pid"
  until [[ -f $state/ready ]]; do
    kill -0 $! 2>/dev/null || die "the node ended: $(tail -n 5 "$logs/node.log")"
    sleep 1
  done
  echo "ready after $SECONDS s. Next: eval \"\$($0 env $work)\""
}

remove_cgroup() { [[ ! -d $1 ]] || find "$1" -depth -type d -exec rmdir {} +; }

down() {
  local first folder
  [[ -f $state/cgroups ]] || return 0
  if first=$(pid); then kill -KILL "$first"; fi
  while read -r folder; do await "the removal of $folder" remove_cgroup "$folder"; done <"$state/cgroups"
  rm -rf --one-file-system "$state"
}

case $1 in
  up | down | node | pid) "$1" ;;
  env) echo "export PATH=$work/bin:\$PATH" ;;
  *) usage ;;
esac
