// SPDX-License-Identifier: Apache-2.0
/*
 * node/reader/lost_found.h - mkfs creates lost+found for root alone, so a reader pod that runs
 * as another user cannot list it.
 */
#pragma once
#include "decant/err.h"

/* Fails with DC_DENIED if the volume has an unreadable lost+found that may contain files. */
int dc_check_lost_found(const char *volume, struct dc_err *err);
