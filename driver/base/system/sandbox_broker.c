// SPDX-License-Identifier: Apache-2.0
/* base/system/sandbox_broker.c - holds a sandboxed process's interface to its parent. */
#include "base/system/sandbox_broker.h"

#include <fcntl.h>
#include <stddef.h>

/* This is global because the sandbox applies to every thread and library in the process. */
static const struct dc_broker *parent;

const struct dc_broker *dc_broker(void)
{
    return parent;
}

void dc_broker_set(const struct dc_broker *broker)
{
    parent = broker;
}

int dc_broker_open_source(const char *path, int flags)
{
    return parent ? parent->open_source(path) : open(path, O_RDONLY | O_CLOEXEC | flags);
}
