# SPDX-License-Identifier: Apache-2.0
decant_test(unit files SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_base)
target_link_options(test_files PRIVATE -Wl,--wrap=openat)
foreach(module backoff buf checksum_list claim_size clock digest err json log safe_name num opts pasted stage visible)
    decant_test(unit ${module} LINK decant_base)
endforeach()
decant_test(unit x509 SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c LINK decant_base PkgConfig::OPENSSL)

if(NOT DECANT_SANITIZE)
    decant_test(unit secure_free LINK decant_base wipe_on_free)
    set_tests_properties(unit/secure_free PROPERTIES LABELS "unit;plain")
endif()
decant_test(unit signed_token SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c LINK decant_base PkgConfig::OPENSSL)
