# SPDX-License-Identifier: Apache-2.0
decant_room(agents CONVERSION
    SOURCES backup_source.c bundles.c cache_claim.c calls.c class_traits.c copy_source.c credentials.c
        device_clone.c errors.c import_kinds.c logins.c new_volume.c nodes.c pods.c scratch_class.c quota.c source.c
        token_services.c volume_message.c worker.c worker_image.c worker_launch.c worker_nodes.c
        worker_settings.c worker_state.c zones.c job_calls.c
    LINK decant_recovery decant_age decant_base decant_net decant_registry decant_bucket decant_plan decant_kube decant_runtime decant_rpc)
