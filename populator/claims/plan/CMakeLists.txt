# SPDX-License-Identifier: Apache-2.0
decant_library(plan CONVERSION
    SOURCES fencing.c history.c plan.c plan_access_mode.c plan_action.c plan_attachment.c
        plan_cache.c plan_cleanup.c plan_clone.c plan_clone_fallback.c plan_copy.c
        plan_enlarge.c plan_etcd_recovery.c plan_fill.c plan_nodes.c plan_provision.c plan_quota.c
        plan_reader.c plan_rebind.c plan_replace.c plan_upload_wait.c plan_validate.c route.c shared_worker.c
        supply_deferred.c supply_provisioned.c supply_proxy.c supply_spare.c supply_static.c
        volume_disposal.c writer_agent.c writer_driver.c writer_worker.c
    LINK decant_base)
