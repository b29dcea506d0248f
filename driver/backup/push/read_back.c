// SPDX-License-Identifier: Apache-2.0
/* push/read_back.c - reads the parts of a stored object over several connections. */
#include "push/read_back.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"

struct read_back_state {
    const struct dc_store_prefix *prefix;
    const struct dc_read_back *what;
    uint64_t size;      /* The size of the whole object. */
    unsigned next, end; /* The parts that no lane has started yet. */
    uint64_t next_at;   /* The offset of part `next`. */
    uint64_t bytes_read;
};

/* One connection, and the part that it is reading. */
struct read_connection {
    struct read_back_state *reading;
    struct dc_store_call call;
    struct dc_call_range range;
    struct dc_digest *digest;
    const struct dc_stored_part *part; /* NULL while the lane is idle. */
    uint64_t part_at;
};

static int hash_data(struct dc_call_range *range, const void *data, size_t len,
                     struct dc_err *err)
{
    struct read_connection *l = dc_container_of(range, struct read_connection, range);

    if (range->total > l->reading->size)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the store has an object of %" PRIu64 " bytes; %" PRIu64 " were sent",
                       range->total, l->reading->size);
    l->reading->bytes_read += len;
    return dc_digest_add(l->digest, data, len, err);
}

/* Credentials need not allow reading a specific version, unless there is a lock. */
static const char *get_version(const struct dc_store_prefix *f, const struct dc_read_back *what)
{
    return f->lock.until_s > 0 ? what->version : NULL;
}

static void request_range(struct read_connection *l)
{
    const struct dc_store_prefix *f = l->reading->prefix;
    const struct dc_read_back *what = l->reading->what;

    l->range.end = DC_MIN(l->range.at + DC_PREFIX_READ_BYTES, l->part_at + l->part->bytes);
    l->call = DC_PREFIX_CALL(f, READ, what->name, .version = get_version(f, what),
                             .range = &l->range);
    dc_store_start(&l->call);
}

static int start_part(struct read_back_state *r, struct read_connection *l, struct dc_err *err)
{
    if (!l->digest && dc_digest_new("sha256", &l->digest, err) != 0)
        return -1;
    l->reading = r;
    l->part = &r->what->sent->parts[r->next++];
    l->part_at = r->next_at;
    l->range = (struct dc_call_range){.at = l->part_at, .take = hash_data};
    r->next_at += l->part->bytes;
    request_range(l);
    return 0;
}

/* Handles a finished request, by continuing the lane's part or by verifying it. */
static int end_range(struct read_connection *l, struct dc_err *err)
{
    uint8_t sha256[DC_SHA256_BYTES];

    *err = l->call.err;
    dc_store_end(&l->call);
    if (err->kind != DC_OK)
        return -1;
    if (l->range.at < l->range.end)
        return dc_fail(err, DC_CHANGED, 0,
                       "%s: the object ends after %" PRIu64 " bytes; %" PRIu64 " were sent",
                       dc_store_show(&l->call), l->range.at, l->reading->size);
    if (l->range.at < l->part_at + l->part->bytes) {
        request_range(l);
        return 0;
    }
    if (dc_sha256_finish_and_reset(l->digest, sha256, err) != 0)
        return -1;
    if (memcmp(sha256, dc_steal(l->part)->sha256, sizeof sha256) == 0)
        return 0;
    return dc_fail(err, DC_CHANGED, 0,
                   "%s: the data read back from the store differs from what was sent, between "
                   "bytes %" PRIu64 " and %" PRIu64 ". Store it again",
                   dc_store_show(&l->call), l->part_at, l->range.at);
}

static int run_connections(struct read_back_state *r, struct read_connection *lanes, unsigned n,
                           struct dc_err *err)
{
    for (;;) {
        bool is_busy = false, has_finished_call = false;

        for (struct read_connection *l = lanes; l < lanes + n; l++) {
            if ((l->part && l->call.finished && end_range(l, err) != 0) ||
                (!l->part && r->next < r->end && start_part(r, l, err) != 0))
                return -1;
            is_busy |= l->part != NULL;
            has_finished_call |= l->part && l->call.finished;
        }
        if (r->what->progress)
            r->what->progress(r->what->arg, r->bytes_read);
        if (!is_busy)
            return 0;
        if (dc_store_step(r->prefix->store, !has_finished_call, err) != 0)
            return -1;
    }
}

