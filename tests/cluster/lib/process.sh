# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Manages processes by name. DIR/run/NAME.sh starts one, DIR/run/NAME.pid identifies it, and DIR/log/NAME.log
# has its output. Nothing restarts a process, so a test can kill one and inspect the cluster before starting it
# again.

# An environment variable that marks every process of the cluster, and their children.
readonly MARK=DECANT_CLUSTER_PROCESS
# The start timeout. It is long enough for five clusters that start at once on two processors.
readonly START_SECONDS=${START_SECONDS:-180}

# define NAME [VARIABLE=VALUE...] PROGRAM ARGUMENT...: writes the script that starts NAME.
#
# Most programs are written in Go. GOGC=500 saves a tenth of their CPU time at the cost of some memory. A timer
# slack of 2 ms halves their context switches, because Go's runtime sets hundreds of short timers a second.
define()
{
    local name=$1
    shift
    {
        echo '#!/bin/sh'
        printf 'cd %q || exit 1\n' "$DIR"
        [[ $name == decant-* ]] || echo '{ echo 2000000 >/proc/self/timerslack_ns; } 2>/dev/null'
        printf 'exec env GOGC=500 GOMEMLIMIT=%q %s=%q' "${CLUSTER_GO_MEMORY:-1GiB}" "$MARK" "$DIR"
        printf ' \\\n  %q' "$@"
        echo
    } >"$DIR/run/$name.sh"
}

# The names of all processes of this cluster.
process_names()
{
    local script
    for script in "$DIR/run"/*.sh; do
        [[ -e $script ]] || continue
        script=${script##*/}
        echo "${script%.sh}"
    done
}

# When process PID was started, in ticks since boot; nothing if it is gone or a zombie.
start_ticks()
{
    local stat fields
    { read -r stat <"/proc/$1/stat"; } 2>/dev/null || return 0
    # The command name in parentheses may contain anything, so count the fields from its end.
    read -ra fields <<<"${stat##*) }"
    # The first thread of a process that was killed may have ended while others still hold its port.
    if [[ ${fields[0]} != [ZX] ]] || ((fields[17] > 1)); then
        echo "${fields[19]}"
    fi
}

# Prints the PID of NAME if it still runs. The start time is compared too, because PIDs are reused.
pid_of()
{
    local pid ticks boot
    { read -r pid ticks boot <"$DIR/run/$1.pid"; } 2>/dev/null || return 1
    [[ $boot == "$(</proc/sys/kernel/random/boot_id)" && $(start_ticks "$pid") == "$ticks" ]] ||
        return 1
    echo "$pid"
}

alive() { pid_of "$1" >/dev/null; }
dead() { ! alive "$1"; }

# A daemon must not inherit the caller's files, such as a lock or a pipe that another process waits on.
close_inherited()
{
    local path fd
    for path in "/proc/$BASHPID/fd"/*; do
        fd=${path##*/}
        ((fd <= 2)) || eval "exec $fd>&-"
    done
}

# launch NAME: start it and return at once.
launch()
{
    local name=$1 pid
    (
        close_inherited
        exec setsid sh "$DIR/run/$name.sh" </dev/null >>"$DIR/log/$name.log" 2>&1
    ) &
    pid=$!
    echo "$pid $(start_ticks "$pid") $(</proc/sys/kernel/random/boot_id)" >"$DIR/run/$name.pid"
    disown "$pid"
}

# Whether some socket of this machine listens on one of these TCP ports.
tcp_listens()
{
    local ports
    printf -v ports '%04X|' "$@"
    grep -qE "^ *[0-9]+: [0-9A-F]+:(${ports%|}) [0-9A-F:]+ 0A " /proc/net/tcp /proc/net/tcp6 2>/dev/null
}

# Whether a process listens on the unix socket PATH. The file may be left over from a dead process.
unix_listens() { awk -v path="$1" '$8 == path && $4 == "00010000" {f = 1} END {exit !f}' /proc/net/unix; }

