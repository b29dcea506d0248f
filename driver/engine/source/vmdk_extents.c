// SPDX-License-Identifier: Apache-2.0
/*
 * source/vmdk_extents.c - concatenates the extent files listed in a VMDK descriptor into one
 * source.
 *
 * A first pass reads one sector of each file to learn its size, version and header. The files
 * are then read one at a time, and must still have those versions.
 *
 * Seeking works even without range requests: the file is then read from its start, and forward
 * seeks skip data.
 */
#include "source/vmdk_extents.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"
#include "location/spec_fields.h"
#include "net/http.h"
#include "source/sibling_file.h"

#define VALIDATOR "extents:"
enum { MAX_PROBES = 4 }; /* Files probed concurrently. A disk may have a thousand. */

struct extent_files {
    struct dc_source src;
    struct dc_loop *loop;
    struct dc_waker waker;
    struct dc_source_copy spec;
    struct dc_source_options options; /* Options for reading the extent files. */
    bool owns_http;
    struct dc_vmdk_layout *layout;

    /* The probe of extent i is at index i % MAX_PROBES. */
    struct dc_source *probes[MAX_PROBES];
    size_t probed, started;       /* Number of extent probes finished and started. */
    uint8_t head[DC_VMDK_SECTOR]; /* First sector of the extent being probed. */
    size_t have;

    uint64_t pos, end;             /* Next offset to deliver, and end of the range to read. */
    struct dc_vmdk_extent *extent; /* The extent that `file` belongs to. */
    struct dc_source *file;        /* The open extent file, or NULL. */
    /* Next offset in `file`, and end of the range requested from it. */
    uint64_t file_pos, file_end;
    bool is_checking; /* `file` has been read, and is being checked for changes. */
};

bool dc_extents_is_validator(const char *validator)
{
    return validator && strncmp(validator, VALIDATOR, strlen(VALIDATOR)) == 0;
}

static int open_file(struct extent_files *s, const struct dc_vmdk_extent *x,
                     struct dc_source **ret, struct dc_err *err)
{
    dc_autofree char *url = source_sibling_locate(&s->spec.spec, x->name, err);
    struct dc_source_options options = s->options;
    struct dc_source_spec spec = s->spec.spec;

    if (!url)
        return -1;
    spec.url = url;
    options.validator = x->validators[0] ? x->validators : NULL;
    options.total_bytes = x->file_bytes;
    return (dc_source_has_trait(&spec, DC_TRAIT_PATH)
                ? dc_source_file_open
                : dc_source_http_open)(s->loop, &spec, &options, s->waker, ret, err);
}

static void close_file(struct extent_files *s, struct dc_source **file)
{
    if (!*file)
        return;
    s->src.retries += (*file)->retries;
    dc_stage_close(&dc_steal(*file)->st);
}

static enum dc_pull fail_extent(const struct dc_vmdk_extent *x, struct dc_err *err)
{
    (void)dc_wrap(err, "the extent %.150s", x->name);
    return DC_PULL_FAIL;
}

/* --- Probing the extent files --- */

static enum dc_pull fail_probe(const struct extent_files *s, const struct dc_vmdk_extent *x,
                               struct dc_err *err)
{
    const struct dc_err why = *err;
    const bool signs = why.kind == DC_DENIED &&
                       dc_source_has_trait(&s->spec.spec, DC_TRAIT_WEB) &&
                       strchr(s->spec.spec.url, '?');

    if (why.kind != DC_NOT_FOUND && !signs)
        return fail_extent(x, err);
    (void)dc_wrap(
        err, "the VMDK descriptor needs the file %.150s next to it%s", x->name,
        signs ? " (a signed URL gives access to one file only: pack all files into a tar)"
              : "");
    return DC_PULL_FAIL;
}

static enum dc_pull read_head(struct extent_files *s, struct dc_source *file,
                              struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;

    while (got == DC_PULL_SPAN) {
        uint8_t piece[DC_VMDK_SECTOR] = {0};
        struct dc_span span = {.buf = piece, .cap = sizeof piece};

        got = dc_stage_pull(&file->st, &span, err);
        size_t len = got == DC_PULL_SPAN ? DC_MIN(span.len, sizeof s->head - s->have) : 0;
        memcpy(s->head + s->have, piece, len);
        s->have += len;
    }
    memcpy(s->src.wait_reason, file->wait_reason, sizeof s->src.wait_reason);
    return got;
}

