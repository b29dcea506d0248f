// SPDX-License-Identifier: Apache-2.0
/* archive/ustar_block.h - the header block of a tar entry, as in POSIX.1-2017's pax(1). */
#pragma once
#include <stddef.h>
#include <stdint.h>

#define USTAR_BLOCK 512u

struct ustar_block {
    char name[100];
    char mode[8];
    char uid[8];
    char gid[8];
    char size[12];
    char mtime[12];
    char checksum[8];
    char type;
    char link[100];
    char magic[8];
    char unused[247];
};
_Static_assert(sizeof(struct ustar_block) == USTAR_BLOCK, "a header is one block");

/*
 * Writes a number in octal, leaving the field's last byte as it is. If it does not fit, uses
 * GNU's base-256 encoding.
 */
void ustar_put_number(char *field, size_t len, int64_t value);
void ustar_set_checksum(struct ustar_block *b);
/* Returns the size of the pax records that follow `block`, or 0 if it is not a pax header. */
size_t ustar_get_records_size(const void *block);
