#!/usr/bin/env bash
# Runs a real one-node Kubernetes cluster for tests.
#
#   cluster.sh check           print why the cluster cannot run on this machine, and fail if so
#   cluster.sh install         download the programs; nothing is installed into the system
#   cluster.sh up              start the cluster, and wait until a pod can resolve a name
#   cluster.sh down            stop the cluster, and delete its state and volumes
#   cluster.sh push NAME TAR   serve an OCI archive ("make image") under a name, such as example.com/kraftctl:1
#   cluster.sh kafka VERSION   serve a stand-in for the image apache/kafka:VERSION
#   cluster.sh run COMMAND...  run a command in the cluster's network, with kubectl and KUBECONFIG
#
# All files are in $KRAFTCTL_CLUSTER_DIR (default: ~/.cache/kraftctl-conformance/kubernetes).
#
# The cluster has its own network, mount, PID, IPC, UTS and cgroup namespaces. Its network has no route to
# the outside, and it cannot change the machine's sysctls. Instead of kube-proxy, services.py serves the
# cluster IPs. The PersistentVolumes are "local" volumes, to which fsGroup applies, and each has a
# lost+found directory like a new ext4 disk.
set -euo pipefail

self=$(realpath "$0")
here=$(dirname "$self")
dir=$(realpath -m "${KRAFTCTL_CLUSTER_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/kraftctl-conformance/kubernetes}")
state=$dir/state

readonly node_ip=10.88.0.1 api_port=31443 registry_port=31500 volume_count=100
readonly service_range=10.96.0.0/16 api_service_ip=10.96.0.1
readonly cgroup_controllers=(cpu cpuacct cpuset memory devices freezer blkio pids systemd unified)

export PATH=$dir/conda/bin:$dir/debian/usr/bin:$dir/debian/usr/sbin:$PATH
export KUBECONFIG=$state/kubeconfig KUBECACHEDIR=$state/kubectl-cache

# shellcheck source=images.sh
source "$here/images.sh"

fail() {
  echo "$*" >&2
  exit 1
}

# await DESCRIPTION COMMAND... repeats a command until it succeeds.
await() {
  local description=$1 deadline=$((SECONDS + 300))
  shift
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || fail "timed out waiting for $description; see the logs in $state/log"
    sleep 1
  done
}

is_running() {
  [ -s "$state/pid" ] && grep -qa 'cluster.sh.node' "/proc/$(cat "$state/pid")/cmdline" 2>/dev/null
}

run() {
  is_running || fail "the cluster is not running; run '$0 up'"
  nsenter --target "$(cat "$state/pid")" --net "$@"
}

check() {
  [ "$(uname -sm)" = "Linux x86_64" ] || fail "the local cluster requires Linux on x86_64"
  [ "$(id -u)" = 0 ] || fail "the local cluster requires root"
  for program in apt-get dpkg micromamba python3 openssl ip unshare nsenter pgrep java mvn; do
    command -v "$program" >/dev/null || fail "the local cluster requires $program"
  done
  for controller in "${cgroup_controllers[@]}"; do
    [ -w "/sys/fs/cgroup/$controller/cgroup.procs" ] ||
      fail "the local cluster requires cgroup v1 in hybrid mode (cannot write to /sys/fs/cgroup/$controller)"
  done
  unshare --net --mount --pid --ipc --uts --cgroup --fork true || fail "the local cluster requires namespaces"
}