static int record_extent_info(struct extent_files *s, struct dc_vmdk_extent *x,
                              const struct dc_source *file, struct dc_err *err)
{
    const uint64_t bytes = file->info.served_bytes;

    if (bytes == 0 && s->have > 0)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the server does not report its size; put the descriptor and all extents "
            "into a tar, and serve that");
    if (x->kind == DC_EXTENT_FLAT && bytes < x->offset + x->bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "it has %" PRIu64 " bytes, but the descriptor specifies %" PRIu64
                       "; fetch the file again",
                       bytes, x->offset + x->bytes);
    if (x->kind == DC_EXTENT_SPARSE &&
        dc_vmdk_extent_parse(s->head, s->have, bytes, x->bytes, &x->header, err) != 0)
        return -1;
    if (bytes > INT64_MAX - s->src.info.served_bytes)
        return dc_fail(err, DC_CORRUPT, 0, "it has an invalid size of %" PRIu64 " bytes",
                       bytes);
    x->file_bytes = bytes;
    x->seekable = file->info.seekable;
    memcpy(x->validator, file->info.validator, sizeof x->validator);
    (void)snprintf(x->validators, sizeof x->validators, "%s", dc_source_get_validators(file));
    s->src.has_weak_version |= file->has_weak_version;
    s->src.has_mirror_etag |= file->has_mirror_etag;
    return 0;
}

static int add_to_hash(char sum[DC_SHA256_HEX], uint64_t bytes, const char *validator,
                       struct dc_err *err)
{
    char text[DC_SHA256_HEX + 24 + DC_VERSION_TEXT];

    (void)snprintf(text, sizeof text, "%s %" PRIu64 " %s", sum, bytes, validator);
    return dc_sha256_hex(text, strlen(text), sum, err);
}

/*
 * Builds the source's validator by hashing those of all files in turn. Leaves it empty if any
 * file lacks one.
 */
static int join_validators(struct extent_files *s, struct dc_err *err)
{
    char sum[DC_SHA256_HEX], of_all[DC_SHA256_HEX];

    memcpy(sum, s->layout->digest, sizeof sum);
    memcpy(of_all, sum, sizeof sum);
    for (size_t i = 0; i < s->layout->n; i++) {
        const struct dc_vmdk_extent *x = &s->layout->extents[i];

        if (x->name && !x->validator[0])
            return 0;
        if (add_to_hash(sum, x->file_bytes, x->validator, err) != 0 ||
            add_to_hash(of_all, x->file_bytes, x->validators, err) != 0)
            return -1;
    }
    (void)snprintf(s->src.validators, sizeof s->src.validators, "\"%s\"", of_all);
    (void)snprintf(s->src.info.validator, sizeof s->src.info.validator, VALIDATOR "%s", sum);
    return 0;
}

static enum dc_pull start_probes(struct extent_files *s, struct dc_err *err)
{
    for (; s->started < DC_MIN(s->layout->n, s->probed + MAX_PROBES); s->started++) {
        const struct dc_vmdk_extent *x = &s->layout->extents[s->started];
        struct dc_source **look = &s->probes[s->started % MAX_PROBES];

        if (x->name && (open_file(s, x, look, err) != 0 ||
                        dc_stage_seek(&(*look)->st, 0, sizeof s->head, err) != 0))
            return fail_probe(s, x, err);
    }
    return DC_PULL_SPAN;
}

enum dc_pull dc_source_extents_probe(struct dc_source *src, struct dc_err *err)
{
    struct extent_files *s = (struct extent_files *)src;

