// SPDX-License-Identifier: Apache-2.0
/* source/nbd_requests.c - sends NBD read and block status requests, and tracks holes. */
#include "source/nbd_requests.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "net/http.h"

/* --- Holes. Only large, aligned ones are worth the extra requests. --- */

uint64_t nbd_holes_get_alignment(const struct nbd_holes *h)
{
    return h->grain ? h->grain : GRAIN;
}

bool nbd_holes_add(struct nbd_holes *h, uint64_t len, bool zero, uint64_t size)
{
    uint64_t off = h->known, end = off + DC_MIN(len, size - off);
    struct nbd_hole *last = h->n > 0 ? &h->hole[h->n - 1] : NULL;

    if (zero && h->n == NBD_HOLES)
        return false;
    h->known = end;
    if (!zero)
        return true;
    end = end == size ? end : dc_align_down(end, nbd_holes_get_alignment(h));
    /* Merge adjacent zero extents, which servers report separately if their flags differ. */
    if (last && last->end == off) {
        last->end = end;
        return true;
    }
    off = dc_align_up(off, nbd_holes_get_alignment(h));
    if (end > off && end - off >= SOURCE_HOLE_MIN)
        h->hole[h->n++] = (struct nbd_hole){off, end};
    return true;
}

bool nbd_holes_at(const struct nbd_holes *h, uint64_t pos, uint64_t *ret_end)
{
    size_t i = 0;

    while (i < h->n && h->hole[i].end <= pos)
        i++;
    bool inside = i < h->n && h->hole[i].off <= pos;
    *ret_end = i == h->n ? h->known : inside ? h->hole[i].end : h->hole[i].off;
    return inside;
}

void nbd_holes_forget(struct nbd_holes *h, uint64_t pos)
{
    size_t gone = 0;

    while (gone < h->n && h->hole[gone].end <= pos)
        gone++;
    memmove(h->hole, h->hole + gone, (h->n - gone) * sizeof h->hole[0]);
    h->n -= gone;
}

/* --- Requests --- */

#define STATUS_BYTES (1 * DC_GIB) /* Bytes covered by one block status request. */
/* How often to recheck the bandwidth limit, which may have been raised. */
enum { LIMIT_RECHECK_MS = 1000 };

void source_nbd_set_error(struct source_nbd *s, const char *what)
{
    int sys = nbd_get_errno();
    /* Not our text: libnbd prefixes its message with a function name, which is skipped. */
    const char *why = nbd_get_error(), *inner = why ? strstr(why, ": ") : NULL;
    const char *advice = sys == ENOENT ? "; list its exports with: nbdinfo --list" : "";
    enum dc_err_kind kind = sys == ENOENT                                     ? DC_NOT_FOUND
                            : sys == EPERM || sys == EACCES || sys == ENOTSUP ? DC_DENIED
                                                                              : DC_REMOTE;

    if (inner && strncmp(why, "nbd_", 4) == 0) /* Strip libnbd's function name prefix. */
        why = inner + strlen(": ");
    dc_err_clear(&s->err);
    (void)dc_fail(&s->err, kind, 0, "%s %s: %s%s", what, s->url.name,
                  why ? why : "no reason given", advice);
}

static int on_extents(void *arg, const char *context, uint64_t off, uint32_t *entries, size_t n,
                      int *error)
{
    struct source_nbd *s = arg;

    (void)context;
    (void)off;
    for (size_t i = 0; i + 1 < n && *error == 0 && !s->holes_stale; i += 2) {
        if (!nbd_holes_add(&s->holes, entries[i], entries[i + 1] & LIBNBD_STATE_ZERO,
                           s->src.info.served_bytes))
            break;
    }
    return 0;
}

/* If block status fails or makes no progress, treats the rest of the export as data. */
static int on_extents_done(void *arg, int *error)
{
    struct source_nbd *s = arg;

    s->querying_holes = false;
    if (!s->holes_stale && (*error != 0 || s->holes.known <= s->next_request))
        s->holes.known = s->src.info.served_bytes;
    s->holes_stale = false;
    return 1;
}

static int on_read(void *arg, int *error)
{
    struct nbd_piece *p = arg;
    struct source_nbd *s = p->source;

    if (*error != 0 && !p->stale && s->err.kind == DC_OK)
        (void)dc_fail(&s->err, DC_REMOTE, *error, "read %s at byte %" PRIu64, s->url.name,
                      p->off);
    p->state = p->stale ? PIECE_IDLE : PIECE_READY;
    return 1;
}

static void query_holes(struct source_nbd *s)
{
    uint64_t left = s->src.info.served_bytes - s->holes.known;

    if (s->querying_holes)
        return;
    nbd_holes_forget(&s->holes, s->pos);
    s->querying_holes =
        nbd_aio_block_status(
            s->nbd, DC_MIN(left, STATUS_BYTES), s->holes.known,
            (nbd_extent_callback){.callback = on_extents, .user_data = s},
            (nbd_completion_callback){.callback = on_extents_done, .user_data = s}, 0) >= 0;
    if (!s->querying_holes)
        s->holes.known = s->src.info.served_bytes;
}

static struct nbd_piece *find_idle(struct source_nbd *s)
{
    for (unsigned i = 0; i < PIECES; i++) {
        if (s->piece[i].state == PIECE_IDLE)
            return &s->piece[i];
    }
    return NULL;
}

static int send_read(struct source_nbd *s, struct nbd_piece *p, uint64_t most)
{
    *p = (struct nbd_piece){.source = s,
                            .buf = p->buf,
                            .off = s->next_request,
                            .len = (size_t)DC_MIN(most, (uint64_t)s->request_bytes),
                            .state = PIECE_REQUESTED};
    if (nbd_aio_pread(s->nbd, p->buf, p->len, p->off,
                      (nbd_completion_callback){.callback = on_read, .user_data = p}, 0) < 0) {
        p->state = PIECE_IDLE;
        source_nbd_set_error(s, "read");
        return -1;
    }
    if (s->options.http)
        dc_http_charge_bytes(s->options.http, p->len);
    s->queue[s->n_queue++] = p;
    s->next_request += p->len;
    if (!s->stall.armed)
        dc_loop_timer_arm(s->loop, &s->stall, s->options.stall_timeout_s * 1000ull);
    return 0;
}

/* Returns true if the bandwidth limit forbids another request, and schedules a recheck. */
static bool is_rate_limited(struct source_nbd *s)
{
    uint64_t wait_ms = s->options.http ? dc_http_wait_ms(s->options.http) : 0;

    if (wait_ms > 0)
        dc_loop_timer_arm(s->loop, &s->kick, DC_MIN(wait_ms, (uint64_t)LIMIT_RECHECK_MS));
    return wait_ms > 0;
}

int source_nbd_send_requests(struct source_nbd *s)
{
    uint64_t size = s->src.info.served_bytes,
             end = DC_MIN(dc_align_up(s->end, nbd_holes_get_alignment(&s->holes)), size);
    struct nbd_piece *p;

    while (s->next_request < end) {
        uint64_t run = 0;

        if (s->next_request >= s->holes.known) {
            query_holes(s);
            if (s->querying_holes)
                return 0;
        }
        if (nbd_holes_at(&s->holes, s->next_request, &run)) {
            s->next_request = run;
            continue;
        }
        if (s->n_queue > 0 && s->src.pulled < SERIAL_READ_BYTES)
            return 0;
        p = find_idle(s);
        if (!p || is_rate_limited(s))
            return 0;
        if (send_read(s, p, DC_MIN(run, end) - s->next_request) != 0)
            return -1;
    }
    return 0;
}
