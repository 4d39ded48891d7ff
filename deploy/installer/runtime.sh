# The container runtime of the kubelet. A node with Docker has a second containerd, and that one
# answers a plain ctr.

DEFAULT_SOCKET=/run/containerd/containerd.sock

# The folder in /proc of this node's kubelet. Those of kind or minikube run in containers.
kubelet_process() {
    grep -lsx kubelet /proc/[0-9]*/comm | while read -r file; do
        [ "$(readlink "${file%/*}/ns/pid")" != "$(readlink /proc/self/ns/pid)" ] || echo "${file%/*}"
    done | head -n 1
}

kubelet_flag() { tr '\0' '\n' <"$kubelet/cmdline" | sed -n -e "s/^--$1=//p" -e "/^--$1\$/{n;p;}" | tail -n 1; }

# Prints nothing if it is not known. Flags win over drop-in files, and those over the main file.
kubelet_endpoint() {
    kubelet=$(kubelet_process)
    if [ -z "$kubelet" ]; then
        # k3s has the kubelet built in, and writes the endpoint for crictl (setupCriCtlConfig in pkg/agent).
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

# Sets $socket, and $runtime: crio, or the command that is the client of containerd.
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

# MicroK8s has the kubelet built in, and with kubeadm it runs only after the node has joined.
find_runtime_without_kubelet() {
    if has k3s; then runtime="k3s ctr"
    elif has k0s; then runtime="k0s ctr"
    elif has microk8s; then runtime="microk8s ctr"
    elif has crio; then runtime=crio
    elif has kubelet; then runtime=ctr
    else fail "found no kubelet, k3s, k0s or microk8s. Run this on a node of the cluster."
    fi
}

# MicroK8s sets the namespace itself.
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

# containerd 1.7 has CDI off by default. The program in the path reads only the default configuration.
check_cdi() {
    if [ -n "$socket" ] && has crictl; then
        crictl --runtime-endpoint "unix://$socket" info | grep -q '"enableCDI": true' && return
    elif [ "$socket" = $DEFAULT_SOCKET ]; then
        containerd config dump | grep -q 'enable_cdi = true' && return
    else
        say "$1 gives pods devices only with enable_cdi = true. Check that in its configuration."
        return
    fi
    fail "$1 gives pods no devices. Set enable_cdi = true, or update to containerd 2."
}
