// SPDX-License-Identifier: Apache-2.0
/* registry/platform.h - "linux/arm64": for which machines an image is. */
#pragma once
#include <stdbool.h>

#define DC_PLATFORM 64

/* Of this machine, in the words of Go, which images use. */
void dc_platform_own(char ret[DC_PLATFORM]);
/* Is an image for `have` what is wanted? A variant counts where it is asked for. */
bool dc_platform_matches(const char *have, const char *want);
