// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/xva.c - one disk of an XVA, in one pass.
 *
 *   ova.xml -> next file -> [zeros ->] block -> next file -> checksum -> next file ...
 */
#include "wrapper/xva.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "source/source.h"
#include "wrapper/disk_selection.h"
#include "xml/xml.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#define METADATA "ova.xml"
/* Real files have about 100 KiB, including UEFI variables and TPM state. */
#define METADATA_MAX (4 * DC_MIB)
#define AGAIN        "; fetch or export it again"

enum {
    DRIVES_MAX = 256, /* A VM has at most 255 disks. */
    VALUE_SIZE = 128,
    BLOCK_DIGITS = 8,
    SUM_MAX_BYTES = 64, /* Enough for 40 digits and a newline. */
};

/* --- Parsing ova.xml: {version, objects: [{class, id, snapshot: {...}}]} --- */

/* A Xen virtual disk image (VDI). The strings point into the XML document. */
struct xva_object {
    const char *id, *label, *size;
};

struct xva_metadata {
    struct xva_object images[DRIVES_MAX];
    const char *in_cd_drive[DRIVES_MAX];
    size_t n_images, n_cds;
};

static const struct dc_xml_element *find_member(const struct dc_xml_element *value,
                                                const char *name)
{
    dc_xml_foreach (dc_xml_child(value, "struct"), "member", member)
        if (strcmp(dc_xml_text(member, "name"), name) == 0)
            return dc_xml_child(member, "value");
    return NULL;
}

/* Returns a member's text, which is either directly in <value> or in a nested type element. */
static const char *get_text(const struct dc_xml_element *value, const char *name)
{
    const struct dc_xml_element *member = find_member(value, name);

    if (member && member->first)
        member = member->first;
    return member && member->text.data ? member->text.data : "";
}

/*
 * Collects the disk images (VDIs), and those that a drive (VBD) attaches as a CD. Skips the VDI
 * with a suspended VM's memory.
 */
static int list_images(const struct dc_xml *xml, struct xva_metadata *m, struct dc_err *err)
{
    const struct dc_xml_element *objects =
        dc_xml_child(find_member(xml->root, "objects"), "array");

    if (!xml->is_whole)
        return dc_fail(err, DC_CORRUPT, 0, METADATA " of the XVA is damaged" AGAIN);
    dc_xml_foreach (dc_xml_child(objects, "data"), "value", object) {
        const struct dc_xml_element *snapshot = find_member(object, "snapshot");
        const char *class = get_text(object, "class"), *type = get_text(snapshot, "type");

        if (m->n_images == DRIVES_MAX || m->n_cds == DRIVES_MAX)
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "the XVA has more than %d disks; export one VM", DRIVES_MAX - 1);
        if (strcmp(class, "VDI") == 0 && strcmp(type, "suspend") != 0)
            m->images[m->n_images++] =
                (struct xva_object){get_text(object, "id"), get_text(snapshot, "name_label"),
                                    get_text(snapshot, "virtual_size")};
        if (strcmp(class, "VBD") == 0 && strcasecmp(type, "CD") == 0)
            m->in_cd_drive[m->n_cds++] = get_text(snapshot, "VDI");
    }
    return 0;
}

/* CD images are listed in ova.xml, but their data is not exported. */
static bool is_disk(const struct xva_metadata *m, const struct xva_object *image)
{
    for (size_t i = 0; i < m->n_cds; i++) {
        if (strcmp(m->in_cd_drive[i], image->id) == 0)
            return false;
    }
    return true;
}

static int fail_disk_selection(const struct xva_metadata *m, const char *wanted, size_t matches,
                               struct dc_err *err)
{
    char names[300] = "";
    size_t len = 0;

    for (size_t i = 0; i < m->n_images && len < sizeof names; i++) {
        const struct xva_object *image = &m->images[i];
        char size[DC_SIZE_TEXT];
        uint64_t bytes = 0;

        (void)dc_parse_u64(image->size, &bytes);
        if (is_disk(m, image))
            len += (size_t)snprintf(names + len, sizeof names - len, "%s%s (%s, \"%.40s\")",
                                    len > 0 ? ", " : "", image->id, dc_size_text(bytes, size),
                                    image->label);
    }
    if (len == 0)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the XVA lists no disk; export the VM with its disks");
    if (matches == 0)
        return dc_fail(err, DC_NOT_FOUND, 0, "the XVA has no disk %.100s; it contains: %s",
                       wanted, names);
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the XVA contains several disks: %s; " DC_SELECT_DISK_ADVICE, names);
}

