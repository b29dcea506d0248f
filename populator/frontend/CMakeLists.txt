# SPDX-License-Identifier: Apache-2.0
decant_library(frontend CONVERSION
    SOURCES admit_claim.c api_client.c api_server.c auth.c front_proxy.c manifests.c server.c
        tls_profile.c
    LINK decant_gateway decant_kube decant_profiles decant_runtime decant_spec)

decant_program(decant-gateway frontend SOURCES main.c)
set_target_properties(decant-gateway PROPERTIES
    BUILD_RPATH "$ORIGIN/../lib/decant" INSTALL_RPATH "$ORIGIN/../lib/decant")
