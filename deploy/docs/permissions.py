# SPDX-License-Identifier: Apache-2.0
"""Reads the roles in deploy/, for the manual's page of permissions and for tests/cluster/unused-permissions."""
import itertools
import pathlib
from typing import Any, Iterator, NamedTuple

import yaml

DEPLOY = pathlib.Path(__file__).resolve().parent.parent
FEATURE = "populator.cdi.kubevirt.io/feature"
ACCOUNTS = ("decant-controller", "decant-gateway")
READ_VERBS = ("get", "list", "watch")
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
    return f"{len(granted)} ({sum(verb not in READ_VERBS for _, _, verb in granted)})"


def describe_holder(role: Role) -> str:
    if role.subject:
        return f"`{role.subject}`"
    return f"The `{role.aggregated_to}` role" if role.aggregated_to else "Nobody"


def get_title(role: Role) -> str:
    return f"{role.name} in {role.namespace}" if role.namespace else role.name


def format_role(role: Role, purpose: str) -> str:
    link = f"[`{role.name}`](../../{role.file})" + (f" in `{role.namespace}`" if role.namespace else "")
    return f"| {link} | {describe_holder(role)} | {purpose} |\n"


def format_page(lines: list[str]) -> str:
    """lines are those of roles.txt."""
    roles = read_roles()
    purposes = dict(line.split(" | ") for line in lines)
    if differing := set(purposes) ^ {get_title(role) for role in roles}:
        raise SystemExit(f"deploy/docs/roles.txt:1: differs from the manifests; add or remove {', '.join(sorted(differing))}")
    totals = "".join(f"| {title} | {' | '.join(count_cluster_wide(roles, i, account) for account in ACCOUNTS)} |\n"
                     for i, title in enumerate(INSTALLATIONS))
    sections = "".join(f"\n## {title}\n\n| Role | Granted to | Purpose |\n| --- | --- | --- |\n"
                       + "".join(format_role(role, purposes[get_title(role)]) for role in roles if role.installation == i)
                       for i, title in enumerate(INSTALLATIONS))
    return f"""
# RBAC reference

This page lists the roles of each [variant](installation-options.md#variants). Each name links to the
manifest with the role's rules and their reasons. A role applies cluster-wide unless a namespace is given,
and a role that is granted to nobody has no effect until an administrator binds it.
[Admission policies](../concepts/security.md#a-compromised-controller) restrict the controller further. Node agents
and worker pods have no permissions. The reference CSI driver has [its own role](../../csi/rbac.yaml).

The following table shows how many cluster-wide permissions each installation grants, counting each
verb on each resource as one permission. The numbers in parentheses exclude the read-only verbs
`get`, `list` and `watch`. Each installation includes all roles from the preceding rows.

| Installation | Controller | Gateway |
| --- | --- | --- |
{totals}{sections}"""
