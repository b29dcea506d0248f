# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# A cluster with one node that runs pods, for perf/move/run and perf/features/cluster. Sourced after tests/lib/prepare.sh.
# shellcheck source-path=SCRIPTDIR source=../../tests/cluster/cases/lib/node.sh
source "$REPO/tests/cluster/cases/lib/node.sh"
for library in s3 exports editor; do
    # shellcheck source=/dev/null
    source "$REPO/tests/cluster/cases/lib/$library.sh"
done

CLUSTER_DIR=$(mktemp -d /tmp/dc-perf-XXXX) work=$(mktemp -d)
export CLUSTER_DIR IMAGES_ADDRESS

stop_cluster()
{
    stop_images
    stop_jobs
    cluster down >&2
    rm -rf "$work"
}
trap stop_cluster EXIT

# start_cluster: also installs Decant, starts a web server and an S3 server, and prepares $NS for backups to the bucket "images".
start_cluster()
{
    cluster up --nodes 1
    cluster load
    use_cluster "$CLUSTER_DIR"
    IMAGES_ADDRESS=$(sed -nE 's,.*server: https://([^:]*):.*,\1,p' "$KUBECONFIG")
    mkdir -p "$work/buckets/images"
    start_images "$work/web"
    serve_buckets "$work"
    node_begin
    prepare_namespace
    create_bucket_credentials
}

decant() { "$REPO/build/bin/decant" "$@" -n "$NS"; }
