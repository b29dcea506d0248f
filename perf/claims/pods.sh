# shellcheck shell=bash
# Decant as deploy/ installs it, on a node that runs pods: for run and many, which say what $DIR and $repo are.

await_rollout()
{
    local what
    for what in daemonset/decant-csi daemonset/decant-node deployment/decant-controller; do
        kubectl -n decant-system rollout status "$what" --timeout=120s >/dev/null
    done
}

# shellcheck disable=SC2154 # $repo: theirs
# From kubectl apply -k to ready, on a node where nothing of ours is but the images.
install_decant()
{
    local begun
    cluster load --bin "$repo/build/bin" >/dev/null
    begun=$(date +%s%3N)
    kubectl apply -k "$repo/deploy/overlays/demo" >/dev/null
    await_rollout
    echo "kubectl apply -k deploy/overlays/demo to ready: $(($(date +%s%3N) - begun)) ms"
    IMAGES_ADDRESS=$(sed -nE 's,.*server: https://([^:]*):.*,\1,p' "$DIR/kubeconfig")
    export IMAGES_ADDRESS
}

# The same pods except the gateway, but sooner: no image is built, because they mount the programs and this machine's libraries.
install_decant_without_images()
{
    local libraries
    libraries=$(ldd "$repo"/build/bin/decant-{controller,csi,node} | sed -nE 's,.* => (/.*)/[^/]* \(.*,\1,p' |
        xargs realpath | sort -u | sed '\,^/usr/,d')
    kubectl create -k "$repo/deploy/overlays/demo" --dry-run=client -o json |
        jq --arg bin "$repo/build/bin" --arg sidecars "$(<"$DIR/programs")" --arg libraries "$libraries" '
            select(.kind != "Deployment" or .metadata.name != "decant-gateway") |
            ($libraries | split("\n")) as $libraries |
            (["/usr", $bin, $sidecars] + $libraries | to_entries | map({name: "host-\(.key)", path: .value})) as $mounts |
            (select(.kind | IN("Deployment", "DaemonSet")).spec.template.spec) |= (
                .volumes += ($mounts | map({name, hostPath: {path}})) |
                .containers[] |= (
                    .image = "registry.decant.dev/test-tools:1" |
                    .command = [if .command then "\($bin)/\(.command[0])" else "\($sidecars)/\(.name)" end] |
                    .env += [{name: "LD_LIBRARY_PATH", value: ($libraries | join(":"))}] |
                    .volumeMounts += ($mounts | map({name, mountPath: .path, readOnly: true}))))' |
        kubectl create -f - >/dev/null
    await_rollout
}

# The reference driver as one that nobody has listed: pods fill its volumes.
unlist_driver()
{
    kubectl patch deployment decant-controller -n decant-system --type=json -p '[
        {"op": "test", "path": "/spec/template/spec/containers/0/args/2", "value": "--direct-driver=csi.decant.dev"},
        {"op": "remove", "path": "/spec/template/spec/containers/0/args/2"}]' >/dev/null
    kubectl -n decant-system rollout status deployment/decant-controller --timeout=60s >/dev/null
}
