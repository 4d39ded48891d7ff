# Finding the container runtime that the kubelet uses. A plain `ctr` is not enough: a node with
# Docker runs a second containerd, and `ctr` would connect to that one.

DEFAULT_SOCKET=/run/containerd/containerd.sock

# Prints the /proc folder of this node's kubelet. Kubelets in another PID namespace are skipped,
# because they belong to the containers of kind or minikube.
kubelet_process() {
    grep -lsx kubelet /proc/[0-9]*/comm | while read -r file; do
        [ "$(readlink "${file%/*}/ns/pid")" != "$(readlink /proc/self/ns/pid)" ] || echo "${file%/*}"
    done | head -n 1
}

kubelet_flag() { tr '\0' '\n' <"$kubelet/cmdline" | sed -n -e "s/^--$1=//p" -e "/^--$1\$/{n;p;}" | tail -n 1; }

# Prints the kubelet's container runtime endpoint, or nothing if it is not known. A flag overrides
# the drop-in files, which override the main configuration file.
kubelet_endpoint() {
    kubelet=$(kubelet_process)
    if [ -z "$kubelet" ]; then
        # The kubelet is built into k3s, which writes the endpoint to a file for crictl
        # (setupCriCtlConfig in pkg/agent).
        sed -n 's/^runtime-endpoint: *//p' /var/lib/rancher/k3s/agent/etc/crictl.yaml 2>/dev/null || true
        return
    fi
    folder=$(kubelet_flag config-dir)
    {
        echo $DEFAULT_SOCKET
        sed -n '/^ *#/!s/.*containerRuntimeEndpoint"\?: *["'\'']\?\([^"'\'', }]*\).*/\1\n/p' \
            "$(kubelet_flag config)" "${folder:-/nonexistent}"/*.conf 2>/dev/null || true
        kubelet_flag container-runtime-endpoint
    } | grep . | tail -n 1
}

# Sets $socket to the runtime's socket, and $runtime to `crio` or to the client command for
# containerd, such as `k3s ctr`.
find_runtime() {
    socket=$(kubelet_endpoint | sed -e 's|^unix://||' -e 's|^/var/run/|/run/|')
    case $socket in
        *crio.sock) runtime=crio ;;
        *cri-dockerd*) fail "this node runs its pods with Docker. Use containerd or CRI-O." ;;
        /run/k0s/*) runtime="k0s ctr" ;;
        /run/k3s/*) if has k3s; then runtime="k3s ctr"; else runtime="ctr -a $socket"; fi ;;
        ?*) runtime="ctr -a $socket" ;;
        *) find_runtime_without_kubelet ;;
    esac
    images >/dev/null || fail "the container runtime does not answer. Start Kubernetes on this node."
}

# Sets $runtime from the programs that are installed, for a node without a kubelet process. The
# kubelet is built into MicroK8s, and with kubeadm it runs only after the node has joined.
find_runtime_without_kubelet() {
    if has k3s; then runtime="k3s ctr"
    elif has k0s; then runtime="k0s ctr"
    elif has microk8s; then runtime="microk8s ctr"
    elif has crio; then runtime=crio
    elif has kubelet; then runtime=ctr
    else fail "found no kubelet, k3s, k0s or microk8s. Run this on a node of the cluster."
    fi
}

# Runs ctr in containerd's namespace k8s.io. `microk8s ctr` selects that namespace itself.
containerd_client() {
    case $runtime in
        microk8s*) $runtime "$@" ;;
        *) $runtime -n k8s.io "$@" ;;
    esac
}

store() { containerd_client images "$@"; }

images() {
    case $runtime in
        crio) ! has podman || podman images --format '{{.Repository}}:{{.Tag}}' ;;
        *) store list --quiet ;;
    esac
}

# Fails if CDI is off in containerd, which is the default in 1.7. `containerd config dump` reads
# only the default configuration file, so it is used only if the kubelet uses the default socket.
check_cdi() {
    if [ -n "$socket" ] && has crictl; then
        crictl --runtime-endpoint "unix://$socket" info | grep -q '"enableCDI": true' && return
    elif [ "$socket" = $DEFAULT_SOCKET ]; then
        containerd config dump | grep -q 'enable_cdi = true' && return
    else
        say "$1 can pass devices to pods only if its configuration has enable_cdi = true. Check that it does."
        return
    fi
    fail "$1 cannot pass devices to pods. Set enable_cdi = true in its configuration, or update to containerd 2."
}
