# SPDX-License-Identifier: Apache-2.0
decant_library(claims CONVERSION
    SOURCES controller.c reconcile.c
        apply/agent_actions.c apply/apply.c apply/create_actions.c apply/fill_status.c
        apply/live_objects.c apply/rebind.c
        apply/rebind_check.c apply/record_content.c apply/temporary_pvc.c apply/worker_sharing.c apply/zeroing.c
        handovers/handover_queries.c handovers/handovers.c handovers/released_volumes.c
        handovers/replaced_volumes.c handovers/reused_volumes.c handovers/used_spares.c
        sources/imports.c sources/pinned_version.c sources/probe.c sources/probe_pods.c sources/secret_changes.c
        sources/shared_listings.c sources/uploads.c
        status/failure_tracking.c status/metrics.c status/outages.c status/population.c status/restored_claims.c
        status/catalogue.c status/clone_version.c status/wrong_api_group.c
        upkeep/agent_health_checks.c upkeep/autoscaler_guards.c upkeep/bundle_report.c upkeep/bundle_secrets.c upkeep/device_proxies.c
        upkeep/device_snapshots.c upkeep/front_class_binding.c upkeep/front_classes.c upkeep/proxy_pvcs.c
        upkeep/read_locks.c upkeep/reader_pods.c upkeep/uninstall.c upkeep/view_sources.c
    LINK decant_base decant_web decant_net decant_registry decant_plan decant_kube decant_runtime decant_rpc
        decant_shared decant_observe)
