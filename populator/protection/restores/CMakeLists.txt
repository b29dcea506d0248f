# SPDX-License-Identifier: Apache-2.0
decant_room(restores CONVERSION
    SOURCES begin.c controller.c labels.c lock.c machine.c machine_storage.c objects.c observe.c plan.c
        old_volumes.c pods.c read.c requests.c revisions.c status.c undo.c
    LINK decant_base decant_web decant_net decant_kube decant_runtime decant_snapshots)
