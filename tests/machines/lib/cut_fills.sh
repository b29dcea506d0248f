# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The imports for the power-cut test. The guest runs each once, and the host runs it again after each cut.

# Each name is CONTENT-STORAGE[-SHARE], with devices first. dd and tar are controls: they do not flush, so they must
# lose data.
# shellcheck disable=SC2034 # for the case
readonly CUT_FILLS=(dd-device raw-device qcow2-device upload-device tar-ext4 zstd-ext4 raw-xfs files-ext4 layers-xfs
    upload-ext4 podarchive-ext4 podfiles-xfs archive-ext4-nfs raw-ext4-smb files-ext4-smb podarchive-ext4-smb
    archive-ext4-fuse files-ext4-fuse layers-ext4-fuse podarchive-ext4-fuse)

# disk_in TARGET: prints the device itself, or the path of disk.img in a directory.
disk_in() { if [[ -b $1 ]]; then echo "$1"; else echo "$1/disk.img"; fi; }

# fill_for_cut CONTENT TARGET: keeps the state for resuming in the directory `journals`.
fill_for_cut()
{
    local disk slowly=(${RATE:+--limit-rate "$RATE"})
    disk=$(disk_in "$2")
    [[ $1 != upload && $1 != pod* ]] || STATE=$PWD/journals/state start_worker '' --volume "$(realpath "$2")"
    case $1 in
        dd) cp "$INPUTS/disk.raw" padded && truncate -s 16M padded && dd if=padded of="$disk" bs=1M oflag=direct status=none ;;
        tar) tar -xf "$INPUTS/tree.tar" -C "$2" ;;
        raw | qcow2) copy "${slowly[@]}" --journal journals/copy "$WEB/disk.$1" "$disk" ;;
        zstd) copy "${slowly[@]}" --journal journals/copy "$WEB/disk.raw.zst" "$disk" ;;
        archive) copy --content archive "$WEB/tree.tar" "$2" ;;
        files) copy "${slowly[@]}" "$FOLDER" "$2" ;;
        layers) copy --content files --plain-http "$IMAGE" "$2" ;;
        upload) ask team/cut "$(if [[ -b $2 ]]; then echo block; else echo disk; fi)" "$INPUTS/disk.raw" ;;
        podarchive) RATE=0 ask team/cut archive "$WEB/tree.tar" ;;
        podfiles) ask team/cut files "$AGENT_FOLDER" ;;
    esac
}
