// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_stored_checksum.c - the headers in which an S3 store reports an object's checksum
 * and the sizes of its parts.
 */
#include "base/num.h"
#include "files/s3_checksum.h"
#include "fuzz/fuzz.h"
#include "lib/stages.h"
#include "net/http_head.h"

/* A fake store, which answers each request with the next headers from the input. */
struct store {
    struct lister l;
    const uint8_t *data;
    size_t size;
};

static void read_as_get(const struct file_entry *e, const struct dc_http_head *head)
{
    struct s3_checksum s = {0};

    s3_checksum_inspect_headers(&s, e, head);
    assert(s.parts.n == 0 && (s.state == CHECKSUM_DONE) == (s.digest[0] != '\0'));
}

__typeof__(lister_open_file) __wrap_lister_open_file;

int __wrap_lister_open_file(struct lister *l, const struct file_entry *e,
                            struct dc_source_options *options, struct dc_source **ret,
                            struct dc_err *err)
{
    struct store *s = dc_container_of(l, struct store, l);
    DC_AUTO(http_head_done) struct http_head h = {0};

    while (!h.complete && s->size > 0) {
        const uint8_t *end = memchr(s->data, '\n', s->size);
        const size_t len = end ? (size_t)(end - s->data) + 1 : s->size;

        http_head_parse_line(&h, (const char *)s->data, len);
        s->data += len;
        s->size -= len;
    }
    if (!h.complete)
        return dc_fail(err, DC_DENIED, 0, "no answer");
    options->on_head(options->arg, &h.parsed);
    read_as_get(e, &h.parsed);
    return dc_source_memory_open(NULL, &(struct dc_source_memory){.data = ""}, l->access.waker,
                                 ret, err);
}

/* The object is all zeros. */
static void sum_object(const struct s3_checksum *s, struct file_entry e)
{
    static const char zeros[7];
    struct file_digest d = {0};
    struct dc_err err = {0};

    for (unsigned i = 1; i < s->parts.n; i++)
        assert(s->parts.ends[i - 1] <= s->parts.ends[i]);
    assert(s->parts.n == 0 || s->parts.ends[s->parts.n - 1] == e.size);
    e.digest = s->digest;
    assert(file_digest_init(&d, &e, NULL, &s->parts, &err) == 0);
    for (uint64_t at = 0; at < e.size; at += sizeof zeros)
        assert(file_digest_add(&d, at, zeros, (size_t)DC_MIN(e.size - at, sizeof zeros),
                               &err) == 0);
    assert(d.part == s->parts.n);
    assert(file_digest_compare(&d, &err) == 0 || err.kind == DC_CORRUPT);
    file_digest_done(&d);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const unsigned choice = fuzz_choice(&data, &size);
    const struct file_entry e = {.size = 1 + choice / 2,
                                 .version = choice & 1 ? "\"a\"" : "\"a-2\""};
    struct store store = {.data = data, .size = size};
    struct s3_checksum s = {0};
    struct dc_err err = {0};

    do { /* a second time for the real sizes of guessed parts */
        s.state = CHECKSUM_QUERYING;
        if (s3_checksum_step(&s, &store.l, &e, &err) != DC_PULL_END)
            break;
        if (s.digest[0])
            sum_object(&s, e);
    } while (s.parts.are_guessed);
    s3_checksum_done(&s);
    return 0;
}
