// SPDX-License-Identifier: Apache-2.0
/* embed/version.c - reports the library's version and checks its compatibility. */
#include "embed/version.h"

#include "decant/decant.h"

#define WITHOUT_PATCH(version) ((version) / DC_VERSION_OF(0, 1, 0))

const char *dc_version(void)
{
    return DC_VERSION_TEXT;
}

unsigned dc_version_number(void)
{
    return DC_VERSION_NUMBER;
}

bool dc_version_is_compatible(unsigned built_for, unsigned at_hand)
{
    return WITHOUT_PATCH(built_for) == WITHOUT_PATCH(at_hand);
}
