# SPDX-License-Identifier: Apache-2.0
decant_library(frontend CONVERSION
    SOURCES api_client.c auth.c features.c server.c tls_profile.c
    LINK decant_gateway decant_kube decant_runtime)
decant_feature(PROTECTION decant_frontend SOURCES manifests.c)
decant_feature(CDI decant_frontend SOURCES admit_claim.c api_server.c front_proxy.c LINK decant_profiles decant_spec)
decant_feature_table(features.c)

decant_program(decant-gateway frontend SOURCES main.c)
set_target_properties(decant-gateway PROPERTIES
    BUILD_RPATH "$ORIGIN/../lib/decant" INSTALL_RPATH "$ORIGIN/../lib/decant")
