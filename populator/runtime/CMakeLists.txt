# SPDX-License-Identifier: Apache-2.0
decant_library(runtime CONVERSION
    SOURCES condition.c crd_owner.c features.c gitops_markers.c ignored_settings.c names.c planned_condition.c
        progress_state.c progress_tracker.c sidecars.c source_version.c
        certs/ca.c certs/cert_rotation.c certs/cert_secrets.c certs/certs.c
        containers/due_queue.c containers/key_list.c containers/map.c
        frame/apply_outcome.c frame/cache_settings.c frame/cached_pod.c frame/caches.c frame/health.c
        frame/list_slots.c frame/listed_pods.c frame/outcome.c frame/restored_objects.c frame/shared_list.c
        frame/state_metrics.c frame/view.c frame/work_queue.c
        process/controllers.c process/http.c process/leader.c process/loop_call.c process/metric_totals.c
        process/metrics.c process/program.c process/review_cache.c process/runtime.c process/scraper_access.c
        process/hooks.c process/other_installation.c process/settings.c
        schedule/schedule.c
        storage/bundle.c storage/claim_data.c storage/claim_selector.c storage/class_lookup.c
        storage/cache_annotations.c storage/data_sources.c storage/destroy.c storage/grants.c
        storage/driver_errors.c storage/driver_variants.c storage/drivers.c storage/fast_paths.c
        storage/kept_inventory.c storage/kept_volume.c storage/new_claim.c storage/pending_clones.c
        storage/private_storage.c storage/restored_claim.c storage/snapshot_trust.c storage/storage_class.c
        storage/traits.c storage/view_protection.c storage/views.c storage/volume_node.c storage/volume_snapshots.c
    LINK decant_base decant_web decant_net decant_kube decant_rpc PkgConfig::OPENSSL)
