# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Measures CPU time in "accounts", which are cgroups (v2) without controllers. Unlike the times of a shell's
# children, they include daemons and containers. Where no cgroup can be created, times are printed as "-".

# cpu_begin NAME: creates the parent of this script's accounts, below its current cgroup.
cpu_begin()
{
    local mount
    mount=$(awk '$3 == "cgroup2" {print $2; exit}' /proc/mounts)
    CPU_ACCOUNTS=$mount$(sed -n 's/^0:://p' /proc/self/cgroup)/decant-$1-$$
    { [[ $mount ]] && mkdir "$CPU_ACCOUNTS"; } 2>/dev/null || CPU_ACCOUNTS=''
}

# cpu_charge ACCOUNT: moves this shell, and thus all that it starts, into the account.
cpu_charge()
{
    [[ $CPU_ACCOUNTS ]] || return 0
    mkdir -p "$CPU_ACCOUNTS/$1"
    echo "$BASHPID" >"$CPU_ACCOUNTS/$1/cgroup.procs"
}

# cpu_seconds [ACCOUNT [LESS]]: prints the account's user and system time, minus LESS seconds. Without an
# account, prints the total.
cpu_seconds()
{
    [[ $CPU_ACCOUNTS && -d $CPU_ACCOUNTS/${1:-} ]] || { echo - && return; }
    awk -v less="${2:-0}" '$1 == "usage_usec" {printf "%.1f\n", $2 / 1e6 - less}' "$CPU_ACCOUNTS/${1:-}/cpu.stat"
}

# cpu_end: removes the accounts. Remaining processes, such as a kept cluster, move back to the script's cgroup.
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