static int choose_disk(const char *text, const char *wanted, struct dc_archive_member *ret,
                       struct dc_err *err)
{
    dc_autofree struct xva_metadata *m = calloc(1, sizeof *m);
    DC_AUTO(dc_xml_done) struct dc_xml xml = dc_xml_parse(text);
    const struct xva_object *disk = NULL;
    size_t matches = 0;
    uint64_t bytes = 0;

    if (!m)
        return dc_fail(err, DC_NO_MEMORY, 0, "disks of an XVA");
    if (list_images(&xml, m, err) != 0)
        return -1;
    for (const struct xva_object *image = m->images; image < m->images + m->n_images; image++) {
        if (is_disk(m, image) &&
            (!wanted || strcmp(wanted, image->id) == 0 || strcmp(wanted, image->label) == 0)) {
            disk = image;
            matches++;
        }
    }
    if (matches != 1)
        return fail_disk_selection(m, wanted, matches, err);
    if (!dc_parse_u64(disk->size, &bytes) || bytes == 0 || bytes > INT64_MAX)
        return dc_fail(err, DC_CORRUPT, 0, METADATA " of the XVA has no size for %s" AGAIN,
                       disk->id);
    *ret = (struct dc_archive_member){.bytes = bytes, .is_xva_disk = true};
    (void)snprintf(ret->name, sizeof ret->name, "%s", disk->id);
    return 0;
}

/* --- The files of the tar --- */

enum xva_sum { XVA_SUM_UNKNOWN, XVA_SUM_XXH64, XVA_SUM_SHA1 };

struct xva {
    enum { XVA_AT_START, XVA_IN_METADATA, XVA_IN_BLOCKS, XVA_IN_SUM } state;
    char directory[VALUE_SIZE];
    uint64_t bytes, pos;  /* Disk size, and bytes delivered. */
    uint64_t block_bytes; /* Size of the first block, and of every omitted one. */
    uint64_t blocks;      /* Next expected block number. */
    uint64_t zeros, left; /* Zeros to deliver before the current block, and bytes left in it. */
    bool unchecked;       /* The last block's checksum has not been read yet. */
    /* Both kinds are computed until the first checksum file shows which is used. */
    enum xva_sum sum;
    XXH64_state_t xxh64;
    struct dc_digest *sha1;
    char *text; /* Content of ova.xml or of a checksum file. */
    size_t text_bytes, text_have;
};

bool dc_wrapper_is_xva(const void *head, size_t len)
{
    return len > DC_TAR_BLOCK &&
           (memcmp(head, METADATA, sizeof METADATA) == 0 ||
            memcmp(head, "./" METADATA, sizeof "./" METADATA) == 0) &&
           memmem(head, len, "<struct>", strlen("<struct>"));
}

int xva_new(struct xva **ret, struct dc_err *err)
{
    *ret = calloc(1, sizeof **ret);
    return *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "XVA");
}

void xva_free(struct xva *x)
{
    if (!x)
        return;
    dc_digest_free(x->sha1);
    free(x->text);
    free(x);
}

static enum dc_pull next_file(struct wrapper_files *f, struct wrapper_reader *r,
                              struct dc_archive_member *ret, struct dc_err *err)
{
    enum dc_pull got = files_next(f, r, ret, err);
    const bool dense = ret->sparse.kind == DC_TAR_DENSE;

    dc_tar_sparse_done(&ret->sparse);
    if (got != DC_PULL_SPAN || dense)
        return got;
    (void)dc_fail(err, DC_UNSUPPORTED, 0,
                  "%.100s in the XVA is a sparse file; pack it without --sparse", ret->name);
    return DC_PULL_FAIL;
}

static int begin_text(struct xva *x, const struct dc_archive_member *file, uint64_t most,
                      struct dc_err *err)
{
    if (file->bytes > most)
        return dc_fail(err, DC_CORRUPT, 0,
                       "%.100s in the XVA has %" PRIu64 " bytes, expected %" PRIu64
                       " at most" AGAIN,
                       file->name, file->bytes, most);
    free(x->text);
    x->text_bytes = (size_t)file->bytes;
    x->text_have = 0;
    x->text = calloc(1, x->text_bytes + 1);
    return x->text ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "%.100s of an XVA", file->name);
}

