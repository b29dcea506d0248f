// SPDX-License-Identifier: Apache-2.0
/*
 * files/file_digest.c - computes a hash or CRC over a file's content, its git or tar framing,
 * or its parts' checksums.
 */
#include "files/file_digest.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/base64.h"
#include "base/text/hex.h"
#include "base/text/text.h"

#define GIT "git:"

/* --- A hash or a CRC --- */

static int begin_sum(const struct file_digest *d, struct running_sum *s, struct dc_err *err)
{
    dc_digest_free(dc_steal(s->hash));
    s->crc = 0;
    return d->crc.bytes > 0 ? 0 : dc_digest_new_for_store(d->algorithm, &s->hash, err);
}

static int add_to_sum(const struct file_digest *d, struct running_sum *s, const void *data,
                      size_t len, struct dc_err *err)
{
    if (s->hash)
        return dc_digest_add(s->hash, data, len, err);
    s->crc = dc_crc_add(&d->crc, s->crc, data, len);
    return 0;
}

static int print_sum(const struct file_digest *d, const struct running_sum *s,
                     char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    if (s->hash)
        return dc_digest_finish(s->hash, ret, err);
    (void)snprintf(ret, DC_DIGEST_TEXT, "%s:%0*" PRIx64, d->algorithm,
                   d->crc.bytes == 8 ? 16 : 8, s->crc);
    return 0;
}

/* --- File checksums --- */

/* A git blob ID is the SHA-1 of "blob SIZE", a NUL and the content. */
int file_digest_init(struct file_digest *d, const struct file_entry *e,
                     const struct file_frame *frame, const struct file_parts *parts,
                     struct dc_err *err)
{
    const bool is_blob = dc_starts_with(e->digest, GIT);
    const char *name = is_blob ? "sha1" : e->digest;
    char text[32];

    *d = (struct file_digest){.entry = e, .frame = frame, .parts = parts};
    (void)snprintf(d->algorithm, sizeof d->algorithm, "%.*s", (int)strcspn(name, ":"), name);
    (void)dc_crc_init(&d->crc, d->algorithm);
    if (begin_sum(d, &d->content_sum, err) != 0 ||
        (parts->n > 0 && begin_sum(d, &d->composite_sum, err) != 0))
        return -1;
    if (frame)
        return add_to_sum(d, &d->content_sum, frame->head, frame->head_len, err);
    if (!is_blob)
        return 0;
    const int len = snprintf(text, sizeof text, "blob %" PRIu64, e->size);
    return add_to_sum(d, &d->content_sum, text, (size_t)len + 1, err);
}

void file_digest_done(struct file_digest *d)
{
    dc_digest_free(dc_steal(d->content_sum.hash));
    dc_digest_free(dc_steal(d->composite_sum.hash));
}

/* Adds the finished part's checksum, in binary form, to the composite checksum. */
static int end_part(struct file_digest *d, struct dc_err *err)
{
    char text[DC_DIGEST_TEXT];

    if (print_sum(d, &d->content_sum, text, err) != 0)
        return -1;
    for (const char *hex = strchr(text, ':') + 1; *hex; hex += 2) {
        const uint8_t byte = (uint8_t)strtoul((char[]){hex[0], hex[1], '\0'}, NULL, 16);

        if (add_to_sum(d, &d->composite_sum, &byte, 1, err) != 0)
            return -1;
    }
    d->part++;
    return begin_sum(d, &d->content_sum, err);
}

int file_digest_add(struct file_digest *d, uint64_t off, const char *data, size_t len,
                    struct dc_err *err)
{
    size_t done = 0;

    while (d->part < d->parts->n && d->parts->ends[d->part] <= off + len) {
        const size_t end = (size_t)(d->parts->ends[d->part] - off);

        if (add_to_sum(d, &d->content_sum, data + done, end - done, err) != 0 ||
            end_part(d, err) != 0)
            return -1;
        done = end;
    }
    return add_to_sum(d, &d->content_sum, data + done, len - done, err);
}

int file_digest_compare(struct file_digest *d, struct dc_err *err)
{
    static const char zeros[SINGLE_TAIL_MAX];
    const char *expected = d->entry->digest;
    char found[DC_DIGEST_TEXT];

    if ((d->frame && add_to_sum(d, &d->content_sum, zeros, d->frame->tail_len, err) != 0) ||
        print_sum(d, d->parts->n > 0 ? &d->composite_sum : &d->content_sum, found, err) != 0)
        return -1;
    if (strcmp(strchr(found, ':'), strchr(expected, ':')) == 0)
        return 0;
    return dc_fail(err, DC_CORRUPT, 0,
                   "its checksum is %.*s%.65s, but the source lists %.72s; the file was "
                   "damaged at the source or in transit",
                   (int)strcspn(expected, ":"), expected, strchr(found, ':'), expected);
}

bool file_digest_from_base64(const char *algorithm, const char *coded, char ret[DC_DIGEST_TEXT])
{
    static const struct {
        const char *name;
        size_t bytes;
    } known[] = {{"crc32", 4}, {"crc32c", 4},  {"crc64nvme", 8}, {"md5", 16},
                 {"sha1", 20}, {"sha256", 32}, {"sha512", 64}};
    dc_autofree char *raw = NULL;
    struct dc_err ignored = {0};
    size_t k = 0, len = 0;

    while (k < DC_LEN(known) && strcasecmp(algorithm, known[k].name) != 0)
        k++;
    if (k == DC_LEN(known) || !coded || dc_base64_decode(coded, &raw, &len, &ignored) != 0 ||
        len != known[k].bytes)
        return false;
    int n = snprintf(ret, DC_DIGEST_TEXT, "%s:", known[k].name);
    (void)dc_hex_encode(raw, len, ret + n);
    return true;
}
