# SPDX-License-Identifier: Apache-2.0
decant_room(exports CONVERSION
    SOURCES agent.c application.c application_objects.c backups.c bucket.c cleanup.c
        controller.c delays.c drill.c drill_record.c drill_result.c drill_volume.c layout.c lock.c
        lock_renewal.c manifests.c outcome.c plan.c push.c push_plan.c released_agent.c
        schedule.c serve.c snapshot_copy.c status.c stored_manifests.c sync.c view.c
        volume.c worker.c
    LINK decant_base decant_net decant_kube decant_rpc decant_runtime decant_agents decant_chain decant_snapshots)
