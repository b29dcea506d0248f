# SPDX-License-Identifier: Apache-2.0
# These tests run the real programs, with curl as the client.
foreach(part gateway gateway_api gateway_export gateway_extents gateway_node)
    decant_test(pipeline ${part} LINK decant_rpc PkgConfig::OPENSSL
        SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c gateway_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c ${PROJECT_SOURCE_DIR}/tests/lib/server_fixture.c
            ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c)
    target_compile_definitions(test_${part} PRIVATE DECANT_NODE="$<TARGET_FILE:decant-node>"
        DECANT_GATEWAY="$<TARGET_FILE:decant-gateway>")
    add_dependencies(test_${part} decant-node decant-gateway)
    # gRPC is not instrumented, so its copies of sent data would cause a false report for every eight bytes.
    set_tests_properties(pipeline/${part} PROPERTIES
        ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
endforeach()

target_sources(test_gateway_export PRIVATE ${PROJECT_SOURCE_DIR}/tests/lib/tool.c)
target_sources(test_gateway_extents PRIVATE ${PROJECT_SOURCE_DIR}/tests/lib/tool.c)

decant_test(unit gateway_resolve LINK decant_gateway)
target_link_options(test_gateway_resolve PRIVATE -Wl,--wrap=getaddrinfo)

# This test runs a gateway in its own process, so it needs the same RPATH as decant-gateway.
target_link_libraries(test_gateway_api PRIVATE decant_frontend)
set_target_properties(test_gateway_api PROPERTIES BUILD_RPATH "$ORIGIN/../lib/decant")
decant_test(unit gateway_front_proxy LINK decant_frontend PkgConfig::OPENSSL
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c)
decant_test(unit gateway_admit_claim LINK decant_frontend)
decant_test(unit gateway_listener LINK decant_gateway PkgConfig::OPENSSL
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c)
target_link_options(test_gateway_listener PRIVATE -Wl,--wrap=socket)
set_target_properties(test_gateway_listener PROPERTIES BUILD_RPATH "$ORIGIN/../lib/decant")
decant_test(unit gateway_agents LINK decant_gateway)
foreach(call dc_clock_ns getaddrinfo dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start poll)
    target_link_options(test_gateway_agents PRIVATE -Wl,--wrap=${call})
endforeach()
decant_test(unit tus_options LINK decant_gateway PkgConfig::OPENSSL)
target_link_options(test_tus_options PRIVATE -Wl,--wrap=dc_gw_reply_empty,--wrap=EVP_MD_fetch)
