// SPDX-License-Identifier: Apache-2.0
/* fill/progress.c - what a fill reports of itself. */
#include "fill/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "archive/untar_sink.h"
#include "base/num.h"

/* What was given piece by piece and then copied or written as a whole is counted once. */
static void limit_to_image(const struct dc_fill *f, struct dc_fill_progress *p)
{
    uint64_t most = f->out.target.size;

    if (!f->out.target.device && f->image.state >= IMAGE_SIZED)
        most = dc_align_up(f->image.bytes, f->out.sink ? f->out.sink->block : 1);
    p->written = DC_MIN(p->written, most);
    p->durable = DC_MIN(p->durable, most);
}

static void note_left_out(struct dc_sink *k, struct dc_fill_progress *p)
{
    struct dc_archive_counts c;

    dc_sink_archive_counts(k, &c);
    if (c.attributes_left > 0)
        (void)snprintf(
            p->note, sizeof p->note,
            "%" PRIu64 " extended %s left out, which the file system does not take: %s%s",
            c.attributes_left, c.attributes_left == 1 ? "attribute was" : "attributes were",
            c.first_left, c.attributes_left == 1 ? "" : " and others");
}

void progress_read(const struct dc_fill *f, enum dc_fill_state shown,
                   struct dc_fill_progress *p)
{
    const struct connection_totals total = connections_total(f);

    *p = f->report;
    p->state = shown;
    if (f->image.state >= IMAGE_ENDED && shown == DC_FILL_WRITING)
        p->state = DC_FILL_FLUSHING;
    p->total = f->source.info.served_bytes;
    p->image = f->image.state >= IMAGE_SIZED ? f->image.bytes : 0;
    p->touched = f->out.touched || (f->out.target.fd >= 0 && !f->out.target.device);
    p->connections = connections_open(f);
    p->resumed = f->checkpoint.resumed;
    p->verified =
        f->verify.readback ? dc_readback_bytes(f->verify.readback) : f->verify.verified;
    p->restarted = f->checkpoint.restarted;
    p->resumable = f->checkpoint.saved;
    memcpy(p->format, f->source.info.format, sizeof p->format);
    memcpy(p->validator, f->source.info.validator, sizeof p->validator);
    /* What a seek throws away was pulled as well: the number never falls. */
    p->pulled = DC_MAX(p->pulled, total.pulled + total.held);
    p->retries = total.retries;
    (void)snprintf(p->waits, sizeof p->waits, "%s", connections_wait(f));
    if (f->source.disk && f->source.disk->manifest && !f->source.disk->digest[0])
        (void)snprintf(p->note, sizeof p->note,
                       "the checksums in the archive's manifest (.mf) were not compared");
    if (f->out.sink) {
        p->written = f->out.sink->written + f->checkpoint.resumed + f->sharing.copied;
        p->durable = f->out.sink->durable + f->checkpoint.resumed + f->sharing.copied_durable;
        p->zero = f->out.zeroed;
        p->engine = f->out.sink->ops->name;
        if (f->request.spec.target == DC_TARGET_DIRECTORY)
            note_left_out(f->out.sink, p);
    }
    if (f->sharing.role != SHARING_READS || f->checkpoint.resumed > 0)
        limit_to_image(f, p);
}

bool progress_is_same(const struct dc_fill_progress *a, const struct dc_fill_progress *b)
{
    return a->state == b->state && a->total == b->total && a->pulled == b->pulled &&
           a->written == b->written && a->durable == b->durable && a->verified == b->verified &&
           a->retries == b->retries && strcmp(a->waits, b->waits) == 0;
}
