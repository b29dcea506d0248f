# SPDX-License-Identifier: Apache-2.0
decant_room(restores CONVERSION
    SOURCES begin.c controller.c labels.c lock.c machine.c machine_storage.c objects.c observe.c
        observe_volume.c old_volumes.c plan.c pods.c read.c requests.c revisions.c status.c undo.c
        volume_steps.c
    LINK decant_base decant_web decant_net decant_kube decant_runtime decant_snapshots)
