# SPDX-License-Identifier: Apache-2.0
decant_library(spec CONVERSION SOURCES spec.c storage.c LINK decant_base decant_kube decant_runtime decant_profiles)
