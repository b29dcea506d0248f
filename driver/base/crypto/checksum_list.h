// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/checksum_list.h - files with checksums, as publishers of images have them:
 * SHA256SUMS, CHECKSUM, disk.qcow2.sha256.
 */
#pragma once
#include <stddef.h>

#include "base/crypto/digest.h"

/* In place of a checksum, and before a name: the checksum is in that file. */
#define DC_CHECKSUM_IN_FILE "file:"

/*
 * The checksum of the file `name`, as "ALG:HEX": of several the longest, and of a list with only one, that one. Lines are
 * those of sha256sum and its like, with --tag or without; others, such as those of a PGP signature, are skipped.
 * DC_NOT_FOUND: there is none. DC_BAD_INPUT: two lines contradict each other, or the text is in UTF-16.
 */
int dc_checksum_list_find(const char *text, size_t len, const char *name,
                          char ret[DC_DIGEST_TEXT], struct dc_err *err);
