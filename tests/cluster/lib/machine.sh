# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# A "machine" is the set of mount, network, UTS and cgroup namespaces of one node with a kubelet. It gives
# kubelet its own /var/lib/kubelet and /run, lets several nodes run side by side, and disappears with its last
# process.
#
# Addresses come from 198.18.0.0/15, which RFC 2544 reserves for tests. Each cluster gets a /24: .1 is the host
# and its API server, .2 to .4 are the nodes, and .64 to .255 are the pods, 62 for each node.

# shellcheck disable=SC2034 # read by ../cluster
readonly NODES_MAX=3 # each gets a quarter of the /24

# Whether the nodes of this cluster run kubelets.
has_machines() { [[ -f $DIR/machines ]]; }

# Prints the first three octets of this cluster's addresses.
subnet()
{
    local i=$((($(<"$DIR/ports") - PORT_FIRST) / PORT_BLOCK))
    echo "198.$((18 + i / 256)).$((i % 256))"
}

bridge() { echo "decant-$(<"$DIR/ports")"; }

# The address that the API server listens at.
api_address()
{
    if has_machines; then
        echo "$(subnet).1"
    else
        echo 127.0.0.1
    fi
}

# node_number NODE: 1 for the first.
node_number() { awk -v node="$1" '$0 == node {print NR}' "$DIR/nodes"; }
node_address() { echo "$(subnet).$(($(node_number "$1") + 1))"; }
pod_range() { echo "$(subnet).$(($(node_number "$1") * 64))/26"; }
pod_gateway() { echo "$(subnet).$(($(node_number "$1") * 64 + 1))"; }

machine_pid() { pid_of "machine.$1"; }

# Whether the host has only cgroup v2.
has_only_cgroup_v2() { [[ -e /sys/fs/cgroup/cgroup.controllers ]]; }

# print_nsenter_command NODE: prints the command prefix that enters the node's namespaces, one word a line. The command
# keeps its PID, so it can be recorded and signalled like any other.
print_nsenter_command()
{
    local pid
    pid=$(machine_pid "$1") || die "the machine of $1 does not run"
    # With the mount option nsdelegate, runc cannot move a process that is outside the node's cgroup.
    # shellcheck disable=SC2016 # expanded by the inner shell
    ! has_only_cgroup_v2 || printf '%s\n' sh -c 'echo $$ >"$0" && exec "$@"' "$(<"$DIR/$1/groups")/init/cgroup.procs"
    printf '%s\n' nsenter "--mount=/proc/$pid/ns/mnt" "--net=/proc/$pid/ns/net" \
        "--uts=/proc/$pid/ns/uts" "--ipc=/proc/$pid/ns/ipc" "--cgroup=/proc/$pid/ns/cgroup" --
}

on_machine()
{
    local words
    mapfile -t words < <(print_nsenter_command "$1")
    shift
    "${words[@]}" "$@"
}

# The controllers of cgroup v2 that a cluster had to enable at the top of the hierarchy.
readonly ENABLED_CONTROLLERS=/run/decant-cgroup-controllers

enable_controllers()
{
    local name
    for name in cpu cpuset memory pids; do
        ! grep -qw $name /sys/fs/cgroup/cgroup.subtree_control || continue
        echo +$name >/sys/fs/cgroup/cgroup.subtree_control || return
        echo -$name >>$ENABLED_CONTROLLERS
    done
}

# The last cluster to end disables them again.
restore_controllers()
{
    [[ -s $ENABLED_CONTROLLERS ]] && ! compgen -G '/sys/fs/cgroup/decant-[0-9]*' >/dev/null || return 0
    if xargs <$ENABLED_CONTROLLERS >/sys/fs/cgroup/cgroup.subtree_control; then
        rm $ENABLED_CONTROLLERS
    fi
}

# Loading br_netfilter would make the firewall filter this machine's own bridges, such as those of its VMs.
load_modules()
{
    modprobe --quiet --all overlay loop || true # they may be built in
    if [[ ! -d /proc/sys/net/bridge ]] && modprobe --quiet br_netfilter; then
        sysctl -q -w net.bridge.bridge-nf-call-{arp,ip,ip6}tables=0
    fi
}

# lacks_cgroups: succeeds if a required cgroup controller is unusable, and prints which.
lacks_cgroups()
{
    local name
    if has_only_cgroup_v2; then
        if enable_controllers 2>/dev/null; then
            restore_controllers
            return 1
        fi
        echo "the control group /sys/fs/cgroup cannot hand on cpu, cpuset, memory and pids; in a container, move all processes out of it"
        return 0
    fi
    for name in cpu cpuacct cpuset memory devices freezer pids; do
        grep -qE "^[^ ]+ /sys/fs/cgroup/$name cgroup rw" /proc/mounts ||
            { echo "no writable control group hierarchy /sys/fs/cgroup/$name (version 1)" && return; }
    done
    return 1
}

