# SPDX-License-Identifier: Apache-2.0
decant_library(cache CONVERSION
    SOURCES controller.c observe.c plan.c status.c versions.c
    LINK decant_base decant_web decant_plan decant_kube decant_runtime decant_shared)
