// SPDX-License-Identifier: Apache-2.0
/* source/http/file_version.c - compares versions of a file. */
#include "source/http/file_version.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "source/source.h"

static bool is_known_to_differ(const char *known, const char *seen)
{
    return known[0] && strcmp(known, seen) != 0;
}

enum dc_version_match dc_version_compare(const struct dc_version *known,
                                         const struct dc_version *seen)
{
    if (known->bytes > 0 && seen->bytes > 0 && known->bytes != seen->bytes)
        return DC_VERSION_RESIZED;
    return is_known_to_differ(known->etag, seen->etag) ||
                   is_known_to_differ(known->date, seen->date)
               ? DC_VERSION_DOUBTFUL
               : DC_VERSION_SAME;
}

bool dc_version_has_nginx_etag(const struct dc_version *v)
{
    const size_t date_digits = 8;
    char size[24];

    (void)snprintf(size, sizeof size, "-%" PRIx64 "\"", v->bytes);
    return v->etag[0] == '"' && strspn(v->etag + 1, "0123456789abcdef") == date_digits &&
           strcmp(v->etag + 1 + date_digits, size) == 0;
}

bool dc_version_needs_etag(const struct dc_version *v)
{
    return v->etag[0] && !dc_version_has_nginx_etag(v);
}

void dc_version_print(const struct dc_version *v, char ret[DC_VERSION_TEXT])
{
    (void)snprintf(ret, DC_VERSION_TEXT, "%s%s%s", v->etag, v->etag[0] && v->date[0] ? " " : "",
                   v->date);
}

struct dc_version dc_version_parse(const char *text, uint64_t bytes)
{
    const char *quote = strrchr(text, '"'), *date = quote ? quote + 1 : text;
    struct dc_version v = {.bytes = bytes};

    (void)snprintf(v.etag, sizeof v.etag, "%.*s", (int)(date - text), text);
    (void)snprintf(v.date, sizeof v.date, "%s", date + (*date == ' '));
    return v;
}

const char *dc_version_get_condition(const struct dc_version *v)
{
    return v->etag[0] == '"' ? v->etag : v->date;
}

const char *dc_version_choose_validators(const char *all, const char *single)
{
    return all[0] ? all : single;
}

const char *dc_source_get_validators(const struct dc_source *src)
{
    return dc_version_choose_validators(src->validators, src->info.validator);
}

void dc_source_copy_version(struct dc_source *src, const struct dc_source *inner)
{
    memcpy(src->info.validator, inner->info.validator, sizeof src->info.validator);
    memcpy(src->validators, inner->validators, sizeof src->validators);
    src->has_weak_version = inner->has_weak_version;
}

enum dc_pull dc_source_check_unchanged(struct dc_source *src, struct dc_err *err)
{
    return src->check_unchanged ? src->check_unchanged(src, err) : DC_PULL_END;
}
