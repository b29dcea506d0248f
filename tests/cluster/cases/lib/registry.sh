# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# A local container registry that the nodes can pull from.

# start_registry DIR: sets REGISTRY, to which deploy/image/build can push, and configures the nodes to use plain
# HTTP for it.
start_registry()
{
    local dir=$1 node certs
    REGISTRY=$IMAGES_ADDRESS:$(free_port)
    mkdir -p "$dir"
    jq -n --arg dir "$dir/data" --arg address "$REGISTRY" '{version: "0.1", log: {level: "warn"},
        storage: {filesystem: {rootdirectory: $dir}}, http: {addr: $address}}' >"$dir/config.yml"
    docker-registry serve "$dir/config.yml" >"$dir/log" 2>&1 &
    REGISTRY_PID=$!
    eventually 100 curl -sf -o /dev/null "http://$REGISTRY/v2/"
    while read -r node; do
        certs=$CLUSTER_DIR/$node/certs.d/$REGISTRY
        mkdir -p "$certs"
        printf 'server = "http://%s"\n[host."http://%s"]\ncapabilities = ["pull", "resolve"]\n' "$REGISTRY" "$REGISTRY" >"$certs/hosts.toml"
    done <"$CLUSTER_DIR/nodes"
}

# give_nodes_credentials HOST: gives the nodes' containerd credentials for this registry. See docs/hosts.md in
# containerd.
give_nodes_credentials()
{
    local node certs
    while read -r node; do
        certs=$CLUSTER_DIR/$node/certs.d/$1
        mkdir -p "$certs"
        cat >"$certs/hosts.toml" <<EOF
server = "https://$1"
[host."https://$1"]
capabilities = ["pull", "resolve"]
ca = "$IMAGES_CA"
[host."https://$1".header]
authorization = "Basic $(printf decant:let-me-in | base64)"
EOF
    done <"$CLUSTER_DIR/nodes"
}

# push_disk DIR DISK [NAME]: pushes an image with this disk as REGISTRY_IMAGE, and keeps it as NAME in
# `DIR/layout`.
push_disk()
{
    local image=$1/layout:${3:-1}
    umoci new --image "$image" >/dev/null
    umoci insert --image "$image" "$2" /disk/disk.img >/dev/null
    umoci config --image "$image" --config.env INSTANCETYPE_KUBEVIRT_IO_DEFAULT_PREFERENCE=debian \
        --config.env INSTANCETYPE_KUBEVIRT_IO_DEFAULT_INSTANCETYPE=u1.small
    push_image "$@"
}

# push_image DIR - NAME: pushes the image NAME from DIR/layout as REGISTRY_IMAGE.
push_image()
{
    SSL_CERT_FILE=$IMAGES_CA skopeo copy -q --dest-creds decant:let-me-in "oci:$1/layout:${3:-1}" "docker://$REGISTRY_IMAGE"
}

# start_disk_registry DIR DISK: serves a container image with this disk as REGISTRY_IMAGE, which is
# `HOST:PORT/disk:1`. The user is "decant", the password "let-me-in", and the certificate $IMAGES_CA.
start_disk_registry()
{
    local host
    host=${IMAGES_ADDRESS:-localhost}:$(free_port)
    mkdir -p "$1"
    perl -e 'print "decant:", crypt("let-me-in", q($2y$05$abcdefghijklmnopqrstuu)), "\n"' >"$1/users"
    jq -n --arg dir "$1" --arg address "$host" --arg cert "$IMAGES_CA" --arg key "$IMAGES_DIR/tls.key" '
        {version: "0.1", log: {level: "warn"}, storage: {filesystem: {rootdirectory: "\($dir)/data"}},
         http: {addr: $address, tls: {certificate: $cert, key: $key}},
         auth: {htpasswd: {realm: "disks", path: "\($dir)/users"}}}' >"$1/config.yml"
    docker-registry serve "$1/config.yml" >"$1/log" 2>&1 &
    REGISTRY_PID=$!
    eventually 100 curl -sf -o /dev/null --cacert "$IMAGES_CA" -u decant:let-me-in "https://$host/v2/"
    umoci init --layout "$1/layout" >/dev/null
    REGISTRY_IMAGE=$host/disk:1
    push_disk "$1" "$2"
}

stop_registry()
{
    [[ -z ${REGISTRY_PID:-} ]] || kill "$REGISTRY_PID" 2>/dev/null || true
}
