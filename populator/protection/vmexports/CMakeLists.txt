# SPDX-License-Identifier: Apache-2.0
decant_library(vmexports CONVERSION
    SOURCES controller.c
    LINK decant_base decant_net decant_kube decant_runtime)
