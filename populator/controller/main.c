// SPDX-License-Identifier: Apache-2.0
/* controller/main.c - main() of decant-controller, with the table of its controllers. */
#include "base/program/startup.h"
#include "base/system/required_memory.h"
#include "cache/controller.h"
#include "claims/controller.h"
#include "controller/unserved_objects.h"
#include "runtime/features.h"
#include "runtime/process/program.h"

#if DC_WITH_CDI
#include "datasources/datasources.h"
#include "datavolumes/controller.h"
#include "importcrons/controller.h"
#include "profiles/profiles.h"
#include "uploadtargets/uploadtargets.h"
#endif

#if DC_WITH_PROTECTION
#include "exports/controller.h"
#include "restores/kept_volume_reports.h"
#include "restores/restores.h"
#include "snapshots/controller.h"
#include "vmexports/controller.h"
#endif

int main(int argc, char **argv)
{
    struct dc_claims_settings claims = DC_CLAIMS_DEFAULTS;
    struct dc_cache_limits cache = DC_CACHE_DEFAULTS;
    const struct dc_controller_entry controllers[] = {
        {&dc_claims_controller, &claims},
#if DC_WITH_CDI
        {&dc_datavolumes_controller, NULL},
        {&dc_kept_claims_controller, NULL},
        {&dc_datasources_controller, NULL},
        {&dc_profiles_controller, NULL},
        {&dc_uploadtargets_controller, NULL},
        {&dc_volumesources_controller, NULL},
        {&dc_importcrons_controller, NULL},
#endif
#if DC_WITH_PROTECTION
        {&dc_snapshots_controller, NULL},
        {&dc_exports_controller, &claims.agents},
        {&dc_restores_controller, NULL},
        {&dc_vmexports_controller, NULL},
        {&dc_kept_volumes_controller, NULL},
        {&dc_uninstall_controller, NULL},
#else
        /* A build without CDI's API has no protection either. */
        {&dc_unserved_controller, &(struct dc_unserved_settings){dc_is_feature_built}},
#endif
        {&dc_cache_controller, &cache},
        {0},
    };

    (void)dc_disable_core_dumps();
    dc_require_memory(1);
    claims.shared_caches = &cache.shared;
    return dc_run_controllers("populates PVCs from Imports, Clones and Uploads", controllers,
                              argc, argv);
}
