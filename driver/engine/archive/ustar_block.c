// SPDX-License-Identifier: Apache-2.0
/* archive/ustar_block.c - reads and writes the numeric fields of a tar header block. */
#include "archive/ustar_block.h"

#include <string.h>

#include "base/num.h"

void ustar_put_number(char *field, size_t len, int64_t value)
{
    uint64_t n = (uint64_t)DC_MAX(value, 0);

    if (n >> 3 * (len - 1) == 0) {
        for (size_t i = len - 1; i-- > 0; n >>= 3)
            field[i] = (char)('0' + (n & 7));
        return;
    }
    for (size_t i = len; i-- > 1; n >>= 8)
        field[i] = (char)n;
    field[0] = (char)0x80;
}

void ustar_set_checksum(struct ustar_block *b)
{
    int64_t sum = 0;

    memset(b->checksum, ' ', sizeof b->checksum);
    for (size_t i = 0; i < sizeof *b; i++)
        sum += ((const unsigned char *)b)[i];
    /* Six digits, a NUL and a space, as other writers have it. */
    ustar_put_number(b->checksum, sizeof b->checksum - 1, sum);
    b->checksum[sizeof b->checksum - 2] = '\0';
}

size_t ustar_get_records_size(const void *block)
{
    const struct ustar_block *b = block;
    size_t size = 0;

    if (b->type != 'x')
        return 0;
    for (size_t i = 0; i < sizeof b->size && b->size[i] >= '0' && b->size[i] <= '7'; i++)
        size = size << 3 | (size_t)(b->size[i] - '0');
    return size;
}
