# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Run commands as the manual prints them. A PAGE is a path below deploy/docs.

# printed_blocks PAGE LANGUAGE HEADINGS: the fenced blocks in this language, of the sections whose heading matches.
printed_blocks()
{
    awk -v fence="\`\`\`$2" -v wanted="^## ($3)" '
        /^```/ { is_code = !is_code; is_printed = is_chosen && $0 == fence; next }
        !is_code && /^## / { is_chosen = $0 ~ wanted }
        is_printed { print; found = 1 }
        END { exit !found }' "$REPO/deploy/docs/$1" || die "$1 has no $2 below a heading $3" >&2
}

# printed_command PAGE BEGINNING: the first indented line that begins so.
printed_command() { grep -m 1 "^    $2" "$REPO/deploy/docs/$1" || die "$1 has no command $2" >&2; }

# follow PAGE HEADINGS: the shell blocks of these sections, until one command fails. They get what `deploy/demo --keep`
# gives a reader, with $NS as the current namespace, and run in $FOLLOW_IN or the top folder.
follow()
{
    local commands config=$CLUSTER_DIR/$NS.kubeconfig
    commands=$(printed_blocks "$1" sh "$2") || return
    # Unlike the demo's gateway, that of a test cluster without pods has a self-signed certificate.
    [[ ! -e $CLUSTER_DIR/gateway/tls.crt ]] ||
        commands=${commands//decant download /decant download --ca-file \"\$DEMO/gateway/tls.crt\" }
    if [[ ! -e $config ]]; then
        cp "$KUBECONFIG" "$config"
        KUBECONFIG=$config command kubectl config set-context --current --namespace "$NS" >/dev/null
    fi
    env -C "${FOLLOW_IN:-$REPO}" KUBECONFIG="$config" DEMO="$CLUSTER_DIR" PATH="$REPO/build/bin:$PATH" \
        timeout 900 bash -euxo pipefail -c "$commands"
}

# validate_manifests FILE...: the API server accepts every manifest in these Markdown files, and there is at least one.
validate_manifests()
{
    local manifests
    manifests=$("$REPO/tests/cluster/cases/lib/manual_manifests.py" "$@") || return
    kubectl create --dry-run=server --validate=strict -n "$NS" -f - <<<"$manifests" >/dev/null
}
