# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Creates the sources that the cases import. They are created on the host, which is faster, as static files for
# nginx. They include a bucket prefix and a registry image.

make_tree()
{
    local i
    mkdir -p bucket/tree/{a,b/deep}
    for i in 1 2 3 4 5; do
        head -c $((i ** 7 * 20)) /dev/urandom >bucket/tree/a/$i
        head -c $((i * 3000)) /dev/urandom >bucket/tree/b/deep/$i
    done
    head -c 1500K /dev/urandom >bucket/tree/top
    ln -s bucket/tree tree
    tar -C tree --owner=1234 --group=5678 -cf tree.tar .
    {
        echo '<ListBucketResult><Name>bucket</Name><IsTruncated>false</IsTruncated>'
        # shellcheck disable=SC2046,SC2183 # name, size, and the two numbers of nginx's ETag
        printf '<Contents><Key>%s</Key><Size>%d</Size><ETag>"%x-%x"</ETag></Contents>\n' \
            $(find bucket -type f -printf '%P %s %Ts %s\n' | LC_ALL=C sort)
        echo '</ListBucketResult>'
    } >listing.xml
}

# add_blob TYPE: stores standard input as a blob, and prints its descriptor.
add_blob()
{
    local digest
    digest=sha256:$(tee blob | sha256sum | cut -c 1-64)
    printf '{"mediaType": "application/vnd.oci.image.%s", "digest": "%s", "size": %d}' "$1" "$digest" "$(stat -c %s blob)"
    mv blob "v2/tree/blobs/$digest"
}

# Two layers that together equal the tree. The upper one replaces one file and deletes another.
make_image()
{
    mkdir -p v2/tree/{blobs,manifests} lower upper
    cp -r tree/a lower
    echo old | tee lower/top >lower/gone
    cp -r tree/b tree/top upper
    touch upper/.wh.gone
    printf '{"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "config": %s, "layers": [%s, %s]}' \
        "$(echo '{"os": "linux", "architecture": "amd64"}' | add_blob config.v1+json)" \
        "$(tar -C lower -cz . | add_blob layer.v1.tar+gzip)" "$(tar -C upper -cz . | add_blob layer.v1.tar+gzip)" >v2/tree/manifests/latest
    rm -r lower upper
}

# make_inputs DIRECTORY
make_inputs()
(
    mkdir -p "$1"
    cd "$1" || exit
    # The holes and the end of the image are not aligned to the devices' chunks.
    for _ in 1 2 3; do
        head -c 1100K /dev/urandom
        head -c 904K /dev/zero
    done >disk.raw
    qemu-img convert -f raw -O qcow2 -o cluster_size=4k disk.raw disk.qcow2
    zstd -q disk.raw
    # Decoding this uses a whole 64 MiB window at once. The random tail keeps the window allocated.
    { head -c 4K /dev/urandom && head -c 66M /dev/zero && head -c 1M /dev/urandom; } >window.raw
    xz -T1 --lzma2=preset=0,dict=64MiB <window.raw >window.xz
    zstd -q --long=26 -1 <window.raw >window.zst
    tail -c 1M window.raw >window.end
    rm window.raw
    head -c 16M /dev/zero | tr '\0' x >garbage
    touch -d yesterday disk.* # A modification time in the current second cannot identify a version.
    make_tree
    make_image
    "$REPO/deploy/certs" tls >/dev/null
    chmod -R a+rX .
)
