// SPDX-License-Identifier: Apache-2.0
/* fill/fill_spec.c - validates and copies a fill's spec before anything is opened. */
#include "fill/fill_spec.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "chain/names.h"
#include "decant/cleanup.h"
#include "files/file_options.h"
#include "format/image_format.h"
#include "location/source_kinds.h"
#include "net/signed_url.h"

static int check_target(const struct dc_fill_spec *spec, struct dc_err *err)
{
    if (!spec->target_path || !spec->target_path[0])
        return dc_fail(err, DC_BAD_INPUT, 0, "the fill has no target");
    switch (spec->target) {
    case DC_TARGET_DEVICE:
    case DC_TARGET_FILE:
    case DC_TARGET_DIRECTORY:
        break;
    default:
        return dc_fail(err, DC_BAD_INPUT, 0, "unknown target kind %d", (int)spec->target);
    }
    if (spec->preallocate && spec->target == DC_TARGET_DIRECTORY)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "only files and block devices can be preallocated");
    if (spec->zero_limit % 4096 != 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "zero_limit must be a multiple of 4096");
    if (spec->keep_tail && spec->target != DC_TARGET_DEVICE)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "keeping the space after the image applies only to block devices");
    if (spec->target == DC_TARGET_DIRECTORY && spec->journal_path &&
        !dc_chain_has_blocks(spec->source.url, spec->source.compression))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "an archive cannot be resumed, unless it is a backup");
    if (spec->verify && dc_source_has_trait(&spec->source, DC_TRAIT_TREE))
        return dc_fail(err, DC_BAD_INPUT, 0, "only disks and archives can be read back");
    return 0;
}

static int check_source(const struct dc_fill_spec *spec, struct dc_err *err)
{
    const char *format = spec->format;
    char names[DC_IMAGE_NAMES];

    if (format && strcmp(format, "raw") != 0 && !dc_image_format_find(format))
        return dc_fail(err, DC_BAD_INPUT, 0, "format %s is not known; expected %s", format,
                       dc_image_format_names("or", names));
    if (spec->source.compression &&
        ((format && strcmp(format, "raw") != 0) || spec->source.disk))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a source with an explicit compression is copied as raw data; remove "
                       "the format and disk options");
    if (spec->journal_path && dc_source_has_trait(&spec->source, DC_TRAIT_PIPE))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a stream cannot be read again, so a journal cannot be used; omit the "
                       "journal, or use a file or a URL");
    if (spec->memory_bytes != 0 && spec->memory_bytes < DC_MIB)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the memory limit of %" PRIu64 " bytes is too low; expected 1Mi or more",
                       spec->memory_bytes);
    return 0;
}

/*
 * Parses the checksum option. "sha256" only computes a digest, and "sha256:HEX" also verifies
 * it.
 */
static int parse_checksum(const char *checksum, struct fill_request *a, struct dc_err *err)
{
    char taken[DC_DIGEST_TEXT];

    if (!checksum)
        return 0;
    if (dc_checksum_parse_or_algorithm(checksum, taken, err) != 0)
        return -1;
    (void)snprintf(a->algorithm, sizeof a->algorithm, "%.*s", (int)strcspn(taken, ":"), taken);
    if (strchr(taken, ':'))
        memcpy(a->checksum, taken, sizeof taken);
    return 0;
}

static int copy_request(const struct dc_fill_spec *spec, struct fill_request *a,
                        struct dc_err *err)
{
    a->spec = *spec;
    a->verifies_files = spec->verify && spec->target == DC_TARGET_DIRECTORY;
    a->spec.verify = spec->verify && !a->verifies_files;
    a->spec.sums_content = spec->sums_content && spec->target != DC_TARGET_DIRECTORY;
    (void)snprintf(a->id, sizeof a->id, "%s", spec->id ? spec->id : "-");
    /* Stored in normalized form in `a->checksum` and `a->algorithm`. */
    a->spec.checksum = NULL;
    return dc_fields_deep_copy(dc_fill_fields, &a->spec, &a->packed, err);
}

/*
 * Hashes the URL and the name of the selected disk. A NULL `url` means that the caller failed
 * to allocate it.
 */
static int hash_source_name(const char *url, const char *disk, char ret[DC_SHA256_HEX],
                            struct dc_err *err)
{
    dc_autofree char *name =
        url ? dc_asprintf("%s%s%s", url, disk && disk[0] ? "\n" : "", disk ? disk : "") : NULL;

    return name ? dc_sha256_hex(name, strlen(name), ret, err)
                : dc_fail(err, DC_NO_MEMORY, 0, "fill");
}

/*
 * Computes the two hashes that identify the source in the journal. `resource_name` ignores the
 * URL's signature, so that a renewed URL can resume. With an expected checksum it ignores the
 * whole query, since a different file would be detected.
 */
static int set_source_names(struct fill_request *a, struct dc_err *err)
{
    const struct dc_source_spec *source = &a->spec.source;
    const char *url = source->url ? source->url : "";
    dc_autofree char *resource =
        !dc_files_is_single(url) ? strdup(url)
        : a->checksum[0] ? dc_asprintf("%.*s %s", (int)strcspn(url, "?"), url, a->checksum)
                         : dc_url_remove_signature(url);

    if (hash_source_name(url, source->disk, a->source_name, err) != 0)
        return -1;
    return hash_source_name(resource, source->disk, a->resource_name, err);
}

int fill_request_make(const struct dc_fill_spec *spec, struct fill_request *ret,
                      struct dc_err *err)
{
    struct fill_request a = {.initial_bytes_per_s = spec->source.bytes_per_s};

    if (check_target(spec, err) != 0 || check_source(spec, err) != 0)
        return -1;
    if (copy_request(spec, &a, err) != 0 || parse_checksum(spec->checksum, &a, err) != 0 ||
        set_source_names(&a, err) != 0) {
        fill_request_done(&a);
        return -1;
    }
    *ret = a;
    return 0;
}

bool fill_request_matches(const struct fill_request *a, const struct fill_request *b)
{
    struct dc_fill_spec one = a->spec, other = b->spec;

    one.source.bytes_per_s = a->initial_bytes_per_s;
    other.source.bytes_per_s = b->initial_bytes_per_s;
    return dc_fields_same(dc_fill_fields, DC_FIELDS_SHARED, &one, &other) &&
           strcmp(a->checksum, b->checksum) == 0 && strcmp(a->algorithm, b->algorithm) == 0;
}

void fill_request_done(struct fill_request *a)
{
    dc_packed_done(&a->packed);
    *a = (struct fill_request){0};
}
