# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Checks that every image must pass, however it was built. Sourced after check.sh.
# shellcheck source-path=SCRIPTDIR source=review.sh
source "$REPO/tests/package/lib/review.sh"
need buildah buildah
need skopeo skopeo
need umoci umoci
((EUID == 0)) || skip "images are unpacked and run in chroots: run it as root"

readonly LIMIT_MIB=60 SBOM=/usr/share/doc/decant/sbom.cdx.json
declare -A USERS=([decant-controller]=65532:65532 [decant-node]=0:0 [decant-csi]=0:0
    [decant-gateway]=65532:65532 [decant-velero]=65532:65532 [kubectl-decant]=65532:65532)

small_enough() { (($(stat -c %s "$1") <= LIMIT_MIB << 20)); }

# label FILE NAME: prints one of the image's labels.
label() { skopeo inspect "oci-archive:$1" | jq -er --arg name "org.opencontainers.image.$2" '.Labels[$name] | select(. != "")'; }

is_user() { [[ $(skopeo inspect --config "oci-archive:$1" | jq -r .config.User) == "$2" ]]; }

unpack()
{
    skopeo copy --quiet "oci-archive:$1" "oci:$2.layout:image" &&
        umoci unpack --image "$2.layout:image" "$2"
}

no_shell() { ! find "$1/rootfs" -type f -o -type l | grep -E '/(ba|da|z|k)?sh$|/busybox$'; }

no_setuid() { [[ -z $(find "$1/rootfs" -perm /6000 -print) ]]; }

# The image contains every library that the programs need, and the dynamic linker finds it.
runs()
{
    local rootfs=$1/rootfs program=$2
    [[ $(chroot "$rootfs" "/usr/sbin/$program" --version) == *"${program#kubectl-}"* ]] &&
        [[ $(chroot --userspec="${USERS[$program]}" "$rootfs" "/usr/sbin/$program" --help) == *@(usage:|decant copy)* ]]
}

# Runs a command in the image as a runtime would, with the host's /proc and /dev in a private mount namespace.
inside() # ROOTFS COMMAND...
{
    # shellcheck disable=SC2016 # for the inner shell
    unshare --mount bash -ec 'mount --rbind /proc "$0/proc"; mount --rbind /dev "$0/dev"; exec chroot "$0" "$@"' "$@"
}

makes_file_systems()
{
    local rootfs=$1/rootfs
    truncate -s 512M "$rootfs/tmp/disk"
    inside "$rootfs" /usr/sbin/mkfs.ext4 -q -F /tmp/disk &&
        inside "$rootfs" /usr/sbin/e2fsck -f -p /tmp/disk &&
        truncate -s 600M "$rootfs/tmp/disk" &&
        inside "$rootfs" /usr/sbin/resize2fs /tmp/disk &&
        inside "$rootfs" /usr/sbin/mkfs.xfs -q -f /tmp/disk
}

# Data from a pipe is buffered in /var/tmp. A dry run needs a kubeconfig, but no server.
buffers_pipe()
{
    local rootfs=$1/rootfs
    echo '{current-context: c, contexts: [{name: c, context: {cluster: c, user: c}}], users: [{name: c, user: {}}],
        clusters: [{name: c, cluster: {server: "http://127.0.0.1:9"}}]}' | install -m 644 /dev/stdin "$rootfs/tmp/kubeconfig"
    # shellcheck disable=SC2016 # for the inner shell
    [[ $(echo 'SELECT 1;' | env -u TMPDIR unshare --mount bash -ec 'mount --rbind /proc "$0/proc"; exec chroot --userspec=65532:65532 "$0" "$@"' \
        "$rootfs" /usr/sbin/kubectl-decant upload - --to dump --file-name dump.sql --dry-run --kubeconfig /tmp/kubeconfig) == *'kind: Upload'* ]]
}

# test_image IMAGE: check $WORK/out/IMAGE.tar, and leave it unpacked in $WORK/IMAGE/rootfs.
test_image()
{
    local image=$1 archive=$WORK/out/$1.tar bundle=$WORK/$1
    expect "$image: at most $LIMIT_MIB MiB" small_enough "$archive"
    expect "$image: skopeo reads its title" test "$(label "$archive" title)" = "$image"
    expect "$image: version, licence, revision, vendor are said" eval \
        "label '$archive' version && label '$archive' licenses && label '$archive' revision && label '$archive' vendor"
    expect "$image: runs as ${USERS[$image]}" is_user "$archive" "${USERS[$image]}"
    expect "$image: umoci unpacks it" unpack "$archive" "$bundle"
    expect "$image: no shell" no_shell "$bundle"
    expect "$image: nothing is setuid" no_setuid "$bundle"
    expect "$image: is hardened" "$REPO/deploy/package/check-hardening" "$archive"
    expect "$image: runs in it" runs "$bundle" "$image"
    expect "$image: authorities are there" test -s "$bundle/rootfs/etc/ssl/certs/ca-certificates.crt"
    expect "$image: the bill of materials is complete" \
        jq -e '[.components[].name] | contains(["libc6", "ca-certificates"])' "$bundle/rootfs$SBOM"
    expect "$image: has all licences" has_licences "$bundle/rootfs/usr/share"
    expect "$image: scanners find its packages" can_be_scanned "$bundle/rootfs"
    [[ $image != decant-csi ]] || expect "$image: makes file systems" makes_file_systems "$bundle"
    [[ $image != kubectl-decant ]] || expect "$image: accepts data from a pipe" buffers_pipe "$bundle"
}
