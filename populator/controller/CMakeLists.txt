# SPDX-License-Identifier: Apache-2.0
decant_library(controller CONVERSION
    SOURCES unserved_objects.c
    LINK decant_claims decant_cache decant_runtime)

decant_program(decant-controller controller SOURCES main.c)
decant_feature(CDI decant-controller
    LINK decant_datavolumes decant_datasources decant_profiles decant_importcrons decant_uploadtargets)
decant_feature(PROTECTION decant-controller LINK decant_snapshots decant_restores decant_exports decant_vmexports)
decant_feature_table(main.c)
