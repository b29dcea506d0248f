# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Processor time by account. An account is a control group of version 2 without controllers: it limits nothing, and
# counts daemons and containers too, which the times of a shell's children lack. Where none can be made, times are "-".

# cpu_begin NAME: the accounts of this script will be below the group that it is in.
cpu_begin()
{
    local mount
    mount=$(awk '$3 == "cgroup2" {print $2; exit}' /proc/mounts)
    CPU_ACCOUNTS=$mount$(sed -n 's/^0:://p' /proc/self/cgroup)/decant-$1-$$
    { [[ $mount ]] && mkdir "$CPU_ACCOUNTS"; } 2>/dev/null || CPU_ACCOUNTS=''
}

# cpu_charge ACCOUNT: pays from here on for this shell and all that it starts.
cpu_charge()
{
    [[ $CPU_ACCOUNTS ]] || return 0
    mkdir -p "$CPU_ACCOUNTS/$1"
    echo "$BASHPID" >"$CPU_ACCOUNTS/$1/cgroup.procs"
}

# cpu_seconds [ACCOUNT [LESS]]: what it has paid so far, user and system, less so many seconds; without one, all of them.
cpu_seconds()
{
    [[ $CPU_ACCOUNTS && -d $CPU_ACCOUNTS/${1:-} ]] || { echo - && return; }
    awk -v less="${2:-0}" '$1 == "usage_usec" {printf "%.1f\n", $2 / 1e6 - less}' "$CPU_ACCOUNTS/${1:-}/cpu.stat"
}

# cpu_end: remove the accounts. What still runs, such as a cluster that is kept, goes back to where the script began.
cpu_end()
{
    local pid
    [[ $CPU_ACCOUNTS ]] || return 0
    echo "$BASHPID" >"${CPU_ACCOUNTS%/*}/cgroup.procs"
    while read -r pid; do
        { echo "$pid" >"${CPU_ACCOUNTS%/*}/cgroup.procs"; } 2>/dev/null || true
    done < <(find "$CPU_ACCOUNTS" -name cgroup.procs -exec cat {} +)
    find "$CPU_ACCOUNTS" -depth -type d -exec rmdir {} + 2>/dev/null || true
}
