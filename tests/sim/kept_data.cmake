# SPDX-License-Identifier: Apache-2.0
decant_sim(kept_data LINK decant_restores decant_claims
    SOURCES neighbours/agent.c neighbours/group_snapshots.c
    WRAP dc_rpc_client_new dc_rpc_client_free dc_rpc_async_start dc_rpc_async_cancel dc_rpc_async_free)
