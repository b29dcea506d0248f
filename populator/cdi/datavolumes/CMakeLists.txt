# SPDX-License-Identifier: Apache-2.0
decant_library(datavolumes CONVERSION
    SOURCES cache_owner.c controller.c decisions.c failure.c objects.c observe.c plan.c
        pvc_protection.c static_volume.c
    LINK decant_base decant_net decant_plan decant_kube decant_runtime decant_datasources
        decant_profiles decant_spec)