static enum dc_pull fail_truncated(const struct xva *x, struct dc_err *err)
{
    if (x->bytes == 0)
        (void)dc_fail(err, DC_CORRUPT, 0, "the XVA ends inside " METADATA AGAIN);
    else if (x->blocks == 0)
        (void)dc_fail(
            err, DC_CORRUPT, 0,
            "the XVA has no data for %s: it is truncated, or contains only metadata" AGAIN,
            x->directory);
    else
        (void)dc_fail(err, DC_CORRUPT, 0,
                      "the XVA ends too early, after %" PRIu64 " of %" PRIu64
                      " bytes of %s" AGAIN,
                      x->pos, x->bytes, x->directory);
    return DC_PULL_FAIL;
}

static enum dc_pull read_text(struct xva *x, struct wrapper_reader *r, struct dc_err *err)
{
    enum dc_pull got = reader_collect(r, x->text, x->text_bytes, &x->text_have, err);

    return got == DC_PULL_END ? fail_truncated(x, err) : got;
}

enum dc_pull xva_find(struct xva *x, struct wrapper_files *f, struct wrapper_reader *r,
                      const char *wanted, struct dc_archive_member *ret, struct dc_err *err)
{
    if (x->state == XVA_AT_START) {
        struct dc_archive_member file = {0};
        enum dc_pull got = next_file(f, r, &file, err);

        if (got != DC_PULL_SPAN)
            return got == DC_PULL_END ? fail_truncated(x, err) : got;
        if (begin_text(x, &file, METADATA_MAX, err) != 0)
            return DC_PULL_FAIL;
        x->state = XVA_IN_METADATA;
    }
    enum dc_pull got = read_text(x, r, err);
    if (got != DC_PULL_SPAN)
        return got;
    if (choose_disk(x->text, wanted, ret, err) != 0)
        return DC_PULL_FAIL;
    (void)snprintf(x->directory, sizeof x->directory, "%.*s", VALUE_SIZE - 1, ret->name);
    x->bytes = ret->bytes;
    x->state = XVA_IN_BLOCKS;
    return got;
}

/* --- Blocks --- */

static int fail_block(const struct xva *x, uint64_t number, const char *what,
                      struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0, "the block %s/%08" PRIu64 " of the XVA %s" AGAIN,
                   x->directory, number, what);
}

/*
 * Returns true if the last block lacks a checksum although earlier ones had one. The oldest
 * exports have none at all.
 */
static bool is_block_checksum_missing(const struct xva *x)
{
    return x->unchecked && x->sum != XVA_SUM_UNKNOWN;
}

static int begin_block(struct xva *x, uint64_t number, uint64_t bytes, struct dc_err *err)
{
    if (is_block_checksum_missing(x))
        return fail_block(x, x->blocks - 1, "has no checksum", err);
    if (x->blocks == 0 && (number > 0 || bytes == 0))
        return fail_block(x, 0, "is missing, or not the first", err);
    if (number < x->blocks)
        return fail_block(x, number, "is out of order", err);
    if (x->blocks == 0)
        x->block_bytes = bytes;
    if (!dc_mul(number - x->blocks, x->block_bytes, &x->zeros) || x->zeros >= x->bytes - x->pos)
        return fail_block(x, number, "is past the end of the disk", err);
    x->blocks = number + 1;
    x->left = bytes;
    x->unchecked = true;
    (void)XXH64_reset(&x->xxh64, 0);
    dc_digest_free(dc_steal(x->sha1));
    return x->sum == XVA_SUM_XXH64 ? 0 : dc_digest_new("sha1", &x->sha1, err);
}

