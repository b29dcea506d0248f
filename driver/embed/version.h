// SPDX-License-Identifier: Apache-2.0
/* embed/version.h - compatibility between versions of the library. */
#pragma once
#include <stdbool.h>

/*
 * Returns whether a program built for version `built_for` can run with library version
 * `at_hand`. Both are encoded by DC_VERSION_OF(). The major and minor versions must be equal:
 * see "Compatibility" in deploy/docs/reference/libdecant.md.
 */
bool dc_version_is_compatible(unsigned built_for, unsigned at_hand);