static int read_parts(const struct dc_store_prefix *f, const struct dc_read_back *what,
                      unsigned first, unsigned end, struct dc_err *err)
{
    const unsigned n = DC_MAX(what->connections, 1u);
    dc_autofree struct read_connection *lanes = calloc(n, sizeof *lanes);
    struct read_back_state r = {.prefix = f, .what = what, .next = first, .end = end};

    if (!lanes)
        return dc_fail(err, DC_NO_MEMORY, 0, "connections");
    for (unsigned i = 0; i < what->sent->n; i++) {
        r.size += what->sent->parts[i].bytes;
        r.next_at += i < first ? what->sent->parts[i].bytes : 0;
    }
    const int rc = run_connections(&r, lanes, n, err);
    for (unsigned i = 0; i < n; i++) {
        dc_store_end(&lanes[i].call);
        dc_digest_free(lanes[i].digest);
    }
    return rc;
}

/* Sets *ret if the store reports the checksum that results from those of the parts. */
static int check_stored_checksum(const struct dc_store_prefix *f,
                                 const struct dc_read_back *what, bool *ret, struct dc_err *err)
{
    struct dc_store_call c = DC_PREFIX_CALL(
        f, STAT, what->name, .version = get_version(f, what), .wants_checksum = true);

    *ret = dc_store_run(&c, NULL, NULL, err) == 0 &&
           dc_multipart_has_checksum(what->sent, what->sent->n, c.object.checksum);
    if (err->kind == DC_CANCELLED)
        return -1;
    dc_err_clear(err); /* Reading the object reveals any real problem. */
    return 0;
}

static unsigned choose_sample(const struct dc_multipart *sent)
{
    uint32_t mixed = 0;

    for (unsigned i = 0; i < sent->n; i++)
        mixed += dc_be32(sent->parts[i].sha256);
    return mixed % sent->n;
}

int dc_read_back(const struct dc_store_prefix *f, const struct dc_read_back *what,
                 struct dc_err *err)
{
    bool is_confirmed = false;

    if (what->mode == DC_READ_BACK_NOTHING)
        return 0;
    if (what->mode == DC_READ_BACK_SAMPLE && what->sent->n > 1 &&
        check_stored_checksum(f, what, &is_confirmed, err) != 0)
        return -1;
    if (!is_confirmed)
        return read_parts(f, what, 0, what->sent->n, err);
    const unsigned sample = choose_sample(what->sent);
    return read_parts(f, what, sample, sample + 1, err);
}

/* Like dc_store_run(), but reports the progress after each page. */
static int list_parts(struct dc_store_call *c, const struct dc_read_back *what,
                      struct dc_err *err)
{
    uint64_t bytes = 0;
    unsigned counted = 0;

    do {
        dc_store_start(c);
        do {
            if (dc_store_step(c->store, !c->finished, err) != 0)
                return -1;
        } while (!c->finished);
        *err = c->err;
        for (; counted < DC_MIN(c->upload->n, what->sent->n); counted++)
            bytes += what->sent->parts[counted].bytes;
        what->progress(what->arg, bytes);
    } while (err->kind == DC_OK && c->more);
    return err->kind == DC_OK ? 0 : -1;
}

int dc_read_back_upload(const struct dc_store_prefix *f, const struct dc_read_back *what,
                        const struct dc_multipart *upload, bool *ret_all, struct dc_err *err)
{
    DC_AUTO(dc_multipart_done)
    struct dc_multipart stored = {.id = strdup(upload->id), .part_bytes = upload->part_bytes};
    DC_AUTO(dc_store_end)
    struct dc_store_call c = DC_PREFIX_CALL(f, LIST_PARTS, what->name, .upload = &stored);
    const unsigned n = what->sent->n;

    if (!stored.id)
        return dc_fail(err, DC_NO_MEMORY, 0, "upload");
    if (list_parts(&c, what, err) != 0)
        return -1;
    *ret_all = stored.n < n || stored.parts[n - 1].bytes <= what->sent->parts[n - 1].bytes;
    for (unsigned i = 0; i < (*ret_all ? n : n - 1); i++)
        if (i >= stored.n ||
            memcmp(stored.parts[i].sha256, what->sent->parts[i].sha256, DC_SHA256_BYTES) != 0)
            return dc_fail(err, DC_CHANGED, 0,
                           "%s: the data read back from the store differs from what was sent. "
                           "Store it again",
                           dc_store_show(&c));
    return 0;
}
