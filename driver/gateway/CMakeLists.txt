# SPDX-License-Identifier: Apache-2.0
decant_library(gateway CONVERSION
    SOURCES agent_upload.c agents.c forward_body.c http_put.c
        ipv6_relay.c listener.c locate_agent.c metrics.c peer_health.c request.c resolve.c tus.c
    LINK decant_base decant_web decant_net decant_rpc CIVETWEB::CIVETWEB)
decant_feature(PROTECTION decant_gateway SOURCES download.c download_request.c export_reader.c)
decant_feature(CDI decant_gateway SOURCES virtctl.c)

# The modules that CivetWeb loads for TLS; see tls/libssl.c. Their path relative to the program is the same in the
# build tree and after installation. Use RPATH, because a program's RUNPATH does not apply to a library's dlopen().
foreach(name ssl crypto)
    add_library(gateway_${name} MODULE tls/lib${name}.c)
    set_target_properties(gateway_${name} PROPERTIES OUTPUT_NAME ${name} PREFIX lib
        LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/decant)
    target_link_options(gateway_${name} PRIVATE LINKER:--no-as-needed)
    target_link_libraries(gateway_${name} PRIVATE PkgConfig::OPENSSL_SSL)
    add_dependencies(decant_gateway gateway_${name})
    install(TARGETS gateway_${name} LIBRARY DESTINATION lib/decant)
endforeach()
target_link_options(decant_gateway INTERFACE LINKER:--disable-new-dtags)
