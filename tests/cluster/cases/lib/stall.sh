# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Freezes a cluster's controllers at random, as on a busy machine, so that a case which depends on their speed
# fails more often. It uses the cgroup freezer, because cases send STOP and CONT themselves.

# stall_processes DIR GROUP: runs until TERM, or for two hours. Each process gets its own cgroup below GROUP,
# and is frozen a third of the time, for about a second at once. The CSI driver is exempt, because a sidecar
# exits if it cannot connect within a second.
stall_processes()
{
    local dir=$1 groups=$2 file group pid frozen tick
    trap 'for file in "$groups"/*/cgroup.freeze; do echo 0 >"$file"; done; exit 0' TERM
    for ((tick = 0; tick < 28800; tick++)); do
        for file in "$dir"/run/{kube-controller-manager,snapshot-controller,csi-*,decant-controller}.pid; do
            { read -r pid _ <"$file"; } 2>/dev/null || continue
            group=$groups/${file##*/}
            [[ -d $group ]] || mkdir "$group"
            read -r frozen <"$group/cgroup.freeze"
            ((RANDOM % (frozen ? 4 : 8) == 0)) || continue
            ((frozen)) || { echo "$pid" >"$group/cgroup.procs"; } 2>/dev/null || continue
            echo $((!frozen)) >"$group/cgroup.freeze"
        done
        sleep 0.25
    done
}
