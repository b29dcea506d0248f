// SPDX-License-Identifier: Apache-2.0
/* test_required_memory.c - a JSON object is complete, or its program ends. */
#include "base/system/required_memory.h"
#include "lib/fault.h"
#include "lib/test.h"

#include <jansson.h>
#include <sys/wait.h>
#include <unistd.h>

enum { COMPLETE, INCOMPLETE, NO_MEMORY };

static int pack_with_failure(long allocation)
{
    const pid_t child = fork();
    int status;

    if (child == 0) {
        dc_require_memory(NO_MEMORY);
        t_fault_arm(allocation);
        _exit(json_object_size(json_pack("{ss*}", "key", "value")) == 1 ? COMPLETE
                                                                        : INCOMPLETE);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

TEST(an_optional_field_is_never_dropped)
{
    long allocation = 0;

    while (allocation < 100 && pack_with_failure(allocation) == NO_MEMORY)
        allocation++;
    assert_true(allocation > 0);
    assert_int_equal(pack_with_failure(allocation), COMPLETE);
}
