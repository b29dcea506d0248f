// SPDX-License-Identifier: Apache-2.0
/* tests/lib/processors.c - with --wrap=dc_count_processors, $PROCESSORS sets the number of threads. */
#include <stdlib.h>

unsigned __real_dc_count_processors(void);
unsigned __wrap_dc_count_processors(void);

static unsigned processors;

/* A sandboxed child erases its environment, so the variable is read at the start. */
__attribute__((constructor)) static void read_processor_count(void)
{
    const char *number = getenv("PROCESSORS");

    if (number)
        processors = (unsigned)strtoul(number, NULL, 10);
}

unsigned __wrap_dc_count_processors(void)
{
    return processors > 0 ? processors : __real_dc_count_processors();
}