# Prints why this host cannot run containers, or nothing if it can.
no_machines_why()
{
    local tool
    ((EUID == 0)) || { echo "containers need root" && return; }
    for tool in runc:runc ip:iproute2 iptables:iptables ipset:ipset nsenter:util-linux unshare:util-linux; do
        [[ -x $(command -v "${tool%:*}") ]] ||
            { echo "${tool%:*} is missing: apt-get install ${tool#*:}" && return; }
    done
    [[ -x /usr/lib/cni/ptp ]] ||
        { echo "/usr/lib/cni/ptp is missing: apt-get install containernetworking-plugins" && return; }
    ! lacks_cgroups || return 0
    load_modules 2>/dev/null
    grep -qw overlay /proc/filesystems || { echo "the kernel has no overlayfs" && return; }
    unshare --mount --net --uts --ipc --cgroup true 2>/dev/null ||
        { echo "this process may not make namespaces" && return; }
    unshare --net bash -c 'ip link add a0 type veth peer name a1 && ip link add b0 type bridge &&
        iptables -t nat -A OUTPUT -d 192.0.2.1 -p tcp -j DNAT --to-destination 192.0.2.2' \
        >/dev/null 2>&1 || echo "the kernel has no veth, no bridge or no address translation"
}

# Creates a node's cgroups, one in each hierarchy, below the current one. In cgroup v2, a cgroup with processes
# cannot delegate controllers. So there the node's cgroup is at the top, and its processes are in the child
# "init".
make_cgroups() # NODE
{
    local mount group own file name
    if has_only_cgroup_v2; then
        group=/sys/fs/cgroup/decant-$(<"$DIR/ports")-$1
        mkdir -p "$group/init"
        enable_controllers
        echo "$group" >"$DIR/$1/groups"
        echo 400 >"$group/cpu.weight" # as cpu.shares below
        return
    fi
    for mount in /sys/fs/cgroup/*/; do
        name=${mount%/} name=${name##*/}
        [[ $name != unified ]] || continue
        own=$(sed -nE "s/^[0-9]+:(name=)?$name:(.*)/\2/p" /proc/self/cgroup)
        group=${mount%/}${own%/}/decant-$(<"$DIR/ports")-$1
        mkdir -p "$group"
        if [[ $name == cpuset ]]; then
            for file in cpus mems; do
                cat "${group%/*}/cpuset.$file" >"$group/cpuset.$file"
            done
        fi
        # Otherwise all programs and pods of the node together would get the CPU share of a single daemon.
        [[ ! -e $group/cpu.shares ]] || echo 4096 >"$group/cpu.shares"
        echo "$group"
    done >"$DIR/$1/groups"
}

# define_machine NODE: defines the process that joins the node's cgroups and then holds its namespaces.
define_machine()
{
    local node=$1 home=$DIR/$1
    mkdir -p "$home"/{etc,lib/kubelet,lib/cni,log,cni}
    make_cgroups "$node"
    : >"$home/etc/resolv.conf"
    printf '127.0.0.1 localhost\n%s %s\n' "$(node_address "$node")" "$node" >"$home/etc/hosts"
    define "machine.$node" bash "$CLUSTER_SRC/lib/machine-start" "$home" "$node"
}

machine_is_ready() { [[ -f $DIR/$1/ready ]]; }

# Connects a node to the cluster's bridge, and adds routes to the pods of the other nodes.
connect() # NODE
{
    local node=$1 pid other link
    pid=$(machine_pid "$node")
    link=$(bridge)-$(node_number "$node")
    ip link add "$link" type veth peer name eth0 netns "$pid"
    ip link set "$link" master "$(bridge)" up
    on_machine "$node" ip address add "$(node_address "$node")/26" dev eth0
    on_machine "$node" ip link set lo up
    on_machine "$node" ip link set eth0 up
    while read -r other; do
        if [[ $other == "$node" ]]; then
            ip route add "$(pod_range "$other")" via "$(node_address "$other")"
        else
            on_machine "$node" ip route add "$(pod_range "$other")" via "$(node_address "$other")"
        fi
    done <"$DIR/nodes"
    # bridge-nf-call-iptables also filters the traffic between pods of one node.
    on_machine "$node" sysctl -q -w net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1
}

make_bridge() # LAST-OCTET
{
    ip link add "$(bridge)" type bridge
    ip address add "$(subnet).$1/26" dev "$(bridge)"
    ip link set "$(bridge)" up
}

# make_machines NODE...
make_machines()
{
    local node
    for node in "$@"; do
        define_machine "$node"
        launch "machine.$node"
    done
    for node in "$@"; do
        within "$START_SECONDS" machine_is_ready "$node" || { explain "machine.$node" && die "the machine of $node does not start"; }
        connect "$node"
    done
}

# Prints the cgroups of all nodes.
groups() { cat "$DIR"/*/groups 2>/dev/null || true; }

# All processes of the nodes, and of the containers there, whoever started them.
machine_pids()
{
    local group
    groups | grep -E '^/sys/fs/cgroup/(pids/|decant-)' | while read -r group; do
        find "$group" -name cgroup.procs -exec cat {} + 2>/dev/null || true
    done
}

nodes_have_no_processes() { [[ -z $(machine_pids) ]]; }

kill_machines()
{
    local pid
    for pid in $(machine_pids); do
        kill -s KILL "$pid" 2>/dev/null || true
    done
    nodes_have_no_processes
}

# remove_group GROUP: removes a cgroup, and those that containers have left below it.
remove_group()
{
    [[ ! -d $1 ]] || find "$1" -depth -type d -exec rmdir {} + 2>/dev/null || [[ ! -d $1 ]]
}

# Kills the nodes' processes, and removes what outlives them: the cgroups and the bridge.
remove_machines()
{
    local group
    has_machines || return 0
    within 30 kill_machines || die "these processes cannot be killed: $(machine_pids | tr '\n' ' ')"
    while read -r group; do
        within 30 remove_group "$group" || die "cannot remove the control group $group"
    done < <(groups)
    restore_controllers
    [[ ! -d /sys/class/net/$(bridge) ]] || ip link delete "$(bridge)"
}
