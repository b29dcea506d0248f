# SPDX-License-Identifier: Apache-2.0
decant_room(importcrons CONVERSION
    SOURCES apply.c control.c controller.c objects.c observe.c own_images.c plan.c
    LINK decant_base decant_web decant_net decant_registry decant_kube decant_runtime decant_datasources decant_spec)
