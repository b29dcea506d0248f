# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Finds out what this machine permits by trying it: root in a container has few of root's capabilities.

try_mounts() { unshare --mount mount -t tmpfs tmpfs /tmp; }

try_loop_devices()
(
    trap '' INT TERM HUP # the device must not stay attached
    file=$(mktemp)
    trap 'rm -f "$file"' EXIT
    truncate -s 1M "$file" && device=$(losetup --find --show "$file") && losetup --detach "$device"
)

# io_uring_setup() has the number 425 on both amd64 and arm64.
try_io_uring() { python3 -c 'import ctypes, sys; sys.exit(ctypes.CDLL(None).syscall(425, 1, ctypes.create_string_buffer(120)) < 0)'; }

# probe_capabilities: exports those that are missing as DECANT_LACKS, unless a parent process has done so.
probe_capabilities()
{
    local name
    [[ ! -v DECANT_LACKS ]] || return 0
    export DECANT_LACKS=''
    for name in mounts loop_devices io_uring; do
        "try_$name" >/dev/null 2>&1 || DECANT_LACKS+=${DECANT_LACKS:+ }$name
    done
}

# can_use mounts|loop_devices|io_uring...
can_use()
{
    local name
    probe_capabilities
    for name in "$@"; do
        [[ " $DECANT_LACKS " != *" $name "* ]] || return 1
    done
}

say_capabilities()
{
    probe_capabilities
    local names=${DECANT_LACKS// /, }
    [[ -z $names ]] || say "not permitted here: ${names/loop_/loop }"
}
