// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/checksum_list.h - parses the checksum files published with images, such as
 * SHA256SUMS, CHECKSUM or disk.qcow2.sha256.
 */
#pragma once
#include <stddef.h>

#include "base/crypto/digest.h"

/* A checksum given as "file:NAME" is looked up in the checksum file NAME. */
#define DC_CHECKSUM_IN_FILE "file:"

/*
 * Finds the checksum of `name`, a path relative to the list, and writes it as "ALG:HEX". A line
 * with the whole path takes priority over one that matches only the file name. Among equal
 * matches, the longest checksum wins. A list with one checksum matches any name.
 *
 * Accepts the output of sha256sum and similar tools, with or without --tag, and skips other
 * lines, such as a PGP signature. Fails with DC_NOT_FOUND if nothing matches, and with
 * DC_BAD_INPUT if two lines conflict or the text is UTF-16.
 */
int dc_checksum_list_find(const char *text, size_t len, const char *name,
                          char ret[DC_DIGEST_TEXT], struct dc_err *err);