# Whether NAME's start script has executed its program. Cases read the program's command line.
is_program()
{
    local pid
    pid=$(pid_of "$1") && grep -qzxF "$MARK=$DIR" "/proc/$pid/environ"
}

# Whether NAME is ready for use. For most processes, it is only possible to check that they run.
ready()
{
    local name=$1
    case $name in
        etcd) tcp_listens "$(port etcd)" ;;
        kube-apiserver) tcp_listens "$(port kube-apiserver)" && ask /readyz ;;
        decant-csi.*) unix_listens "$(csi_socket "${name#*.}")" ;;
        decant-gateway) tcp_listens "$(port "$name")" ;;
        decant-node.*) tcp_listens "$(port "$name")" ;;
        containerd.*) containerd_answers "${name#*.}" ;;
        coredns) (: <>"/dev/tcp/$(api_address)/53") ;;
        kube-proxy.*) proxies "${name#*.}" ;;
        network-policies.*) enforces "${name#*.}" ;;
        kubelet.*) node_is_ready "${name#*.}" ;;
        decant-controller | csi-*) is_program "$name" ;;
        *) alive "$name" ;;
    esac >/dev/null 2>&1
}

ready_or_dead() { ready "$1" || dead "$1"; }

# Prints the end of NAME's log.
explain()
{
    say "the end of $DIR/log/$1.log:"
    tail -n 12 "$DIR/log/$1.log" >&2 || true
}

# await NAME: waits until it is ready. If it dies or takes too long, prints its log and exits.
await()
{
    local name=$1
    if ! within "$START_SECONDS" ready_or_dead "$name"; then
        explain "$name"
        die "$name is not ready after $START_SECONDS s"
    fi
    if dead "$name"; then
        explain "$name"
        die "$name ended by itself"
    fi
}

# stop_process NAME SIGNAL: sends the signal and waits for the process to exit. Kills it after 10 s.
stop_process()
{
    local name=$1 signal=$2 pid
    pid=$(pid_of "$name") || return 0
    kill -s "$signal" "$pid" 2>/dev/null || true
    if ! within 10 dead "$name"; then
        say "$name ignores $signal: killing it"
        kill -s KILL "$pid" 2>/dev/null || true
        within 10 dead "$name" || die "$name (pid $pid) cannot be killed: see its state in /proc"
    fi
    rm -f "$DIR/run/$name.pid"
}

# Prints the PIDs of all processes with this cluster's marker in their environment, including orphaned children.
marked_pids()
{
    local path pid
    for path in $(grep -lzsxF "$MARK=$DIR" /proc/[0-9]*/environ 2>/dev/null || true); do
        pid=${path#/proc/}
        pid=${pid%/environ}
        [[ -z $(start_ticks "$pid") ]] || echo "$pid"
    done
}

none_marked() { [[ -z $(marked_pids) ]]; }

# terminate_processes NAME...: sends TERM to the processes, and waits for each.
terminate_processes()
{
    local name pid
    for name; do
        ! pid=$(pid_of "$name") || kill -s TERM "$pid" 2>/dev/null || true
    done
    for name; do
        within 3 dead "$name" || say "$name ignores TERM: killing it"
    done
}

# Stops all processes. Decant's go first and get TERM, so that they release devices and mounts; the agents need
# the CSI drivers for that. The control plane is killed, because its data is deleted anyway.
stop_all()
{
    local pid ours drivers
    mapfile -t ours < <(process_names | grep '^decant-' | grep -v '^decant-csi')
    mapfile -t drivers < <(process_names | grep '^decant-csi')
    terminate_processes "${ours[@]}"
    terminate_processes "${drivers[@]}"
    for pid in $(marked_pids); do
        kill -s KILL "$pid" 2>/dev/null || true
    done
    within 30 none_marked || die "these processes cannot be killed: $(marked_pids | tr '\n' ' ')"
    rm -f "$DIR"/run/*.pid
}
