# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Run commands as the manual prints them. A PAGE is a path below deploy/docs.
# shellcheck source-path=SCRIPTDIR source=editor.sh
source "$REPO/tests/cluster/cases/lib/editor.sh"

# printed_blocks PAGE LANGUAGE HEADINGS: prints the fenced blocks in this language from the sections whose
# heading matches.
printed_blocks()
{
    awk -v fence="\`\`\`$2" -v wanted="^## ($3)" '
        /^```/ { is_code = !is_code; is_printed = is_chosen && $0 == fence; next }
        !is_code && /^## / { is_chosen = $0 ~ wanted }
        is_printed { print; found = 1 }
        END { exit !found }' "$REPO/deploy/docs/$1" || die "$1 has no $2 below a heading $3" >&2
}

# printed_command PAGE PREFIX: prints the first indented line that starts with PREFIX.
printed_command() { grep -m 1 "^    $2" "$REPO/deploy/docs/$1" || die "$1 has no command $2" >&2; }

# Replaces kubectl in tutorials. Only the steps that prepare a namespace or install something run as the administrator.
run_tutorial_kubectl()
{
    case $* in
        'create namespace '*)
            KUBECONFIG=$ADMIN_KUBECONFIG command kubectl "$@"
            run_tutorial_kubectl create -n "$3" rolebinding team-member --clusterrole=edit --serviceaccount="$EDITOR_ACCOUNT"
            until command kubectl auth can-i -q create pvc -n "$3"; do sleep 0.2; done
            ;;
        'delete namespace '* | 'create '*'rolebinding '* | 'apply -k '* | 'apply '*-rbac.yaml) KUBECONFIG=$ADMIN_KUBECONFIG command kubectl "$@" ;;
        *) command kubectl "$@" ;;
    esac
}

# follow PAGE HEADINGS: runs the shell blocks of these sections until a command fails. They get the environment
# of `deploy/demo --keep`, with $NS as the current namespace, and run in $FOLLOW_IN or the top of the
# repository. Tutorials get only the edit role, except for the one that installs Decant.
follow()
{
    local commands binding="" status=0 config=$CLUSTER_DIR/$NS.kubeconfig
    commands=$(printed_blocks "$1" sh "$2") || return
    # Unlike the demo's gateway, that of a test cluster without pods has a self-signed certificate.
    [[ ! -e $CLUSTER_DIR/gateway/tls.crt ]] ||
        commands=${commands//decant download /decant download --ca-file \"\$DEMO/gateway/tls.crt\" }
    if [[ ! -e $config ]]; then
        cp "$KUBECONFIG" "$config"
        KUBECONFIG=$config command kubectl config set-context --current --namespace "$NS" >/dev/null
    fi
    if [[ $1 == tutorials/* && $1 != tutorials/kind.md ]]; then
        create_editor
        binding=$NS-port-forward
        kubectl create rolebinding "$binding" -n decant-system --role=decant-port-forward --serviceaccount="$EDITOR_ACCOUNT" >/dev/null
        commands="ADMIN_KUBECONFIG=${config@Q} EDITOR_ACCOUNT=$EDITOR_ACCOUNT
            $(declare -f run_tutorial_kubectl)
            kubectl() { run_tutorial_kubectl \"\$@\"; }
            $commands"
        config=$EDITOR_KUBECONFIG
    fi
    env -C "${FOLLOW_IN:-$REPO}" KUBECONFIG="$config" DEMO="$CLUSTER_DIR" PATH="$REPO/build/bin:$PATH" \
        timeout 900 bash -euxo pipefail -c "$commands" || status=$?
    [[ ! $binding ]] || kubectl delete rolebinding "$binding" -n decant-system >/dev/null
    return "$status"
}

# validate_manifests FILE...: the API server accepts every manifest in these Markdown files, and there is at least one.
validate_manifests()
{
    local manifests
    manifests=$("$REPO/tests/cluster/cases/lib/manual_manifests.py" "$@") || return
    kubectl create --dry-run=server --validate=strict -n "$NS" -f - <<<"$manifests" >/dev/null
}
