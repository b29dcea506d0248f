# SPDX-License-Identifier: Apache-2.0
decant_room(exports CONVERSION
    SOURCES apply.c control.c controller.c definitions.c destination.c folder.c follow_schedule.c login.c manifests.c
        objects.c observe.c observe_worker.c orphan_exports.c plan.c retry.c schedule_plan.c serve.c snapshot_copy.c
        status.c stored_snapshots.c stored_volumes.c volumes.c worker.c
    LINK decant_base decant_net decant_kube decant_rpc decant_runtime decant_old_agents decant_chain)
target_include_directories(decant_exports BEFORE PUBLIC ${PROJECT_SOURCE_DIR}/populator/old)
