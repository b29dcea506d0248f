// SPDX-License-Identifier: Apache-2.0
/*
 * node/reader/lost_found.h - mkfs creates lost+found for root alone, so a reader pod that runs
 * as another user cannot list it.
 */
#pragma once
#include "base/volume/volume_content.h"

/*
 * Describes the omission of lost+found if the volume has one that cannot be read and may
 * contain files. Otherwise returns "".
 */
void dc_describe_unread_lost_found(const char *volume, char ret[DC_LEFT_OUT_SIZE]);
