// SPDX-License-Identifier: Apache-2.0
/* rpc/transfer.h - the deadline of calls that carry the data of a volume. */
#pragma once

/*
 * Deadline for data transfers. It is long because one message can take minutes on a slow link.
 * Keepalive detects a dead peer within 30 s, so this only catches a peer whose storage hangs.
 */
#define DC_RPC_TRANSFER_MS 600000u
