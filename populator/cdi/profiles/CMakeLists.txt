# SPDX-License-Identifier: Apache-2.0
decant_library(profiles CONVERSION
    SOURCES config.c controller.c profile.c
    LINK decant_base decant_net decant_kube decant_runtime)
