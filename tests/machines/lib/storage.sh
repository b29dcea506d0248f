# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Creates devices, file systems and file servers in a guest. Each case runs in its own directory under /volumes. The
# device-mapper tables are the same that LVM, cryptsetup and multipathd would load.
# shellcheck source-path=SCRIPTDIR source=fills.sh
source "${BASH_SOURCE[0]%/*}/fills.sh"
export DM_DISABLE_UDEV=1

# map NAME MIB TABLE: /dev/mapper/NAME
map() { dmsetup create "$1" --table "0 $(($2 * 2048)) $3"; }

# allocate_device NAME MIB [DISK]: maps a part of the disk that no case has used yet.
allocate_device()
{
    local at=0
    if [[ -e /run/carved ]]; then at=$(</run/carved); else modprobe dm-mod; fi
    echo $((at + $2 * 2048)) >/run/carved
    map "$1" "$2" "linear ${3:-/dev/vda} $at"
}

write_old_data() { dd if=$INPUTS/garbage of="$1" bs=4M oflag=direct status=none; }

# make_thin NAME MIB POOL-MIB [FEATURE]: creates a thin volume in a pool that contains old data and does not zero
# it.
make_thin()
{
    allocate_device "$1-meta" 4
    allocate_device "$1-data" "$3"
    (($3 < 16)) || write_old_data "/dev/mapper/$1-data"
    map "$1-pool" "$3" "thin-pool /dev/mapper/$1-meta /dev/mapper/$1-data 256 0 $(($# - 2)) skip_block_zeroing ${4:-}"
    dmsetup message "$1-pool" 0 'create_thin 0'
    map "$1" "$2" "thin /dev/mapper/$1-pool 0"
}

# make_file_system ext4|xfs DEVICE DIRECTORY
make_file_system()
{
    mkdir -p "$3"
    case $1 in
        ext4) mkfs.ext4 -qF -b 4096 -m 0 -E lazy_itable_init=0 "$2" ;;
        xfs) mkfs.xfs -qf "$2" ;;
    esac
    mount -t "$1" "$2" "$3"
}

start_nfs()
{
    [[ ! -e /proc/fs/nfsd/threads ]] || return 0
    mkdir -p /var/lib/nfs/{v4recovery,sm,sm.bak} /run/rpcbind
    touch /var/lib/nfs/{etab,rmtab}
    getent passwd _rpc >/dev/null || echo _rpc:x:901:65534::/run/rpcbind:/bin/false >>/etc/passwd
    mount -t nfsd nfsd /proc/fs/nfsd
    rpcbind
    rpc.statd --no-notify
    exportfs -i -o ro,fsid=0,no_subtree_check 127.0.0.1:/volumes
    rpc.mountd
    rpc.nfsd --grace-time 10 --lease-time 90 2
}

# mount_nfs SERVED DIRECTORY VERSION root_squash|no_root_squash|all_squash
mount_nfs()
{
    local path=$PWD/$1
    start_nfs
    mkdir -p "$2"
    exportfs -i -o "rw,no_subtree_check,fsid=$(</proc/sys/kernel/random/uuid),$4" "127.0.0.1:$path"
    [[ $3 == 3 ]] || path=${path#/volumes}
    mount -t nfs -o "vers=$3" "127.0.0.1:$path" "$2"
}

start_samba()
{
    [[ ! -e /run/smb.conf ]] || return 0
    mkdir -p /run/samba /var/lib/samba/private /var/{log,cache}/samba
    cat >/run/smb.conf <<EOF
[global]
map to guest = bad user
guest account = root
load printers = no
disable netbios = yes
[volumes]
path = /volumes
guest ok = yes
read only = no
EOF
    smbd -s /run/smb.conf
    eventually listens 445
}

# mount_smb SERVED DIRECTORY [OPTIONS]
mount_smb()
{
    start_samba
    mkdir -p "$2"
    mount -t cifs -o "guest,nosharesock${3:+,$3}" "//127.0.0.1$PWD/$1" "$2"
}

# mount_fuse SERVED DIRECTORY
mount_fuse()
{
    modprobe fuse
    mkdir -p "$2"
    bindfs "$1" "$2"
}

# is_allocated FILE
is_allocated() { (($(stat -c '%b * 512 >= %s' "$1"))) || die "$1 has holes"; }
