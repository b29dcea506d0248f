// SPDX-License-Identifier: Apache-2.0
/* rpc/transfer.h - the deadline of calls that carry the data of a volume. */
#pragma once

/*
 * On a slow link, one message takes long although bytes keep arriving. So silence is detected
 * by the channel's keepalive, within 30 s. This deadline is for a peer that responds to pings
 * while its storage hangs.
 */
#define DC_RPC_TRANSFER_MS 600000u
