# SPDX-License-Identifier: Apache-2.0
decant_sim(routes LINK simulated_bucket decant_claims decant_cache decant_exports decant_velero
    SOURCES routes_checks.c routes_combinations.c routes_scenario.c routes_velero.c
        claims_world.c exports_fixture.c neighbours/agent.c neighbours/backup_tool.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
