# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# An ordinary user, who has the built-in edit role in the case's namespace and nothing else.

# create_editor_account: set EDITOR_KUBECONFIG, whose current namespace is $NS, and EDITOR_ACCOUNT.
create_editor_account()
{
    EDITOR_KUBECONFIG=$CLUSTER_DIR/$NS.editor/kubeconfig EDITOR_ACCOUNT=$NS:team-member
    [[ ! -e $EDITOR_KUBECONFIG ]] || return 0
    mkdir -p "${EDITOR_KUBECONFIG%/*}"
    kubectl create serviceaccount team-member -n "$NS" >/dev/null
    kubectl config view --raw --minify --flatten -o json |
        jq --arg token "$(kubectl create token team-member -n "$NS" --duration=4h)" --arg ns "$NS" '
            .users[0].user = {token: $token} | .contexts[0].context.namespace = $ns' >"$EDITOR_KUBECONFIG"
    kubectl create rolebinding team-member -n "$NS" --clusterrole=edit --serviceaccount="$EDITOR_ACCOUNT" >/dev/null
}

# create_editor: also waits until that user may use Decant, which has to be installed.
create_editor()
{
    create_editor_account
    await_permission "system:serviceaccount:$EDITOR_ACCOUNT" create "imports.$GROUP"
}

as_editor() { KUBECONFIG=$EDITOR_KUBECONFIG "$@"; }

# use_editor: from here on, `decant` and `kubectl decant` run as that user. Other kubectl commands do not.
use_editor()
{
    local name
    create_editor
    for name in decant kubectl-decant; do
        printf '#!/bin/bash\nKUBECONFIG=%q exec %q "$@"\n' "$EDITOR_KUBECONFIG" "$REPO/build/bin/$name" |
            install /dev/stdin "${EDITOR_KUBECONFIG%/*}/$name"
    done
    PATH=${EDITOR_KUBECONFIG%/*}:$PATH
}

decant_as_admin() { "$REPO/build/bin/decant" "$@"; }

# prepare_namespace: allow backups and restores in $NS, as the chart's value `teams` does.
prepare_namespace()
{
    local role
    for role in decant-exports decant-restores; do
        kubectl create rolebinding "$role" -n "$NS" --clusterrole="$role" --serviceaccount=decant-system:decant-controller >/dev/null
    done
    await_permission system:serviceaccount:decant-system:decant-controller patch statefulsets.apps
}
