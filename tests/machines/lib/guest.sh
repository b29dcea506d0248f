# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Boots a guest with a Debian kernel in QEMU, with software emulation. The guest's root is this machine's,
# read-only, overlaid with the kernel's modules and the tools that this machine lacks. Those packages are only
# unpacked, so they install no boot loader or service. The guest has only a loopback interface, unless the caller
# adds a network card.
# shellcheck source-path=SCRIPTDIR source=../../lib/packages.sh
source "$REPO/tests/lib/packages.sh"

readonly GUEST_CACHE=$CACHE/machines
declare -rA KERNEL_PACKAGES=([6.1]=linux-image-amd64 [6.12]=linux-image-6.12-amd64)

# prepare_kernel VERSION: unpacks the kernel, and everything for its initramfs except ./init.
prepare_kernel()
{
    local to=$GUEST_CACHE/linux-$1 package release module n=10
    [[ ! -e $to/ready ]] || return 0
    rm -rf "$to"
    update_package_lists >/dev/null
    package=$(private_apt apt-cache depends "${KERNEL_PACKAGES[$1]}" | sed -n 's/^ *Depends: \(linux-image.*\)/\1/p')
    release=${package#linux-image-}
    unpack_packages "$to" "$package" busybox-static >/dev/null
    rm -rf "$to/lib/modules/$release"/kernel/{sound,drivers/{gpu,media,net/{ethernet,wireless}}}
    depmod -b "$to" "$release"
    mkdir "$to/initial"
    mv "$to/bin/busybox" "$to/initial"
    modprobe -d "$to" -S "$release" --all --show-depends virtio_pci virtio_blk 9pnet_virtio 9p overlay |
        awk '$1 == "insmod" && !had[$2]++ {print $2}' | while read -r module; do
        n=$((n + 1))
        xz -dcf "$module" >"$to/initial/$n.ko"
    done
    touch "$to/ready"
}

# boot_guest VERSION DIRECTORY SECONDS QEMU-OPTION...: the guest mounts DIRECTORY at /lab, and runs /lab/start. If
# AROUND is set, that program runs QEMU. /dev/vda and /dev/vdb are empty, and /dev/vdb has 4 KiB sectors.
boot_guest()
{
    local kernel=$GUEST_CACHE/linux-$1 lab=$2 share disk options=()
    cp -r "$kernel/initial" "$lab"
    cp "$REPO/tests/machines/lib/init" "$lab/initial"
    (cd "$lab/initial" && find . | cpio --quiet -o -H newc) >"$lab/initrd"
    for share in host,readonly=on,path=/ "kernel,readonly=on,path=$kernel" "tools,readonly=on,path=$UNPACKED/root" "lab,path=$lab"; do
        options+=(-virtfs "local,security_model=none,multidevs=remap,mount_tag=$share")
    done
    for disk in 512 4096; do
        truncate -s 32G "$lab/disk$disk"
        options+=(-drive "id=disk$disk,file=$lab/disk$disk,if=none,format=raw,cache=unsafe,discard=unmap"
            -device "virtio-blk,drive=disk$disk,logical_block_size=$disk,physical_block_size=$disk")
    done
    # Without norandmaps, QEMU translates a program's code again each time it starts.
    # Without maxcpus, QEMU emulates locked instructions with plain loads and stores. The guest's memory barriers then
    # have no effect, so a virtio queue can miss a notification and stall forever.
    ${AROUND:+"$AROUND"} timeout "$3" qemu-system-x86_64 -accel tcg -cpu Nehalem -smp 1,maxcpus=2 -m 2048 \
        -nodefaults -nic none -display none -no-reboot \
        -serial "file:$lab/console" -kernel "$kernel"/boot/vmlinuz-* -initrd "$lab/initrd" \
        -append 'console=ttyS0 quiet panic=-1 norandmaps mitigations=off init_on_alloc=0 cryptomgr.notests nowatchdog no_timer_check tsc=reliable' \
        "${options[@]}" "${@:4}"
}
