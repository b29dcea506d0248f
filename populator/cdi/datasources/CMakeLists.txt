# SPDX-License-Identifier: Apache-2.0
decant_room(datasources CONVERSION
    SOURCES apply.c control.c controller.c objects.c observe.c plan.c
    LINK decant_base decant_net decant_kube decant_runtime)
