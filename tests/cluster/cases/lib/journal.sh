# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Creates file systems in the state that a node crash leaves.

# add_journal_only_file IMAGE: adds the file "synced", with the text "durable", to an ext4 image, but only to its journal.
add_journal_only_file() { eventually try_add_journal_only_file "$1"; }

# Copies the image while it is mounted. Fails if the kernel has already written the directory in place.
try_add_journal_only_file()
{
    local work status=1
    work=$(mktemp -d)
    mkdir "$work/mnt"
    cp "$1" "$work/running"
    if mount -o loop "$work/running" "$work/mnt"; then
        echo durable >"$work/mnt/synced"
        sync "$work/mnt/synced" "$work/mnt"
        cp "$work/running" "$work/crashed"
        umount "$work/mnt"
        [[ $(debugfs -c -R ls "$work/crashed") != *synced* ]] && cp "$work/crashed" "$1" && status=0
    fi
    rm -rf "$work"
    return $status
}

# exports_synced PVC: an export of the PVC contains the file "synced".
exports_synced()
{
    local said tar=$CLUSTER_DIR/log/$1.tar
    rm -f "$tar"
    said=$("$REPO/build/bin/decant" download "$1" --format tar --to "$tar" -n "$NS" 2>&1) || die "$said"
    [[ $(tar -xOf "$tar" --wildcards '*synced') == durable ]]
}
