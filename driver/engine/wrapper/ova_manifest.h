// SPDX-License-Identifier: Apache-2.0
/* wrapper/ova_manifest.h - the checksums in the .mf file of an OVA: DMTF DSP0243, 5.1. Pure. */
#pragma once
#include "base/digest.h"

#define OVA_MANIFEST_MOST 65536 /* bytes: a line for each file */

/* "ALG:HEX" for the file at this path, from a line "SHA256(NAME)= HEX". False: there is none. */
bool ova_manifest_find(const char *text, const char *path, char ret[DC_DIGEST_TEXT]);
