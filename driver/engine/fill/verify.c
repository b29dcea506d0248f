// SPDX-License-Identifier: Apache-2.0
/* fill/verify.c - read back what was written: the target's word against what was put. */
#include "base/num.h"
#include "fill/steps.h"

static void on_verified(void *arg, const struct dc_err *err)
{
    struct dc_fill *f = arg;

    f->verify.readback = NULL; /* it has freed itself */
    f->verify.done = true;
    f->verify.verified = err->kind == DC_OK ? f->verify.bytes : f->report.verified;
    if (f->err.kind == DC_OK)
        f->err = *err;
    fill_wake(f);
}

static int verify_start(struct dc_fill *f)
{
    const struct dc_readback_events ev = {.done = on_verified, .arg = f};
    struct dc_target target = f->out.target;
    struct dc_sum want;

    target.block =
        f->out.sink->block; /* sums are of these: they may be larger than the target's */
    f->verify.bytes = dc_align_up(f->image.bytes, f->out.sink->block);
    f->verify.bytes = DC_MIN(f->verify.bytes, f->out.target.size);
    if (f->out.target.device && !f->request.spec.keep_tail)
        f->verify.bytes = f->out.target.size;
    written_sum_all(&f->checkpoint.written, &want);
    return dc_readback_start(f->loop, &target, f->verify.bytes, f->source.unpack_bytes, &want,
                             &ev, &f->verify.readback, &f->err);
}

enum fill_state fill_verify(struct dc_fill *f)
{
    if (f->verify.done)
        return FILL_FINISH; /* a failure has been taken care of before */
    if (!f->verify.readback && verify_start(f) != 0)
        return FILL_ABORT;
    return FILL_VERIFY;
}
