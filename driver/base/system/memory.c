// SPDX-License-Identifier: Apache-2.0
/* base/system/memory.c - accounts for the memory that a fill uses. */
#include "base/system/memory.h"

#include <stdatomic.h>

#include "base/num.h"

int dc_memory_grow(struct dc_memory_charge *part, uint64_t bytes, struct dc_err *err)
{
    struct dc_memory_account *account = part->account;
    char text[DC_SIZE_TEXT];

    if (!account || bytes <= part->bytes) {
        part->bytes = DC_MAX(part->bytes, bytes);
        return 0;
    }
    const uint64_t more = bytes - part->bytes;
    const uint64_t all = atomic_fetch_add(&account->used, more) + more;
    if (account->may_use(account, all)) {
        part->bytes = bytes;
        return 0;
    }
    account->used -= more;
    return dc_fail(err, DC_NO_MEMORY, 0,
                   "the image needs %s of memory, which the agent does not have free; try "
                   "again later, or raise its memory limit",
                   dc_size_text(all, text));
}

void dc_memory_release(struct dc_memory_charge *part)
{
    if (part->account)
        part->account->used -= part->bytes;
    part->bytes = 0;
}
