# SPDX-License-Identifier: Apache-2.0
decant_sim(exports LINK simulated_bucket decant_exports decant_restores decant_vmexports decant_claims
    SOURCES exports_copies.c exports_drills.c exports_encrypted.c exports_fixture.c exports_healing.c exports_locks.c exports_schedules.c neighbours/agent.c
        exports_application.c exports_catalogue.c exports_imports.c exports_long_transfers.c exports_property.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
decant_sim(device_clones LINK simulated_bucket decant_exports decant_claims
    SOURCES claims_world.c exports_fixture.c neighbours/agent.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
decant_sim(export_routes LINK simulated_bucket decant_exports decant_claims
    SOURCES claims_world.c exports_fixture.c neighbours/agent.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
