# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The part of perf/registry/run for --layers: the files of images with many layers, from a distant registry.
: "${here:?}" "${dir:?}" "${memory:?}" "${build:?}" "${rounds:?}" "${rate:?}" "${delay:?}"
oci=application/vnd.oci.image

# add_blob FILE TYPE: moves the file into the image layout, and prints its descriptor.
add_blob()
{
    local sum
    sum=$(sha256sum <"$1" | cut -c -64)
    printf '{"mediaType": "%s", "digest": "sha256:%s", "size": %s}\n' "$oci.$2" "$sum" "$(stat -c %s "$1")"
    mv "$1" "$memory/layout/blobs/sha256/$sum"
}

# add_layer IMAGE NUMBER KIB: a layer of about this size. Its files compress to half, and one replaces that of the layer below.
add_layer()
{
    local tree=$memory/tree
    mkdir -p "$tree/layer-$2"
    head -c "$3K" /dev/urandom | basenc --base16 | split -b 256K -a 4 - "$tree/layer-$2/"
    echo "$2" >"$tree/top"
    tar -C "$tree" -cf "$memory/layer" "layer-$2" top
    tar -C "$memory/expected/$1" -xf "$memory/layer"
    echo "\"sha256:$(sha256sum <"$memory/layer" | cut -c -64)\"" >>"$memory/diff-ids"
    igzip -1 -c "$memory/layer" >"$memory/blob"
    add_blob "$memory/blob" layer.v1.tar+gzip >>"$memory/layers"
    rm -r "$tree" "$memory/layer"
}

# make_layered_image NAME: pushed as $at/NAME:1. Its files are in $memory/expected/NAME.
make_layered_image()
{
    local i times=1 config
    mkdir -p "$memory/layout/blobs/sha256" "$memory/expected/$1"
    case $1 in
    even) for i in {1..12}; do add_layer "$1" "$i" 12000; done ;;
    tiny) for i in {1..100}; do add_layer "$1" "$i" 15; done ;;
    huge) for i in {1..6}; do add_layer "$1" "$i" $((i < 6 ? 920 : 59000)); done ;;
    repeated) times=4 && for i in 1 2; do add_layer "$1" "$i" 12000; done ;;
    *) fail "there is no image $1; see --help" ;;
    esac
    jq -s "{architecture: \"amd64\", os: \"linux\", rootfs: {type: \"layers\", diff_ids: [range($times) as \$i | .[]]}}" \
        "$memory/diff-ids" >"$memory/blob"
    config=$(add_blob "$memory/blob" config.v1+json)
    jq -s "{schemaVersion: 2, mediaType: \"$oci.manifest.v1+json\", config: $config, layers: [range($times) as \$i | .[]]}" \
        "$memory/layers" >"$memory/blob"
    jq -r '.layers[].digest[7:]' "$memory/blob" >"$dir/$1.order"
    add_blob "$memory/blob" manifest.v1+json | jq '{schemaVersion: 2, manifests: [.]}' >"$memory/layout/index.json"
    echo '{"imageLayoutVersion": "1.0.0"}' >"$memory/layout/oci-layout"
    skopeo copy -q --dest-tls-verify=false "oci:$memory/layout" "docker://${at:?}/$1:1"
    rm -r "$memory"/{layout,layers,diff-ids}
}

# shellcheck disable=SC2016 # they are expanded when it is run
layers_command_of()
{
    local pull='skopeo copy -q --src-tls-verify=false "docker://$image" "oci:$scratch:1" && while read -r layer; do'
    case $1:$2 in
    copy:decant) echo '"$decant" copy --progress none --content files --plain-http "docker://$image" "$to"' ;;
    copy:skopeo) echo "$pull"' tar -C "$to" -xzf "$scratch/blobs/sha256/$layer"; done <"$order" && sync -f "$to"' ;;
    inspect:decant) echo '"$decant" inspect --output json --files --plain-http "docker://$image" >"$to/counts"' ;;
    inspect:skopeo) echo "$pull"' tar -tzf "$scratch/blobs/sha256/$layer"; done <"$order" >"$to/names"' ;;
    esac
}

# measure_layers JOB TOOL IMAGE
measure_layers()
{
    local cost expected=$memory/expected/$3
    mkdir "$dir/to"
    sync -f "$dir"
    cost=$(image=$far/$3:1 scratch=$memory/scratch to=$dir/to order=$dir/$3.order \
        timeout 900 python3 "$here/../fill/measure.py" "$(layers_command_of "$1" "$2")" | tail -n 1) || fail "$2 of $3 has failed"
    case $1:$2 in
    copy:*) diff -r "$expected" "$dir/to" ;;
    inspect:decant) [[ $(jq .files "$dir/to/counts") == "$(find "$expected" -type f | wc -l)" ]] ;;
    esac || fail "$1 of $3 with $2 has a wrong result"
    rm -rf "$dir/to" "$memory/scratch"
    jq -c --arg job "$1" --arg tool "$2" --arg image "$3" '{image: $image, job: $job, tool: $tool} + .' <<<"$cost" | tee -a "$dir/runs" >&2
}

# compare_layers IMAGE...
compare_layers()
{
    local name round job port=$((10000 + RANDOM % 10000))
    serve
    for name; do step "pushed an image ($name)" make_layered_image "$name"; done
    far=$at
    if [[ $rate != 0 ]]; then
        python3 "$here/../far/relay.py" $port "${at#*:}" "$rate" "$delay" &
        # shellcheck disable=SC2034 # stop() ends it
        relay=$! far=127.0.0.1:$port
        timeout 20 bash -c "until curl -sf -o /dev/null http://$far/v2/; do sleep 0.1; done"
    fi
    export decant=$build/bin/decant
    for ((round = 1; round <= rounds; round++)); do
        for name; do
            for job in copy inspect; do
                measure_layers $job decant "$name"
                measure_layers $job skopeo "$name"
            done
        done
    done
    jq -rs 'def median(f): map(f) | sort | .[length / 2 | floor];
        "| image | job | decant s | skopeo and tar s | ratio | decant CPU s | skopeo and tar CPU s | decant peak MiB |",
        "| --- | --- | --- | --- | --- | --- | --- | --- |",
        (group_by([.image, .job])[] | group_by(.tool) as [$ours, $theirs] |
            [.[0].image, .[0].job, ($ours, $theirs | median(.seconds)),
                (($ours | median(.seconds)) / ($theirs | median(.seconds)) * 100 | round / 100),
                ($ours, $theirs | median(.cpu)), ($ours | median(.memory) / 1048576 | round)] |
            "| \(map(tostring) | join(" | ")) |")' "$dir/runs"
}
