// SPDX-License-Identifier: Apache-2.0
/*
 * files/s3_checksum.c - sends HEAD requests for the object and, as needed, its first and
 * remaining parts.
 */
#include "files/s3_checksum.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "net/http.h"

#define PARTS_MAX 10000 /* S3's limit. */
/* Above this size, computing the listed MD5 takes longer than requesting a CRC. */
#define MD5_MAX_BYTES (16 * DC_MIB)

/* Returns true for a multipart upload, whose ETag ends with a dash and the number of parts. */
static bool has_parts(const struct file_entry *e)
{
    return strchr(e->version, '-') != NULL;
}

bool s3_checksum_is_useful(const struct file_entry *e)
{
    return e->version[0] == '"' && e->size > (has_parts(e) ? 0 : MD5_MAX_BYTES);
}

void s3_checksum_stop(struct s3_checksum *s)
{
    if (s->request)
        dc_stage_close(&dc_steal(s->request)->st);
}

void s3_checksum_done(struct s3_checksum *s)
{
    s3_checksum_stop(s);
    free(s->parts.ends);
    *s = (struct s3_checksum){0};
}

/*
 * Extracts the checksum. "BASE64-PARTS" is composite. Without that suffix, a multipart object's
 * checksum is used only if it is known to cover the whole content.
 */
static void on_object_head(void *arg, const struct dc_http_head *head)
{
    struct s3_checksum *s = arg;
    char coded[DC_DIGEST_TEXT];
    uint64_t n = 0;

    if (!head->checksum)
        return;
    const char *dash = strchr(head->checksum, '-');
    const bool is_clear = dash ? dc_parse_u64(dash + 1, &n) && n > 0 && n <= PARTS_MAX
                               : !s->is_multipart || head->checksum_is_whole ||
                                     strcasecmp(head->checksum_name, "crc64nvme") == 0;
    (void)snprintf(coded, sizeof coded, "%.*s", (int)strcspn(head->checksum, "-"),
                   head->checksum);
    if (is_clear && file_digest_from_base64(head->checksum_name, coded, s->digest))
        s->parts.n = (unsigned)n;
}

static bool has_all_bytes(const struct file_entry *e, const struct dc_http_head *head)
{
    return head->status == 200 ||
           (head->has_range && head->range_first == 0 && head->range_last + 1 == e->size);
}

/*
 * A rejected HEAD has no error body, so the cause may have been expired credentials. It is
 * retried once after a GET succeeds.
 */
void s3_checksum_inspect_headers(struct s3_checksum *s, const struct file_entry *e,
                                 const struct dc_http_head *head)
{
    if (s->state == CHECKSUM_REFUSED) {
        s->state = CHECKSUM_QUERYING;
        s->is_second_try = true;
    }
    if (s->state != CHECKSUM_NOT_QUERIED)
        return;
    if (has_all_bytes(e, head) && head->checksum && !strchr(head->checksum, '-'))
        on_object_head(s, head);
    if (s->digest[0])
        s->state = CHECKSUM_DONE;
    else if (head->etag_is_opaque || !has_all_bytes(e, head))
        s->state = CHECKSUM_QUERYING;
}

static void on_part_head(void *arg, const struct dc_http_head *head)
{
    ((struct s3_checksum *)arg)->part_bytes = head->content_length;
}

static enum dc_pull query_store(struct s3_checksum *s, struct lister *l,
                                const struct file_entry *e, struct dc_err *err)
{
    struct dc_source_options options = l->access.options;
    char unused;

    options.only_head = true;
    options.buffer_bytes = 0;
    options.part_number = s->parts.ends ? s->sized + 1 : 0;
    options.on_head = s->parts.ends ? on_part_head : on_object_head;
    options.arg = s;
    s->is_multipart = has_parts(e);
    if (!s->request && lister_open_file(l, e, &options, &s->request, err) != 0)
        return DC_PULL_FAIL;
    const enum dc_pull got =
        dc_stage_pull(&s->request->st, &(struct dc_span){.buf = &unused, .cap = 1}, err);
    if (got != DC_PULL_WAIT)
        s3_checksum_stop(s);
    return got;
}

/*
 * Records a part's size and checks that it is plausible. A store that ignores the part number
 * returns the object's size.
 */
static int record_part_size(struct s3_checksum *s, uint64_t size, struct dc_err *err)
{
    struct file_parts *p = &s->parts;
    const uint64_t from = s->sized > 0 ? p->ends[s->sized - 1] : 0,
                   bytes = (uint64_t)s->part_bytes;

    if (bytes > size - from || (s->sized + 1 == p->n && from + bytes < size))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the sizes that the store reports for the object's parts do not add up "
                       "to the object's size");
    p->ends[s->sized++] = from + bytes;
    if (s->sized == p->n) {
        p->are_guessed = false;
        s->state = CHECKSUM_DONE;
    } else if (s->sized == 1 && bytes > 0 && (size - 1) / bytes + 1 == p->n) {
        for (unsigned i = 1; i < p->n; i++)
            p->ends[i] = DC_MIN(p->ends[i - 1] + bytes, size);
        p->are_guessed = true;
        s->state = CHECKSUM_DONE;
    }
    return 0;
}

static int handle_response(struct s3_checksum *s, uint64_t size, struct dc_err *err)
{
    if (s->parts.ends)
        return record_part_size(s, size, err);
    if (s->parts.n == 0) {
        s->state = CHECKSUM_DONE;
        return 0;
    }
    s->parts.ends = calloc(s->parts.n, sizeof *s->parts.ends);
    return s->parts.ends ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "its parts");
}

/*
 * Returns true if the download may continue without the checksum, because the store does not
 * support or allow the query. Any real problem will show in the GET. Temporary errors do not
 * qualify, nor do errors after a mismatch.
 */
static bool can_skip_checksum(const struct s3_checksum *s, const struct dc_err *err)
{
    return !s->parts.are_guessed && (err->kind == DC_DENIED || err->kind == DC_BAD_INPUT ||
                                     err->kind == DC_UNSUPPORTED || err->kind == DC_NOT_FOUND);
}

enum dc_pull s3_checksum_step(struct s3_checksum *s, struct lister *l,
                              const struct file_entry *e, struct dc_err *err)
{
    while (s->state == CHECKSUM_QUERYING) {
        const enum dc_pull got = query_store(s, l, e, err);

        if (got == DC_PULL_WAIT)
            return got;
        if (got == DC_PULL_END && handle_response(s, e->size, err) == 0)
            continue;
        if (!can_skip_checksum(s, err))
            return DC_PULL_FAIL;
        const bool may_pass = got == DC_PULL_FAIL && !s->is_second_try;
        dc_err_clear(err);
        s3_checksum_done(s);
        s->state = may_pass ? CHECKSUM_REFUSED : CHECKSUM_DONE;
    }
    return DC_PULL_END;
}
