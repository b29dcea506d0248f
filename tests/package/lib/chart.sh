# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Functions that render the chart and inspect its objects. Source this after check.sh.
need python3 python3
python3 -c 'import yaml' 2>/dev/null || skip "python's yaml is missing: apt-get install python3-yaml"

PROGRAMS=$("$REPO/tests/cluster/build")
export PATH=$PROGRAMS:$PATH HELM_CACHE_HOME=$WORK/cache HELM_CONFIG_HOME=$WORK/config HELM_DATA_HOME=$WORK/data
readonly CHART=$REPO/deploy/helm/decant

# template OPTION...: renders the chart's objects, in the order in which Helm installs them.
template()
{
    helm template decant "${CHART_UNDER_TEST:-$CHART}" --namespace "${NAMESPACE:-decant-system}" --include-crds "$@" \
        >"$WORK/helm.yaml" 2>"$WORK/err" || { cat "$WORK/err" && return 1; }
}

refuses() # WORDS OPTION...
{
    ! template "${@:2}" && grep -qE "$1" "$WORK/err"
}

# has PYTHON OPTION...: evaluates an expression in which `o` maps KIND/NAME to the chart's objects.
has()
{
    template "${@:2}" && python3 - "$WORK/helm.yaml" "$1" <<'PY'
import sys, yaml
o = {f'{d["kind"]}/{d["metadata"]["name"]}': d for d in yaml.load_all(open(sys.argv[1]), yaml.CSafeLoader) if d}
pod = lambda key: o[key].get("spec", o[key])["template"]["spec"]
args = lambda key: pod(key)["containers"][0]["args"]
image = lambda key: pod(key)["containers"][0]["image"]
env = lambda key: {e["name"]: e.get("value") for e in pod(key)["containers"][0].get("env", [])}
if not eval(f"({sys.argv[2]})"):
    sys.exit(f"not so: {sys.argv[2]}")
PY
}
