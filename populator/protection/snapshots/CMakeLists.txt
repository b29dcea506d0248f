# SPDX-License-Identifier: Apache-2.0
decant_room(snapshots CONVERSION
    SOURCES apply.c apply_freeze.c apply_group.c begin.c control.c controller.c find_hooks.c follow_schedule.c hook_target.c
        objects.c observe.c observe_schedule.c plan.c read_source.c retention.c run_hooks.c schedule_plan.c workload.c
    LINK decant_base decant_web decant_net decant_kube decant_runtime)
