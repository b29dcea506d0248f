# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Creates the images for benchmarks.

# noise MIB: the same pseudo-random bytes each time.
noise()
{
    head -c "$(($1 << 20))" /dev/zero |
        openssl enc -aes-128-ctr -nosalt -K 00112233445566778899aabbccddeeff -iv 00000000000000000000000000000000
}

# Files of /usr, then noise that nothing compresses: 53 % of the file system together.
make_ext4_disk() # FILE MIB
{
    local data=$(($2 * 53 / 100)) tree=$1.tree
    mkdir "$tree"
    noise $((data / 4)) >"$tree/noise"
    find /usr -xdev -type f -size -16M -printf '%s %p\n' | sort -k 2 |
        awk -v left=$(((data - data / 4) << 20)) \
            '{ left -= $1 } left < 0 { exit } { sub(/^[0-9]+ /, ""); print }' |
        tar -C / -cf - --files-from=- 2>/dev/null | tar -C "$tree" -xf -
    local short=$((data - $(du -sm "$tree" | cut -f 1)))
    ((short < data / 20)) || noise "$short" >"$tree/more" # a small /usr
    truncate -s "$2M" "$1"
    mkfs.ext4 -q -E lazy_itable_init=0 -d "$tree" "$1"
    rm -rf "$tree"
}

add_blob() # FILE TYPE: prints its descriptor
{
    local digest
    digest=sha256:$(openssl sha256 -r "$1" | cut -c 1-64)
    ln "$1" "www/v2/disk/blobs/$digest"
    echo "{mediaType: \"application/vnd.oci.image.$2\", digest: \"$digest\", size: $(stat -c %s "$1")}"
}

# publish_container_disk LAYER: lets a web server of www/ act as a registry with the image disk:1.
publish_container_disk()
{
    mkdir -p www/v2/disk/{blobs,manifests}
    echo '{"os": "linux"}' >config
    jq -n "{schemaVersion: 2, config: $(add_blob config config.v1+json),
        layers: [$(add_blob "$1" layer.v1.tar+gzip)]}" >www/v2/disk/manifests/1
}
