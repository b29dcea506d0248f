# SPDX-License-Identifier: Apache-2.0
decant_sim(histories LINK simulated_bucket decant_exports decant_restores decant_claims
    SOURCES exports_fixture.c stops.c neighbours/agent.c neighbours/group_snapshots.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