install() {
  [ ! -e "$dir/installed" ] || return 0
  rm -rf "$dir"/{conda,debian,downloads}
  mkdir -p "$dir/downloads"
  micromamba create --yes --quiet --prefix "$dir/conda" --channel conda-forge \
    kubernetes-{server,node,client}=1.34 etcd coredns

  local packages=(containerd runc containernetworking-plugins busybox-static)
  download() { (cd "$dir/downloads" && apt-get -qq -o APT::Sandbox::User=root download "${packages[@]}"); }
  download || { apt-get -qq update && download; }
  for package in "$dir"/downloads/*.deb; do
    dpkg --extract "$package" "$dir/debian"
  done
  touch "$dir/installed"
}

write_credentials() {
  local token
  token=$(openssl rand -hex 16)
  openssl ecparam -name prime256v1 -genkey -noout -out "$state/key.pem"
  openssl req -x509 -key "$state/key.pem" -subj /CN=kubernetes -days 30 -out "$state/cert.pem" \
    -addext "subjectAltName=IP:127.0.0.1,IP:$api_service_ip,DNS:kubernetes.default.svc"
  echo "$token,admin,admin,system:masters" >"$state/tokens"

  cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
current-context: test
contexts:
  - {name: test, context: {cluster: test, user: admin}}
users:
  - {name: admin, user: {token: "$token"}}
clusters:
  - {name: test, cluster: {server: "https://127.0.0.1:$api_port", certificate-authority: "$state/cert.pem"}}
END
}

write_configuration() {
  cat >"$state/containerd.toml" <<END
version = 2
root = "$state/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "registry.k8s.io/pause:local"
restrict_oom_score_adj = true # do not request a better OOM score than the caller has
disable_apparmor = true
disable_hugetlb_controller = true
cni = { bin_dir = "$dir/debian/usr/lib/cni", conf_dir = "$state/cni" }
registry.mirrors."*".endpoint = ["http://127.0.0.1:$registry_port"]
END

  cat >"$state/cni/pods.conflist" <<END
{
  "cniVersion": "1.0.0",
  "name": "pods",
  "plugins": [{
    "type": "bridge",
    "bridge": "pods",
    "isGateway": true,
    "ipam": {"type": "host-local", "subnet": "10.88.0.0/16", "routes": [{"dst": "0.0.0.0/0"}]}
  }]
}
END

  cat >"$state/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: 127.0.0.1
port: 31250
healthzPort: 0
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
clusterDNS: [$node_ip]
clusterDomain: cluster.local
resolvConf: ""
hairpinMode: none
makeIPTablesUtilChains: false
# Accept the machine as it is.
failSwapOn: false
failCgroupV1: false
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
protectKernelDefaults: true
oomScoreAdj: $(cat /proc/self/oom_score_adj)
maxOpenFiles: $(ulimit -Hn)
evictionHard: {memory.available: 1Mi}
imageGCHighThresholdPercent: 100
END

  # Answers are valid for 30 seconds, as with kubeadm. Names outside the cluster do not exist.
  cat >"$state/Corefile" <<END
cluster.local in-addr.arpa {
  bind $node_ip
  kubernetes {
    kubeconfig $KUBECONFIG test
    ttl 30
  }
}
. {
  bind $node_ip
  template ANY ANY {
    rcode NXDOMAIN
  }
}
END
}

# create_cgroups creates a child of each of the caller's cgroups, so that the caller's limits still apply.
create_cgroups() {
  local controller path parent cgroup
  for controller in "${cgroup_controllers[@]}"; do
    path=$(awk -F: -v name="$controller" '
      ("," $2 ",") ~ ("[,=]" name ",") || ($2 == "" && name == "unified") {print $3}' /proc/self/cgroup)
    parent=/sys/fs/cgroup/$controller${path%/}
    cgroup=$parent/kraftctl-cluster-$$
    mkdir -p "$cgroup"
    echo "$cgroup" >>"$state/cgroups"

    case $controller in
      cpuset) # a new cpuset has no processors
        cat "$parent/cpuset.cpus" >"$cgroup/cpuset.cpus"
        cat "$parent/cpuset.mems" >"$cgroup/cpuset.mems"
        ;;
      cpu) echo 4096 >"$cgroup/cpu.shares" ;; # by default, the whole cluster has the weight of one process
    esac
  done
}

isolate_mounts() {
  # unshare has detached the mounts from the machine, so sharing them does not affect the machine.
  mount --make-rshared /
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for controller in "${cgroup_controllers[@]}"; do
    mkdir "/sys/fs/cgroup/$controller"
    case $controller in
      unified) mount -t cgroup2 cgroup2 /sys/fs/cgroup/unified ;;
      systemd) mount -t cgroup -o none,name=systemd cgroup /sys/fs/cgroup/systemd ;;
      *) mount -t cgroup -o "$controller" cgroup "/sys/fs/cgroup/$controller" ;;
    esac
  done

  # containerd and the kubelet write to these directories.
  for path in /run /var/lib /var/log /opt /usr/libexec; do
    mount -t tmpfs tmpfs "$path"
  done
  mkdir /var/lib/kubelet
  mount --bind "$state/kubelet" /var/lib/kubelet
}

isolate_sysctls() {
  # Only the sysctls of the network namespace stay writable.
  mount --bind /proc/sys/net /proc/sys/net
  mount --rbind /proc/sys /proc/sys
  mount -o remount,bind,ro /proc/sys

  # The kubelet requires these machine-wide values. Show it files that already contain them.
  local setting file
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=$(mktemp -p /run)
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
  done
}

create_network() {
  hostname node
  echo "127.0.0.1 localhost node" >/run/hosts
  mount --bind /run/hosts /etc/hosts

  ip link set lo up
  ip link add pods type bridge
  ip link set pods address 02:00:00:00:00:01 up # otherwise, the address changes as pods come and go
  ip address add "$node_ip/16" dev pods
  ip route add local "$service_range" dev lo
}

start_daemon() {
  "$@" >"$state/log/$1.log" 2>&1 &
}

# node is process 1 of the namespaces. When it exits, the kernel kills all other processes in them.
node() {
  [ $$ = 1 ] || fail "the node command is internal; run '$0 up'"
  isolate_mounts
  isolate_sysctls
  create_network

  start_daemon python3 "$here/registry.py" serve "$dir/registry" "$registry_port"
  start_daemon containerd --config "$state/containerd.toml"
  start_daemon etcd --data-dir /run/etcd --unsafe-no-fsync --listen-peer-urls http://127.0.0.1:31380 \
    --listen-client-urls http://127.0.0.1:31379 --advertise-client-urls http://127.0.0.1:31379
  start_daemon kube-apiserver --etcd-servers http://127.0.0.1:31379 \
    --bind-address 127.0.0.1 --advertise-address "$node_ip" --secure-port "$api_port" \
    --tls-cert-file "$state/cert.pem" --tls-private-key-file "$state/key.pem" \
    --token-auth-file "$state/tokens" --authorization-mode RBAC \
    --service-account-key-file "$state/key.pem" --service-account-signing-key-file "$state/key.pem" \
    --service-account-issuer https://kubernetes.default.svc --service-cluster-ip-range "$service_range" \
    --kubelet-preferred-address-types Hostname --enable-priority-and-fairness=false --watch-cache=false
  await "the API server" kubectl get --raw /readyz

  start_daemon kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
    --service-account-private-key-file "$state/key.pem" --root-ca-file "$state/cert.pem" \
    --node-monitor-grace-period 10m --pvclaimbinder-sync-period 3s
  start_daemon kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
  start_daemon kubelet --config "$state/kubelet.yaml" --kubeconfig "$KUBECONFIG" --node-ip "$node_ip" \
    --housekeeping-interval 60s
  start_daemon coredns -conf "$state/Corefile"
  python3 "$here/services.py" "$state" "$api_port" >"$state/log/services.log" 2>&1 &

  # Process 1 must keep reaping orphaned processes.
  while :; do
    sleep 3600 &
    wait $!
  done
}

create_volumes() {
  cat >"$state/volumes.yaml" <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: kubernetes.io/no-provisioner
END

  for number in $(seq -w "$volume_count"); do
    mkdir -p "$state/volumes/$number"
    mkdir -m 700 "$state/volumes/$number/lost+found"
    cat >>"$state/volumes.yaml" <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-$number}
spec:
  storageClassName: local
  capacity: {storage: 1Ti}
  accessModes: [ReadWriteOnce]
  local: {path: "$state/volumes/$number"}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]
END
  done
  run kubectl create --filename "$state/volumes.yaml" >/dev/null
}

up() {
  if is_running; then
    fail "a cluster is already running in $dir; run '$0 down', or set KRAFTCTL_CLUSTER_DIR"
  fi
  down
  mkdir -p "$state"/{log,cni,kubelet}
  write_credentials
  write_configuration
  build_system_images
  create_cgroups

  (
    while read -r cgroup; do
      echo "$BASHPID" >"$cgroup/cgroup.procs"
    done <"$state/cgroups"
    exec env -i PATH="$PATH" KRAFTCTL_CLUSTER_DIR="$dir" setsid \
      unshare --net --mount --pid --ipc --uts --cgroup --fork --mount-proc --kill-child bash "$self" node
  ) </dev/null >"$state/log/node.log" 2>&1 &
  await "the node's first process" pgrep --parent $!
  pgrep --parent $! >"$state/pid"

  await "the node" run kubectl wait node/node --for condition=Ready --timeout 60s
  create_volumes
  await "the default service account" run kubectl get serviceaccount default
  run kubectl run dns-check --image busybox -- sleep 999 >/dev/null
  await "DNS in a pod" run kubectl exec dns-check -- nslookup kubernetes.default.svc.cluster.local
  run kubectl delete pod dns-check --now --wait=false >/dev/null
  echo "The Kubernetes cluster started in $SECONDS seconds."
}

down() {
  if is_running; then
    kill -KILL "$(cat "$state/pid")"
    await "the node to stop" test ! -e "/proc/$(cat "$state/pid")"
  fi
  if [ -e "$state/cgroups" ]; then
    while read -r cgroup; do
      [ ! -d "$cgroup" ] || await "the removal of $cgroup" find "$cgroup" -depth -type d -delete
    done <"$state/cgroups"
  fi
  rm -rf "$state"
}

case ${1:-} in
  check | install | up | down | run | node) "$@" ;;
  push) python3 "$here/registry.py" push "$dir/registry" "$2" "$3" ;;
  kafka) build_kafka_image "$2" ;;
  *)
    sed -n '2,/^set /s/^# \?//p' "$self" >&2
    exit 2
    ;;
esac
