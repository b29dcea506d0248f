// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/fed_source_proxy.c - passes an upload, or a volume on another node, to the child.
 *
 * There is no read-ahead: the sender is asked for an offset only when the child's engine needs
 * it.
 */
#include "sandbox/fed_source_proxy.h"

#include "base/num.h"

/*
 * Runs once per read that had to wait, so the socket cannot fill up while the child is
 * responsive.
 */
static void wake_child(void *arg)
{
    const struct sandbox_fed_source *in = arg;
    const struct sandbox_command order = {.type = SANDBOX_WAKE};

    (void)sandbox_send(in->orders, &order, sizeof order, -1);
}

int sandbox_fed_source_open(struct sandbox_fed_source *in, struct dc_loop *loop,
                            const struct dc_source_spec *spec, int orders, struct dc_err *err)
{
    struct dc_source_options options;

    dc_source_options_default(&options);
    in->orders = orders;
    return dc_source_push_open(loop, spec, &options, (struct dc_waker){wake_child, in},
                               &in->source, err);
}

void sandbox_fed_source_close(struct sandbox_fed_source *in)
{
    if (in->source)
        dc_stage_close(&in->source->st);
    in->source = NULL;
}

bool sandbox_fed_source_is_usable(const struct sandbox_fed_source *in)
{
    return in->source && in->source->st.last != DC_PULL_FAIL;
}

void sandbox_fed_source_read(struct sandbox_fed_source *in, uint64_t most, bool whole_holes,
                             struct sandbox_shared_buffer *window, struct sandbox_pulled *ret,
                             struct dc_err *err)
{
    struct dc_span span = {.buf = window->pulled,
                           .cap = DC_MIN(most, sizeof window->pulled),
                           .whole_holes = whole_holes};

    ret->got = dc_stage_pull(&in->source->st, &span, &in->failed);
    ret->kind = span.kind;
    ret->off = span.off;
    ret->len = span.len;
    ret->known = in->source->has_info;
    ret->info = in->source->info;
    if (ret->got != DC_PULL_FAIL)
        return;
    /*
     * The child will report this error back, so map kinds that the parent would reject from a
     * child.
     */
    *err = in->failed;
    if (!sandbox_is_allowed_error_kind(err->kind) || err->kind == DC_CANCELLED)
        err->kind = DC_REMOTE;
}
