// SPDX-License-Identifier: Apache-2.0
/* sim/bundle_fixture.c - installs and removes bundles. */
#include "sim/bundle_fixture.h"

void delete_pods(const char *ns)
{
    sim_each (pod, DC_KUBE_POD, ns)
        sim_delete(pod);
    sim_await(sim_count(DC_KUBE_POD, ns) == 0);
}

const json_t *name_bundle(const char *driver, const char *bundle)
{
    if (!sim_get(DC_KUBE_CSIDRIVER, NULL, driver))
        sim_create("{kind: CSIDriver, metadata: {name: %s}, spec: {}}", driver);
    const json_t *named =
        sim_patch(sim_get(DC_KUBE_CSIDRIVER, NULL, driver),
                  "{metadata: {annotations: {" DC_ANNOTATION_BUNDLE ": %s}}}", bundle);

    sim_run_for(10 * SIM_SECOND);
    return named;
}

void install_bundle(const char *driver, const char *ns)
{
    sim_create_bundle(ns);
    name_bundle(driver, sim_text("%s/plugin", ns));
}
