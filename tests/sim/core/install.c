// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/install.c - sets up the initial cluster of each run: the manifests of deploy/, and
 * the CRDs of other projects.
 */
#include <string.h>

#include "sim/core/core.h"

static const json_t *crds[SIM_KINDS]; /* As in the manifests, without the server's defaults. */

static void install_object(const json_t *object)
{
    int kind = sim_find_kind(object);

    if (kind == DC_KUBE_ADMISSIONPOLICY || kind == DC_KUBE_ADMISSIONBINDING) {
        sim_add_policy(object);
        return;
    }
    if (kind < 0)
        return;
    if (kind == DC_KUBE_CRD && sim_kind_of_crd(object) >= 0)
        crds[sim_kind_of_crd(object)] = object;
    sim_create_json(object);
}

static void install_file(const char *path)
{
    json_t *object;
    size_t i;
    const json_t *objects = sim_documents_in(path);

    json_array_foreach (objects, i, object)
        install_object(object);
}

/* Installs the files that a Kustomization lists, but not the other directories. */
static void install_folder(const char *folder)
{
    const json_t *list = sim_documents_in(sim_text("%s/Kustomization", folder));
    json_t *name;
    size_t i;

    json_array_foreach (dc_json_at(json_array_get(list, 0), "resources"), i, name)
        if (strstr(json_string_value(name), ".yaml"))
            install_file(sim_text("%s/%s", folder, json_string_value(name)));
}

/* Installs a CRD that accepts anything except a change of spec.source. */
static void install_foreign_kind(int kind)
{
    const struct sim_kind *info = sim_kind_info(kind);
    const char *open = "x-kubernetes-preserve-unknown-fields: true";
    bool class = strstr(info->name, "Class") != NULL;

    install_object(sim_yaml("{kind: CustomResourceDefinition, metadata: {name: %s.%s}, spec: "
                            "{group: %s, names: {plural: %s}, "
                            "versions: [{subresources: {%s}, schema: {openAPIV3Schema: {%s, "
                            "properties: {spec: {%s, "
                            "properties: {source: {%s, x-kubernetes-validations: [{rule: self "
                            "== oldSelf}]}}}}}}}]}}",
                            info->plural, info->group, info->group, info->plural,
                            class ? "" : "status: {}", open, open, open));
}

void sim_install(void)
{
    static const int foreign[] = {DC_KUBE_SNAPSHOT,           DC_KUBE_SNAPSHOTCONTENT,
                                  DC_KUBE_SNAPSHOTCLASS,      DC_KUBE_GROUPSNAPSHOT,
                                  DC_KUBE_GROUPSNAPSHOTCLASS, SIM_GROUPSNAPSHOTCONTENT,
                                  DC_KUBE_VIRTUALMACHINE,     DC_KUBE_MACHINEINSTANCE};

    sim_create("{kind: Namespace, metadata: {name: default}}");
    sim_create("{kind: Namespace, metadata: {name: kube-system}}");
    install_folder("deploy/rbac");
    install_folder("deploy/crds");
    install_folder("deploy/catalogue/crds");
    install_folder("deploy/catalogue/roles");
    install_folder("deploy/cdi/crds");
    install_folder("deploy/cdi");
    install_folder("deploy/vmexport");
    install_file("deploy/optional/referencegrant-crd.yaml");
    for (size_t i = 0; i < sizeof foreign / sizeof *foreign; i++)
        install_foreign_kind(foreign[i]);
}

void sim_install_kind(int kind, bool installed)
{
    sim_require(crds[kind], "%s is no custom resource", sim_kind_info(kind)->name);
    if (installed == (sim_crd(kind) != NULL))
        return;
    if (installed) {
        sim_create_json(crds[kind]);
        return;
    }
    sim_each (object, kind, NULL)
        sim_commit(kind, object, NULL);
    sim_commit(DC_KUBE_CRD, sim_crd(kind), NULL);
}
