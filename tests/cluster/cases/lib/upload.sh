# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Helpers for Uploads, their tokens, and uploading with curl.

upload() # NAME [EXTRA-YAML-LINE...], below spec
{
    printf -- '---\napiVersion: %s/v1alpha1\nkind: Upload\nmetadata: {name: %s, namespace: %s}\n' \
        "$GROUP" "$1" "$NS" >"$CLUSTER_DIR/upload.yaml"
    shift
    if (($# > 0)); then
        printf 'spec:\n' >>"$CLUSTER_DIR/upload.yaml"
        printf '%s\n' "$@" >>"$CLUSTER_DIR/upload.yaml"
    fi
    apply <"$CLUSTER_DIR/upload.yaml"
}

# upload_claim NAME UPLOAD SIZE [MODE]
upload_claim() { claim_yaml "$@" | sed 's/kind: Import/kind: Upload/' | apply; }

upload_ready() { [[ $(field "upload/$1" '.status.conditions[?(@.type=="Ready")].status') == True ]]; }

url_of() { field "upload/$1" .status.url; }

token_of()
{
    kubectl get secret -n "$NS" "$(field "upload/$1" .status.tokenSecret)" \
        -o jsonpath='{.data.token}' | base64 -d
}

# send UPLOAD CURL-ARGUMENT...: prints the body, then the status in a line of its own.
send()
{
    local name=$1
    shift
    curl -sS --max-time 120 --cacert "$CLUSTER_DIR/gateway/tls.crt" \
        -H "Authorization: Bearer $(token_of "$name")" -w '\n%{http_code}\n' "$@" \
        "$(url_of "$name")"
}

# send_slowly UPLOAD FILE GATE: sends 3 MiB a second and holds back the last piece, until the file GATE exists.
send_slowly()
{
    send "$1" -T - -H "Content-Length: $(stat -c %s "$2")" -H 'Transfer-Encoding:' < <(trickle "$2" "$3")
}

trickle() # FILE GATE
{
    local mib last=$((($(stat -c %s "$1") - 1) >> 20))
    for ((mib = 0; mib <= last; mib++)); do
        ((mib < last)) || eventually 100 test -e "$2"
        dd if="$1" bs=1M skip=$mib count=1 status=none || return 0 # the reader has exited
        [[ -e $2 ]] || sleep 0.33
    done
}

# send_is CODE TEXT UPLOAD CURL-ARGUMENT...
send_is()
{
    local code=$1 text=$2 said
    shift 2
    said=$(send "$@") || true
    [[ $(tail -n 1 <<<"$said") == "$code" && $said == *"$text"* ]] ||
        die "expected $code with '$text', got: $said"
}

# Prints the offset at which the upload resumes, from a HEAD request.
offset_of()
{
    send "$1" -I | tr -d '\r' | sed -n 's/^[Uu]pload-[Oo]ffset: //p'
}

offset_at_least() { (($(offset_of "$1") >= $2)); }
