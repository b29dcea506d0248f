// SPDX-License-Identifier: Apache-2.0
/* tests/lib/processors.c - with --wrap=dc_count_processors, $PROCESSORS sets the number of threads. */
#include <stdlib.h>

unsigned __real_dc_count_processors(void);
unsigned __wrap_dc_count_processors(void);

unsigned __wrap_dc_count_processors(void)
{
    const char *number = getenv("PROCESSORS");

    return number ? (unsigned)strtoul(number, NULL, 10) : __real_dc_count_processors();
}
