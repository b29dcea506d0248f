# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Helpers that store backups as an agent does, with the program `object`, on the server `at` and in the bucket
# `in`.
: "${object:?}" "${at:?}" "${in:?}"

# begin URL-PATH OWNER VOLUME...: writes the owner marker of a prefix.
begin()
{
    local volume objects=("manifests.yaml${KEY:+.age}")
    for volume in "${@:3}"; do objects+=("$volume".{decant-chain,{zst,changes}{,.age},decant-etags}); done
    "$object" reserve "s3+http://$at/$in/$1/.decant-owner" "$2" "${objects[@]}" >out 2>err || wrong "no mark in $1"
}
# store URL-PATH OWNER BASE VOLUME...: backs up ./VOLUME. BASE is - for a full backup. Optional variables: FIRST
# is a line to put before the manifests, KEY a key file, and MORE a further object for the manifests. With
# VERSIONED, they record the version of the index.
store()
{
    local volume type ending=zst since=() decryption=''
    [[ $3 == - ]] || ending=decant-chain since=(--changes-since "$3")
    [[ -z ${KEY:-} ]] || ending=decant-chain decryption='decryption: {secretRef: backup-key}' since+=(--key "$KEY")
    [[ -z ${LOCK_UNTIL:-} ]] || since+=(--lock-for 1d)
    begin "$1" "$2" "${@:4}"
    : >documents
    for volume in "${@:4}"; do
        exits 0 push --output json "${since[@]}" "$volume" "s3://$in/$1/$volume.decant-chain"
        [[ -d $volume ]] && type=archive || type=kubevirt
        cat >>documents <<END
---
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata: {name: $volume}
spec:
  s3: {url: "https://lost.example/b/$1/$volume.$ending${VERSIONED:+?versionId=$(jq -r .version out)}", secretRef: login}
  checksum: $(jq -r .digest out)
  contentType: $type
  exact: {compression: zstd}
  $decryption
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: $volume
  annotations: {protection.decant.dev/original: '{"storageClassName": "of-$volume"}'}
spec:
  dataSourceRef: {apiGroup: populator.cdi.kubevirt.io, kind: Import, name: $volume}
  resources: {requests: {storage: 1Gi}}
END
    done
    [[ -z ${MORE:-} ]] || printf -- '---\n%s\n' "$MORE" >>documents
    { printf '%s# Checksum of what follows: sha256:%.64s\n' "${FIRST:+$FIRST$'\n'}" "$(sha256sum <documents)" && cat documents; } >manifests
    env ${KEY:+"BACKUP_KEY=$(<"$KEY")"} "$object" put "s3+http://$at/$in/$1/manifests.yaml${KEY:+.age}" "$(<manifests)"$'\n' >out 2>err ||
        wrong "no manifests in $1"
}
flip() { python3 -c 'import sys; f = open(sys.argv[1], "r+b"); f.seek(int(sys.argv[2])); b = f.read(1); f.seek(-1, 1); f.write(bytes([b[0] ^ 1]))' "$@"; }
change() { head -c 100 /dev/urandom | dd of=disk bs=512K seek="$1" conv=notrunc status=none; }
