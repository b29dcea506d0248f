# SPDX-License-Identifier: Apache-2.0
decant_room(profiles CONVERSION
    SOURCES apply.c config.c control.c controller.c drivers.c observe.c plan.c profile.c
    LINK decant_base decant_net decant_kube decant_runtime)
