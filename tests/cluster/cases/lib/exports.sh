# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# VolumeExports, and requests for their files.
# shellcheck disable=SC2154 # the case sets $token and $work

export_of() # NAME PVC [EXTRA-YAML-LINE...]: extra lines go below spec, indented by two spaces
{
    local name=$1 claim=$2
    shift 2
    {
        cat <<YAML
apiVersion: protection.decant.dev/v1alpha1
kind: VolumeExport
metadata: {name: $name, namespace: $NS}
spec:
  source: {kind: ${KIND:-PersistentVolumeClaim}, name: $claim}
YAML
        (($# == 0)) || printf '%s\n' "$@"
    } | apply
}
export_is() # NAME PHASE [REASON]
{
    [[ $(field "volumeexport/$1" .status.phase) == "$2" &&
        $(field "volumeexport/$1" '.status.conditions[0].reason') == "${3:-}"* ]]
}
url_of() # NAME FORMAT
{
    field "volumeexport/$1" ".status.links.external.volumes[0].formats[?(@.format==\"$2\")].url"
}
token_of()
{
    kubectl get secret -n "$NS" "$(field "volumeexport/$1" .status.tokenSecretRef)" -o jsonpath='{.data.token}' |
        base64 -d
}
get() # URL CURL-ARGUMENT...: with the token
{
    curl -sS --max-time 120 --cacert "$CLUSTER_DIR/gateway/tls.crt" -H "x-kubevirt-export-token: $token" "$@"
}
answers() # CODE URL CURL-ARGUMENT...
{
    local code
    code=$(get -o "$work/answer" -w '%{http_code}' "${@:2}") || true
    [[ $code == "$1" ]] || { echo "expected $1, got $code: $(head -c 300 "$work/answer")" && false; }
}
digest_known() { [[ $(field "volumeexport/$1" '.status.links.external.volumes[0].formats[0].digest') == sha256:* ]]; }

# create_bucket_credentials: creates the credentials for the S3 server of s3.sh in $NS.
create_bucket_credentials()
{
    kubectl create secret generic bucket-login -n "$NS" --from-literal=accessKeyId=decant --from-literal=secretKey=let-me-in >/dev/null
    kubectl create configmap bucket-ca -n "$NS" --from-file=ca.crt="$IMAGES_CA" >/dev/null
}

# backups COMMAND KEY ARGUMENT...: runs decant backups with the credentials for $BUCKET, by default "images".
backups()
{
    "$REPO/build/bin/decant" backups "$1" "https://$S3_ADDRESS/${BUCKET:-images}/$2" --user decant:let-me-in --ca-file "$IMAGES_CA" "${@:3}"
}

# to_bucket KEY: prints a destination in the bucket "images", as a line for export_of.
to_bucket() { echo "  destination: {s3: {url: 'https://$S3_ADDRESS/images/$1', secretRef: bucket-login, certConfigMap: bucket-ca}}"; }

allow_exports()
{
    kubectl create rolebinding decant-exports -n "$NS" --clusterrole=decant-exports \
        --serviceaccount=decant-system:decant-controller >/dev/null
}
give_key() { kubectl create secret generic backup-key -n "$NS" --from-file=key="$1" >/dev/null; } # FILE

# --- The schedule db, and its VolumeExport of that name ---

back_up() { timeout 300 "$REPO/build/bin/decant" backup db -n "$NS" -w -o json | jq -r .name; } # prints its name
change_export() { kubectl patch volumeexport db -n "$NS" --type=merge -p "{\"spec\": $1}" >/dev/null; }
confirm_deletion() # EXPORT: waits until it announces a deletion, and confirms it
{
    eventually 300 field_is "volumeexport/$1" .status.pendingDeletion.confirmation '?*'
    kubectl annotate volumeexport "$1" -n "$NS" --overwrite \
        "protection.decant.dev/confirm-deletion=$(field "volumeexport/$1" .status.pendingDeletion.confirmation)" >/dev/null
}
condition_is() { field_is volumeexport/db ".status.conditions[?(@.type==\"$1\")].reason" "$2"; } # TYPE REASON
backup_has() { field_is volumeexport/db ".status.snapshots[?(@.name==\"$1\")].$2" "$3"; } # NAME FIELD PATTERN