    for (; s->probed < s->layout->n; s->probed++) {
        struct dc_vmdk_extent *x = &s->layout->extents[s->probed];
        struct dc_source **look = &s->probes[s->probed % MAX_PROBES];

        if (start_probes(s, err) == DC_PULL_FAIL)
            return DC_PULL_FAIL;
        enum dc_pull got = *look ? read_head(s, *look, err) : DC_PULL_END;
        if (got == DC_PULL_WAIT)
            return got;
        if (got == DC_PULL_FAIL || (*look && record_extent_info(s, x, *look, err) != 0))
            return fail_probe(s, x, err);
        close_file(s, look);
        s->have = 0;
        x->file_off = src->info.served_bytes;
        src->info.served_bytes += x->file_bytes;
    }
    if (src->info.served_bytes == 0) {
        (void)dc_fail(err, DC_UNSUPPORTED, 0,
                      "the VMDK descriptor lists only ZERO extents; for an empty disk, use a "
                      "blank source");
        return DC_PULL_FAIL;
    }
    src->has_info = src->info.seekable = true;
    return join_validators(s, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
}

/* --- Reading --- */

static uint64_t count_bytes(const struct dc_vmdk_layout *layout)
{
    const struct dc_vmdk_extent *last = &layout->extents[layout->n - 1];

    return last->file_off + last->file_bytes;
}

/* Returns the extent whose file contains offset `s->pos`. */
static struct dc_vmdk_extent *find_file(const struct extent_files *s)
{
    size_t low = 0, high = s->layout->n;

    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;

        *(s->layout->extents[middle].file_off <= s->pos ? &low : &high) = middle;
    }
    return &s->layout->extents[low];
}

/*
 * Opens the file that contains `s->pos` and seeks there. An unseekable file is left at or
 * before that offset.
 */
static int seek_extent_file(struct extent_files *s, struct dc_err *err)
{
    struct dc_vmdk_extent *x = find_file(s);
    const uint64_t at = s->pos - x->file_off, end = DC_MIN(s->end - x->file_off, x->file_bytes);

    if (x != s->extent || (!x->seekable && at < s->file_pos))
        close_file(s, &s->file);
    s->extent = x;
    if (!s->file) {
        s->file_pos = 0;
        s->file_end = x->file_bytes;
        if (open_file(s, x, &s->file, err) != 0)
            return -1;
    }
    if (!x->seekable || (at == s->file_pos && end == s->file_end))
        return 0;
    s->file_pos = at;
    s->file_end = end;
    return dc_stage_seek(&s->file->st, at, end - at, err);
}

/*
 * Called at the end of a range. Pulls the end of a local file, which makes the file source
 * check for modifications.
 */
static enum dc_pull finish_file(struct extent_files *s, struct dc_err *err)
{
    char byte = 0;
    struct dc_span span = {.buf = &byte, .cap = 1};

    if (!dc_source_has_trait(&s->spec.spec, DC_TRAIT_PATH))
        return DC_PULL_SPAN;
    s->file_pos = s->file_end = s->extent->file_bytes;
    if (dc_stage_seek(&s->file->st, s->file_pos, 1, err) != 0)
        return DC_PULL_FAIL;
    return dc_stage_pull(&s->file->st, &span, err) == DC_PULL_FAIL ? DC_PULL_FAIL
                                                                   : DC_PULL_SPAN;
}

/*
 * Pulls from the open extent file. If the file is unseekable, the data may lie before `s->pos`.
 */
static enum dc_pull pull_file(struct extent_files *s, struct dc_span *span, struct dc_err *err)
{
    const uint64_t at = s->extent->file_off + s->file_pos;
    const uint64_t left =
        DC_MIN(s->file_end - s->file_pos, (at < s->pos ? s->pos : s->end) - at);
    struct dc_span part = {.buf = span->buf, .cap = (size_t)DC_MIN(left, span->cap)};
    enum dc_pull got = dc_stage_pull(&s->file->st, &part, err);

    memcpy(s->src.wait_reason, s->file->wait_reason, sizeof s->src.wait_reason);
    s->src.buffered = s->file->buffered;
    if (got == DC_PULL_END) {
        (void)dc_fail(err, DC_CHANGED, 0,
                      "it ends at byte %" PRIu64 ", but its earlier size was %" PRIu64,
                      s->file_pos, s->extent->file_bytes);
        return DC_PULL_FAIL;
    }
    if (got != DC_PULL_SPAN)
        return got;
    span->kind = part.kind;
    span->off = at;
    span->len = part.len;
    s->file_pos += part.len;
    return s->file_pos == s->file_end ? finish_file(s, err) : got;
}

