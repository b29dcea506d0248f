# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Where Decant is in a cluster: each installation is a namespace with a controller, or with its account.

# controllers: "NAMESPACE VOLUMES-NAMESPACE", by what pods run and not by what they are called.
controllers()
{
    kubectl get deployments,statefulsets -A -o json | jq -r '
        def value($words; $option; $default):
            ($words | index($option)) as $at |
            if $at then $words[$at + 1]
            else first($words[] | select(startswith($option + "=")) | ltrimstr($option + "=")) // $default end;
        .items[] | .metadata.namespace as $ns |
        first(.spec.template.spec.containers[] |
            select(.command[0]? // .image | test("(^|/)decant-controller([:@].*)?$"))) |
        ((.command // []) + (.args // [])) as $words |
        "\($ns) \(value($words; "--volumes-namespace"; "decant-volumes"))"'
}

# accounts: the same of controllers that are not there, or run outside: by the account that the manifests make,
# and by where it may make hidden claims.
accounts()
{
    kubectl get serviceaccounts,rolebindings.rbac.authorization.k8s.io -A \
        -l app.kubernetes.io/part-of=decant --field-selector metadata.name=decant-controller -o json | jq -r '
        (.items | map(select(.kind == "RoleBinding"))) as $bindings |
        .items[] | select(.kind == "ServiceAccount") | .metadata.namespace as $ns |
        first($bindings[] | select(.metadata.namespace != $ns and any(.subjects[]?; .namespace == $ns)) |
            .metadata.namespace) // "decant-volumes" | "\($ns) \(.)"'
}

# installations: "NAMESPACE VOLUMES-NAMESPACE", one line each.
installations() { { controllers && accounts; } | awk '!seen[$1]++'; }

# choose_installation: that in $SYSTEM, or nothing is done. Sets VOLUMES, and OTHERS to the namespaces of all
# others. Where no controller is left in the cluster, what remains of an earlier one is taken away.
choose_installation()
{
    local all here volumes
    all=$(installations) || fail "the objects of the cluster cannot be listed; nothing was changed"
    here=$(awk -v ns="$SYSTEM" '$1 == ns' <<<"$all")
    OTHERS=$(awk -v ns="$SYSTEM" '$1 != ns {print $1}' <<<"$all" | paste -sd' ')
    [[ -n $here || -z $OTHERS ]] ||
        fail "there is no Decant in namespace $SYSTEM; nothing was changed. It is installed in: $OTHERS. To remove it there, use --namespace ${OTHERS%% *}"
    if [[ -z $here && -n $NAMED ]] && ! kubectl get namespace "$SYSTEM" >/dev/null 2>&1; then
        fail "Decant is not installed in this cluster; nothing was changed"
    fi
    volumes=${here#* }
    [[ -z $VOLUMES || -z $here || $VOLUMES == "$volumes" ]] ||
        fail "Decant in namespace $SYSTEM has its temporary PVCs in $volumes, not in $VOLUMES; nothing was changed. Omit --volumes-namespace"
    VOLUMES=${VOLUMES:-${volumes:-decant-volumes}}
    # Two that share it: what is hidden there may be the other's.
    # shellcheck disable=SC2034 # the scripts beside it read it
    SHARED=$(awk -v ns="$SYSTEM" -v volumes="$VOLUMES" '$1 != ns && $2 == volumes {print $1; exit}' <<<"$all")
}
