# SPDX-License-Identifier: Apache-2.0
"""Reads the roles in deploy/, for the manual's page of permissions and for tests/cluster/unused-permissions."""
import itertools
import pathlib
from typing import Any, Iterator, NamedTuple

import yaml

DEPLOY = pathlib.Path(__file__).resolve().parent.parent
FEATURE = "populator.cdi.kubevirt.io/feature"
ACCOUNTS = ("decant-controller", "decant-gateway")
VERBS = ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection", "bind", "use"]
# Each installation adds roles to the one before it.
INSTALLATIONS = ["Populator only", "Default", "With the catalogue", "With CDI's API", "With vmexport"]
MANIFESTS = {"rbac/*.yaml": 0, "catalogue/roles/roles.yaml": 2, "cdi/**/roles.yaml": 3, "vmexport/roles.yaml": 4}


class Permission(NamedTuple):
    group: str
    resource: str
    verb: str
    names: tuple[str, ...]


class Role(NamedTuple):
    name: str
    namespace: str  # Empty for a ClusterRole.
    file: str
    installation: int  # The index of the first one that has it.
    subject: str  # Empty if the manifests do not bind it.
    aggregated_to: str
    permissions: list[Permission]


def expand_rules(rules: list[dict[str, list[str]]]) -> list[Permission]:
    return [Permission(group, resource, verb, tuple(rule.get("resourceNames", []))) for rule in rules
            for group, resource, verb in itertools.product(rule["apiGroups"], rule["resources"], rule["verbs"])]


def read_file(path: pathlib.Path, installation: int) -> Iterator[Role]:
    objects: list[Any] = list(yaml.load_all(path.read_text(encoding="utf-8"), yaml.CSafeLoader))
    subjects = {o["roleRef"]["name"]: o["subjects"][0]["name"] for o in objects if "roleRef" in o}
    for role in (o for o in objects if "rules" in o):
        name, labels = role["metadata"]["name"], role["metadata"]["labels"]
        yield Role(name, role["metadata"].get("namespace", ""), str(path.relative_to(DEPLOY)),
                   max(installation, int(FEATURE in labels)), subjects.get(name, ""),
                   "".join(key.partition("/aggregate-to-")[2] for key in labels), expand_rules(role["rules"]))


def read_roles() -> list[Role]:
    return [role for pattern, installation in MANIFESTS.items() for path in sorted(DEPLOY.glob(pattern))
            for role in read_file(path, installation)]


def count_cluster_wide(roles: list[Role], installation: int, account: str) -> str:
    granted = {(p.group, p.resource, p.verb) for role in roles for p in role.permissions
               if role.subject == account and not role.namespace and role.installation <= installation}
    return f"{len(granted)} ({sum(verb not in VERBS[:3] for _, _, verb in granted)})"


def describe_holder(role: Role) -> str:
    if role.subject:
        return f"Bound to `{role.subject}` " + ("in that namespace" if role.namespace else "cluster-wide")
    if role.aggregated_to:
        return f"Part of the built-in `{role.aggregated_to}` role"
    return "Not bound until an administrator binds it"


def format_role(role: Role) -> str:
    rows: dict[tuple[str, str, tuple[str, ...]], set[str]] = {}
    for p in role.permissions:
        rows.setdefault((p.group, p.resource, p.names), set()).add(p.verb)
    lines = [f"\n### `{role.name}`" + (f" in `{role.namespace}`" if role.namespace else ""),
             f"\n{describe_holder(role)}. Defined in [{role.file}](../../{role.file}).\n",
             "| API group | Resource | Verbs | Only these names |", "| --- | --- | --- | --- |"]
    for (group, resource, names), verbs in sorted(rows.items()):
        cells = [f"`{group}`" if group else "core", f"`{resource}`", ", ".join(sorted(verbs, key=VERBS.index)),
                 ", ".join(f"`{name}`" for name in names)]
        lines.append(f"| {' | '.join(cells)} |")
    return "\n".join(lines) + "\n"


def format_page() -> str:
    roles = read_roles()
    totals = "".join(f"| {title} | {' | '.join(count_cluster_wide(roles, i, account) for account in ACCOUNTS)} |\n"
                     for i, title in enumerate(INSTALLATIONS))
    sections = "".join(f"\n## {title}\n" + "".join(format_role(role) for role in roles if role.installation == i)
                       for i, title in enumerate(INSTALLATIONS))
    return f"""
# RBAC reference

This page lists the roles of each [variant](installation-options.md#variants). The manifests give the
reason for each rule, and [admission policies](threat-model.md#a-compromised-controller) restrict the
controller further. Node agents and worker pods have no permissions. The reference CSI driver has
[its own role](../../csi/rbac.yaml).

The following table shows how many cluster-wide permissions each installation grants, counting each
verb on each resource as one permission. The numbers in parentheses exclude the read-only verbs
`get`, `list` and `watch`. Each installation includes all roles from the preceding rows.

| Installation | Controller | Gateway |
| --- | --- | --- |
{totals}{sections}"""
