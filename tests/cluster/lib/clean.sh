# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Removes what a cluster leaves behind when its programs are killed: mounts, loop devices and a web server.

# Stops the web server of deploy/demo, which serves images from the cluster's directory.
stop_images()
{
    local pid
    pid=$(cat "$DIR/images/nginx.pid" 2>/dev/null) || return 0
    kill "$pid" 2>/dev/null || return 0
    within 30 test ! -e "$DIR/images/nginx.pid" || die "the web server of $DIR (pid $pid) does not end"
}

# Mount points below DIR, the innermost first. mountinfo writes a space as \040.
mounts_below()
{
    local path
    awk '{print $5}' /proc/self/mountinfo | while read -r path; do
        printf '%b\n' "${path//\\/\\0}"
    done | awk -v dir="$DIR/" 'index($0, dir) == 1' | tac
}

unmount_all()
{
    local path
    while read -r path; do
        umount "$path" 2>/dev/null && continue
        say "$path is busy: detaching it lazily"
        umount --lazy "$path" || die "cannot unmount $path"
    done < <(mounts_below)
}

# Lists the loop devices of the nodes' mount namespaces. Their backing files have other paths there, so they are
# matched by device and inode. kubelet stacks a second loop device on each Block volume that a pod uses.
loops_on_machines()
{
    local all files devices
    has_machines || return 0
    all=$(losetup --noheadings --list --output BACK-MAJ:MIN,BACK-INO,NAME | awk '{print $1, $2, $3}')
    [[ -n $all ]] || return 0
    files=$(find "$DIR"/*/lib/ -xdev -type f -path '*-csi/*' -exec stat -c '%Hd:%Ld %i ' {} + 2>/dev/null) || true
    devices=$(matching "$files")
    [[ -z $devices ]] || matching "$(xargs stat -c '%Hd:%Ld %i ' <<<"$devices")"
    echo "$devices"
}

# matching FILES: prints the loop devices in the caller's $all that these files back.
matching() { [[ -z $1 ]] || grep -F -e "$1" <<<"$all" | sed 's/.* //' || true; }

# Loop devices whose backing file is, or was, below DIR.
loops_below()
{
    local backing device
    loops_on_machines
    for backing in /sys/block/loop*/loop/backing_file; do
        [[ "$(cat "$backing" 2>/dev/null)" == "$DIR/"* ]] || continue
        device=${backing#/sys/block/}
        echo "/dev/${device%%/*}"
    done
}

# Detaches the cluster's loop devices, and succeeds if there were none. Stacked devices go first. Another
# cluster can reuse a detached device at once, so the list is read again while all devices are held open.
try_detach_loops()
(
    local device left held='' fd
    left=$(loops_below)
    [[ $left ]] || return 0
    for device in $left; do
        # shellcheck disable=SC2034 # it only has to stay open
        if { exec {fd}<"$device"; } 2>/dev/null; then held+=" $device "; fi
    done
    for device in $(loops_below); do
        [[ $held == *" $device "* ]] || continue
        umount --all-targets "$device" 2>/dev/null || true # an interrupted case may have mounted it elsewhere
        losetup --detach "$device" 2>/dev/null || true
    done
    return 1
)

detach_loops() { within 30 try_detach_loops || die "these loop devices are still in use: $(loops_below | tr '\n' ' ')"; }
