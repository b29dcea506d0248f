// SPDX-License-Identifier: Apache-2.0
/* store/concurrent_calls.c - keeps a bounded number of store calls in flight. */
#include "store/concurrent_calls.h"

#include "decant/cleanup.h"

struct running_calls {
    struct dc_store_call *call[DC_STORE_CONCURRENT_CALLS];
    size_t n;
};

static void end_calls(struct running_calls *r)
{
    while (r->n > 0)
        dc_store_end(r->call[--r->n]);
}

/* Returns the position of a finished call, or r->n. */
static size_t find_finished(const struct running_calls *r)
{
    size_t i = 0;

    while (i < r->n && !r->call[i]->finished)
        i++;
    return i;
}

int dc_store_run_concurrently(struct dc_store_call *calls, size_t n, dc_store_result_fn *each,
                              void *arg, struct dc_err *err)
{
    DC_AUTO(end_calls) struct running_calls r = {0};

    for (size_t next = 0; next < n || r.n > 0;) {
        while (next < n && r.n < DC_STORE_CONCURRENT_CALLS && find_finished(&r) == r.n)
            dc_store_start(r.call[r.n++] = &calls[next++]);
        if (dc_store_step(calls->store, find_finished(&r) == r.n, err) != 0)
            return -1;
        const size_t i = find_finished(&r);

        if (i == r.n)
            continue;
        if (each(arg, r.call[i], err) != 0)
            return -1;
        if (r.call[i]->more && r.call[i]->err.kind == DC_OK) {
            dc_store_start(r.call[i]);
            continue;
        }
        dc_store_end(r.call[i]);
        r.call[i] = r.call[--r.n];
    }
    return 0;
}
