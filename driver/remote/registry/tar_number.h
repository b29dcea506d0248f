// SPDX-License-Identifier: Apache-2.0
/* registry/tar_number.h - the numbers in headers of a tar. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Octal digits, or GNU's binary form for what does not fit. False: neither, or below zero. */
bool dc_tar_number(const unsigned char *field, size_t len, uint64_t *ret);
