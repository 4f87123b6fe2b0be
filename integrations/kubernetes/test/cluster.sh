# Starts and stops a Kubernetes cluster of one machine. The caller runs in its own mount, network and PID namespaces,
# and sets $work, $programs and $base.
# shellcheck shell=bash disable=SC2154

machine=10.77.0.1
api=10.78.0.1
export KUBECONFIG=$work/kubeconfig CONTAINERD_ADDRESS=$work/containerd.sock HELM_CACHE_HOME=$work/helm KUBECACHEDIR=$work/kube

# await SECONDS WHAT COMMAND...
await() {
    local end=$((SECONDS + $1)) what=$2
    shift 2
    until "$@" >"$work/await.out" 2>&1; do
        [ "$SECONDS" -lt "$end" ] || { cat "$work/await.out" >&2 && die "timeout while waiting until $what"; }
        sleep 1
    done
}

daemon() {
    "$@" >"$work/$1.log" 2>&1 &
}

# A kubelet would change these settings of the whole machine, so it gets stand-ins that have the values it wants.
isolate() {
    local setting directory
    for setting in kernel/panic=10 kernel/panic_on_oops=1 vm/overcommit_memory=1 vm/panic_on_oom=0 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        [ -e "/proc/sys/${setting%=*}" ] || continue
        echo "${setting#*=}" >"$work/sysctl-${setting//\//-}"
        mount --bind "$work/sysctl-${setting//\//-}" "/proc/sys/${setting%=*}"
    done
    mount -t tmpfs none /run
    mount -t tmpfs none /dev/shm
    for directory in /var/lib/kubelet /var/lib/cni /var/log; do
        mkdir -p "$directory" "$work$directory"
        mount --bind "$work$directory" "$directory"
    done
    mount --make-rshared /
    hostname machine
    ip link set lo up
    ip link add pods type bridge
    ip address add "$machine/24" dev pods
    ip address add "$api/32" dev lo
    ip link set pods up
}

start_control_plane() {
    local token
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" >"$work/tokens"
    openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=kubernetes -addext "subjectAltName=IP:$api,IP:$machine" \
        -keyout "$work/api.key" -out "$work/api.crt" 2>/dev/null
    kubectl config set-cluster test --server "https://$api" --certificate-authority "$work/api.crt"
    kubectl config set-credentials admin --token "$token"
    kubectl config set-context test --cluster test --user admin
    kubectl config use-context test
    daemon etcd --data-dir "$work/etcd" --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
    daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --secure-port 443 --advertise-address "$machine" \
        --tls-cert-file "$work/api.crt" --tls-private-key-file "$work/api.key" --token-auth-file "$work/tokens" \
        --authorization-mode RBAC --allow-privileged --service-cluster-ip-range "${api%.*}.0/24" \
        --service-account-issuer "https://$api" --service-account-key-file "$work/api.key" \
        --service-account-signing-key-file "$work/api.key" --kubelet-preferred-address-types InternalIP
    await 120 "the API server is ready" kubectl get --raw /readyz
    daemon kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --root-ca-file "$work/api.crt" \
        --service-account-private-key-file "$work/api.key" --flex-volume-plugin-dir "$work/plugins"
    daemon kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false
}

# Stands in for the cluster's DNS server: dnsmasq answers with the addresses of the servers' current pods.
serve_names() {
    mkdir -p "$work/names"
    daemon dnsmasq --keep-in-foreground --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --hostsdir="$work/names" \
        --listen-address="$machine" --bind-interfaces --user=root --pid-file=
    local server=$!
    while sleep 1; do
        kubectl get pods -l app.kubernetes.io/component=server -o go-template='{{range .items}}{{if .status.podIP}}{{.status.podIP}} {{.spec.hostname}}.{{.spec.subdomain}}.default.svc.cluster.local
{{end}}{{end}}' >"$work/names.next" 2>/dev/null || continue
        cmp -s "$work/names.next" "$work/names/pods" || { mv "$work/names.next" "$work/names/pods" && kill -HUP "$server"; }
    done &
}

start_machine() {
    mkdir -p "$work/cni"
    cat >"$work/cni/pods.conflist" <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods",
  "ipam": {"type": "host-local", "subnet": "${machine%.*}.0/24", "gateway": "$machine", "routes": [{"dst": "$api/32"}]}}]}
END
    cat >"$work/containerd.toml" <<END
version = 2
root = "$work/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[grpc]
address = "$CONTAINERD_ADDRESS"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:test"
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "$work/cni"
END
    cat >"$work/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix://$CONTAINERD_ADDRESS
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
protectKernelDefaults: true
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
failCgroupV1: false
makeIPTablesUtilChains: false
evictionHard: {memory.available: 100Mi}
imageGCHighThresholdPercent: 100
clusterDNS: [$machine]
clusterDomain: cluster.local
resolvConf: ""
syncFrequency: 5s
volumePluginDir: $work/plugins
END
    daemon containerd --config "$work/containerd.toml"
    await 60 "containerd answers" ctr version
    daemon kubelet --config "$work/kubelet.yaml" --kubeconfig "$KUBECONFIG" --node-ip "$machine"
    await 120 "the machine is ready" kubectl wait --for condition=Ready node/machine
}

image_tool() {
    buildah --root "$work/images" --runroot "$work/images-run" --storage-driver vfs "$@"
}

load_image() {
    image_tool push --quiet --disable-compression "$1" "oci-archive:$work/image.tar:localhost/$1:test"
    ctr --namespace k8s.io images import "$work/image.tar" >/dev/null
    rm "$work/image.tar"
}

# make_image NAME SOURCE TARGET ENTRYPOINT
make_image() {
    local container
    container=$(image_tool from scratch)
    image_tool add --quiet "$container" "$2" "$3"
    image_tool config --entrypoint "$4" --env PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
    image_tool commit --quiet --rm "$container" "$1" >/dev/null
    load_image "$1"
}