/* Checks that the open file has not changed, and closes it. */
static enum dc_pull check_open_file(struct dc_source *src, struct dc_err *err)
{
    struct extent_files *s = (struct extent_files *)src;

    if (!s->file)
        return DC_PULL_END;
    const enum dc_pull got = dc_source_check_unchanged(s->file, err);

    s->is_checking = got == DC_PULL_WAIT;
    src->was_overwritten = s->file->was_overwritten;
    if (!s->is_checking)
        close_file(s, &s->file);
    return got;
}

static enum dc_pull extents_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct extent_files *s = (struct extent_files *)st;
    enum dc_pull got = DC_PULL_SPAN;

    s->end = DC_MIN(s->end, count_bytes(s->layout));
    if (s->pos >= s->end)
        return DC_PULL_END;
    /* After its tables, a file is opened again for its data, which compares its version. */
    if (s->is_checking || (s->src.reads_forward && find_file(s) != s->extent)) {
        got = check_open_file(&s->src, err);
        if (got != DC_PULL_END)
            return got;
    }
    do {
        got = seek_extent_file(s, err) == 0 ? pull_file(s, span, err) : DC_PULL_FAIL;
        if (got == DC_PULL_FAIL && s->file && s->file->ignores_ranges) {
            /* The server advertised ranges but does not honour them. Read sequentially. */
            dc_err_clear(err);
            close_file(s, &s->file);
            s->extent->seekable = false;
            got = DC_PULL_SPAN;
        }
    } while (got == DC_PULL_SPAN && (!s->file || span->off < s->pos));
    if (got != DC_PULL_SPAN)
        return got == DC_PULL_FAIL ? fail_extent(s->extent, err) : got;
    s->pos += span->len;
    s->src.pulled += span->len;
    return got;
}

static int extents_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct extent_files *s = (struct extent_files *)st;
    const uint64_t bytes = count_bytes(s->layout);

    if (off > bytes)
        return dc_fail(err, DC_BAD_INPUT, 0, "seek to %" PRIu64 " past the end at %" PRIu64,
                       off, bytes);
    s->pos = off;
    s->end = off + DC_MIN(len, bytes - off);
    return 0;
}

/* --- Opening and closing --- */

static void extents_close(struct dc_stage *st)
{
    struct extent_files *s = (struct extent_files *)st;

    for (size_t i = 0; i < MAX_PROBES; i++)
        close_file(s, &s->probes[i]);
    close_file(s, &s->file);
    if (s->owns_http)
        dc_http_free(s->options.http);
    dc_vmdk_layout_unref(s->layout);
    dc_source_copy_done(&s->spec);
    free(s);
}

static const struct dc_stage_ops extents_ops = {
    .name = "extents",
    .pull = extents_pull,
    .seek = extents_seek,
    .close = extents_close,
};

static void extents_close_at(struct extent_files **s)
{
    if (*s)
        extents_close(&(*s)->src.st);
}

int dc_source_extents_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                           const struct dc_source_options *options, struct dc_waker waker,
                           struct dc_vmdk_layout *layout, struct dc_source **ret,
                           struct dc_err *err)
{
    DC_AUTO(extents_close_at) struct extent_files *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "extents of a VMDK image");
    *s = (struct extent_files){.src.st.ops = &extents_ops,
                               .src.check_unchanged = check_open_file,
                               .loop = loop,
                               .waker = waker,
                               .options = *options,
                               .owns_http =
                                   !options->http && dc_source_has_trait(spec, DC_TRAIT_WEB),
                               .layout = dc_vmdk_layout_ref(layout),
                               .end = UINT64_MAX};
    if (options->head_bytes > 0) /* The caller of a probe does its own retries. */
        s->options.max_tries = 0;
    s->options.head_bytes = 0;
    s->options.max_kept_buffers = 0;
    if (dc_source_copy_make(spec, &s->spec, err) != 0 ||
        (s->owns_http && dc_http_new(loop, &s->options.http, err) != 0))
        return -1;
    *ret = &dc_steal(s)->src;
    return 0;
}
