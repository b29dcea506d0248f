# SPDX-License-Identifier: Apache-2.0
decant_library(datasources CONVERSION
    SOURCES controller.c follow.c
    LINK decant_base decant_net decant_kube decant_runtime decant_schedules)
