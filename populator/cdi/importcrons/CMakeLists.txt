# SPDX-License-Identifier: Apache-2.0
decant_library(importcrons CONVERSION
    SOURCES controller.c images.c objects.c observe.c ownership.c plan.c retention.c
    LINK decant_base decant_web decant_net decant_registry decant_kube decant_runtime decant_datasources decant_profiles decant_spec)
