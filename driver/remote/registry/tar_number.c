// SPDX-License-Identifier: Apache-2.0
/* registry/tar_number.c - octal digits; GNU's binary form has the first bit set. */
#include "registry/tar_number.h"

bool dc_tar_number(const unsigned char *field, size_t len, uint64_t *ret)
{
    uint64_t n = 0;
    size_t i = 0;

    if (field[0] & 0x80) {
        n = field[0] & 0x3f;
        for (i = 1; i < len; i++) {
            if (n >> 55)
                return false;
            n = n << 8 | field[i];
        }
        *ret = n;
        return !(field[0] & 0x40); /* below zero */
    }
    while (i < len && field[i] == ' ')
        i++;
    for (; i < len && field[i] >= '0' && field[i] <= '7'; i++)
        n = n << 3 | (uint64_t)(field[i] - '0');
    *ret = n;
    return i == len || field[i] == ' ' || field[i] == '\0';
}
