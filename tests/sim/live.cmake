# SPDX-License-Identifier: Apache-2.0
decant_sim(live LINK simulated_bucket decant_claims decant_snapshots decant_exports
    SOURCES exports_fixture.c neighbours/agent.c neighbours/guests.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