static int handle_file(struct xva *x, const struct dc_archive_member *file, struct dc_err *err)
{
    const char *name = skip_dot_slash(file->name);
    const size_t directory = strlen(x->directory);

    if (strncmp(name, x->directory, directory) != 0 || name[directory] != '/' ||
        strspn(name + directory + 1, "0123456789") != BLOCK_DIGITS)
        return 0;
    const uint64_t number = strtoull(name + directory + 1, NULL, 10);
    const char *ending = name + directory + 1 + BLOCK_DIGITS;
    if (!ending[0])
        return begin_block(x, number, file->bytes, err);
    const enum xva_sum sum = strcmp(ending, ".xxhash") == 0     ? XVA_SUM_XXH64
                             : strcmp(ending, ".checksum") == 0 ? XVA_SUM_SHA1
                                                                : XVA_SUM_UNKNOWN;
    if (number >= x->blocks)
        return fail_block(x, number, "is missing, or comes after its checksum", err);
    /* Some tools write both kinds of checksum. Use only the first. */
    if (sum == XVA_SUM_UNKNOWN || (x->sum != XVA_SUM_UNKNOWN && sum != x->sum))
        return 0;
    if (number + 1 != x->blocks)
        return fail_block(x, number, "has its checksum out of order", err);
    x->sum = sum;
    x->state = XVA_IN_SUM;
    return begin_text(x, file, SUM_MAX_BYTES, err);
}

static int compare_sum(struct xva *x, struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT];

    if (x->sum == XVA_SUM_XXH64)
        (void)snprintf(digest, sizeof digest, "xxh64:%016" PRIx64,
                       (uint64_t)XXH64_digest(&x->xxh64));
    else if (dc_digest_finish(x->sha1, digest, err) != 0)
        return -1;
    x->text[strcspn(x->text, " \r\n")] = '\0';
    x->unchecked = false;
    x->state = XVA_IN_BLOCKS;
    if (strcasecmp(digest + strcspn(digest, ":") + 1, x->text) == 0)
        return 0;
    return fail_block(x, x->blocks - 1, "does not match its checksum", err);
}

/* Delivers data from the current block. The last block may be padded with zeros. */
static enum dc_pull read_block(struct xva *x, struct wrapper_reader *r, struct dc_span *span,
                               struct dc_err *err)
{
    const uint8_t *data = NULL;
    size_t len = 0;
    enum dc_pull got = reader_peek(r, &data, &len, err);

    if (got != DC_PULL_SPAN)
        return got == DC_PULL_END ? fail_truncated(x, err) : got;
    len = (size_t)DC_MIN((uint64_t)len, x->left);
    len = DC_MIN(len, span->cap);
    const size_t inside = (size_t)DC_MIN((uint64_t)len, x->bytes - x->pos);
    if (inside < len && !dc_all_zero(data + inside, len - inside)) {
        (void)fail_block(x, x->blocks - 1, "has data past the end of the disk", err);
        return DC_PULL_FAIL;
    }
    if (x->sum != XVA_SUM_SHA1)
        (void)XXH64_update(&x->xxh64, data, len);
    if (x->sha1 && dc_digest_add(x->sha1, data, len, err) != 0)
        return DC_PULL_FAIL;
    memcpy(span->buf, data, inside);
    span->kind = DC_SPAN_DATA;
    span->len = inside;
    x->left -= len;
    reader_consume(r, len);
    return got;
}

/* Performs one step. DC_PULL_SPAN means progress, even if `span->len` is 0. */
static enum dc_pull take_step(struct xva *x, struct wrapper_files *f, struct wrapper_reader *r,
                              struct dc_span *span, struct dc_err *err)
{
    enum dc_pull got;

    if (x->state == XVA_IN_SUM) {
        got = read_text(x, r, err);
        return got == DC_PULL_SPAN && compare_sum(x, err) != 0 ? DC_PULL_FAIL : got;
    }
    if (x->zeros > 0) {
        span->kind = DC_SPAN_ZERO;
        span->len = dc_source_zero_span_length(span, x->zeros);
        x->zeros -= span->len;
        return DC_PULL_SPAN;
    }
    if (x->left > 0)
        return read_block(x, r, span, err);
    struct dc_archive_member file = {0};
    got = next_file(f, r, &file, err);
    if (got == DC_PULL_END && (x->pos < x->bytes || is_block_checksum_missing(x)))
        return fail_truncated(x, err);
    return got == DC_PULL_SPAN && handle_file(x, &file, err) != 0 ? DC_PULL_FAIL : got;
}

enum dc_pull xva_pull(struct xva *x, struct wrapper_files *f, struct wrapper_reader *r,
                      struct dc_span *span, struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;

    for (span->len = 0; got == DC_PULL_SPAN && span->len == 0;)
        got = take_step(x, f, r, span, err);
    span->off = x->pos;
    x->pos += span->len;
    return got;
}
