# SPDX-License-Identifier: Apache-2.0
foreach(name bundles bundle_identities guards)
    decant_sim(${name} LINK decant_claims SOURCES bundle_fixture.c claims_world.c neighbours/agent.c
        WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
endforeach()
decant_sim(agent_versions LINK simulated_bucket decant_exports decant_claims
    SOURCES bundle_fixture.c claims_world.c exports_fixture.c neighbours/agent.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
