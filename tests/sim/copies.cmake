# SPDX-License-Identifier: Apache-2.0
decant_sim(copies LINK simulated_bucket decant_claims decant_restores decant_exports
    SOURCES copies_user.c exports_fixture.c stops.c neighbours/agent.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
