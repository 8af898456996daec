#!/usr/bin/env bash
# The steps of cluster.py that set up a Kubernetes cluster with one machine and no route out.
#   cluster.sh isolate | start
# $PROGRAMS has the unpacked programs, and $HOME gets the cluster's files.
set -euo pipefail

isolate() {
    # In the machine's own namespaces, the mounts below would hide its files.
    [ "$(cat /proc/1/comm)" = catatonit ] && [ -z "$(ip -o link show up)" ] || {
        echo "cluster.sh needs the new namespaces that cluster.py creates" >&2
        exit 1
    }
    local pair point
    for point in /run /dev/shm /var/lib /var/log; do mount -t tmpfs -o mode=755 tmpfs "$point"; done
    mkdir -p "$HOME"/{cni,tunables,.kube,etc,etc-work}
    cd "$HOME"
    mount -t overlay -o "lowerdir=/etc,upperdir=$HOME/etc,workdir=$HOME/etc-work" overlay /etc
    rm -f /etc/resolv.conf
    echo 'nameserver 10.200.0.1' >/etc/resolv.conf
    echo '127.0.0.1 localhost' >hosts
    mv hosts /etc/hosts
    hostname machine
    # A kubelet sets these for the whole machine. It gets private files, and only this namespace's network stays writable.
    mount --bind /proc/sys /proc/sys
    mount --bind /proc/sys/net /proc/sys/net
    mount -o remount,bind,ro /proc/sys
    for pair in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        echo "${pair#*=}" >"tunables/${pair##*/}"
        mount --bind "tunables/${pair##*/}" "/proc/sys/${pair%=*}"
    done
    for point in $(findmnt -R -l -n -o TARGET /sys); do mount -o remount,bind,ro "$point"; done
    mount --bind /dev/null /dev/kmsg
    # The mounts are private by now, so this shares them only with the pods.
    mount --make-rshared /
    ip link set lo up
    ip link add cni0 address 02:00:00:00:00:01 type bridge
    ip address add 10.200.0.1/16 dev cni0
    ip link set cni0 up
    ip route add 10.96.0.0/16 dev cni0
    # Services need the packet filter on bridges.
    echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
    iptables -t nat -L -n >/dev/null
}

configure_runtime() {
    cat >cni/10.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
 "ipam": {"type": "host-local", "subnet": "10.200.0.0/16", "routes": [{"dst": "10.96.0.0/16"}]}}]}
END
    # crun refuses a mixed cgroup layout even when it uses none, so it gets an empty directory in its place.
    cat >crun <<'END'
#!/bin/sh
exec unshare --mount --propagation slave \
    sh -c 'mount -t tmpfs tmpfs /sys/fs/cgroup && exec crun --cgroup-manager=disabled "$@"' crun "$@"
END
    chmod +x crun
    cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "registry.example/pause:1"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
cni = { bin_dir = "$PROGRAMS/debian/usr/lib/cni", conf_dir = "$HOME/cni" }
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = { BinaryName = "$HOME/crun" }
END
}

# The delays with which pods see changed Secrets and addresses are those of an ordinary cluster.
configure_kubernetes() {
    cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
protectKernelDefaults: true
cgroupsPerQOS: false
enforceNodeAllocatable: []
oomScoreAdj: 0
failSwapOn: false
localStorageCapacityIsolation: false
evictionHard: { memory.available: "0%" }
imageGCHighThresholdPercent: 100
volumePluginDir: /var/lib/volume-plugins
clusterDNS: [10.200.0.1]
clusterDomain: cluster.local
END
    cat >Corefile <<END
.:53 {
    bind 10.200.0.1
    kubernetes cluster.local in-addr.arpa {
        kubeconfig $HOME/.kube/config local
        ttl 30
    }
    cache 30
    template ANY ANY . {
        match ^[^.]+[.]$
        rcode NXDOMAIN
        fallthrough
    }
}
END
    local token
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" >tokens.csv
    openssl genrsa -out accounts.key 2048
    cat >.kube/config <<END
apiVersion: v1
kind: Config
clusters: [{ name: local, cluster: { server: "https://10.200.0.1:6443", certificate-authority: $HOME/certs/apiserver.crt } }]
users: [{ name: admin, user: { token: "$token" } }]
contexts: [{ name: local, context: { cluster: local, user: admin } }]
current-context: local
END
}

volumes() {
    local number volumes_max=60
    for number in $(seq "$volumes_max"); do
        mkdir -p "/var/lib/volumes/$number"
        cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: volume-$number }
spec:
  capacity: { storage: 10Gi }
  accessModes: [ReadWriteOnce]
  local: { path: /var/lib/volumes/$number }
  nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }] }] } }
END
    done
}

background() { "$@" >"/var/log/$1.log" 2>&1 & }

await() {
    local start_seconds_max=240
    until "$@" >/var/log/await.log 2>&1; do
        if [ "$SECONDS" -gt "$start_seconds_max" ]; then
            tail -n 10 /var/log/*.log
            return 1
        fi
        sleep 2
    done
}

start() {
    isolate
    configure_runtime
    configure_kubernetes
    local config=--kubeconfig=$HOME/.kube/config
    background containerd --config containerd.toml
    background etcd --data-dir /run/etcd
    background kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certs --advertise-address 10.200.0.1 \
        --token-auth-file tokens.csv --service-cluster-ip-range 10.96.0.0/16 --service-account-issuer https://machine \
        --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
        --kubelet-preferred-address-types InternalIP --watch-cache=false
    await kubectl get --raw /readyz
    background kube-controller-manager "$config" --leader-elect=false --secure-port 0 \
        --flex-volume-plugin-dir /var/lib/volume-plugins --service-account-private-key-file accounts.key
    background kube-scheduler "$config" --leader-elect=false --secure-port 0
    background kubelet "$config" --config kubelet.yaml --node-ip 10.200.0.1
    # The zeros keep it from changing the machine's connection tracking.
    background kube-proxy "$config" --cluster-cidr 10.200.0.0/16 --oom-score-adj 0 --conntrack-max-per-core 0 \
        --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
    background coredns -conf Corefile
    volumes | kubectl create -f - >/dev/null
    await kubectl wait --for condition=Ready node/machine
}

case ${1-} in
isolate | start) "$1" ;;
*)
    echo "usage: cluster.sh isolate | start" >&2
    exit 2
    ;;
esac
