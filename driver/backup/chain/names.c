// SPDX-License-Identifier: Apache-2.0
/* chain/names.c - the names and locations of a backup chain's objects. */
#include "chain/names.h"

#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/text.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"
#define UP              "../"
#define S3_VERSION      "versionId="
#define GOOGLE_VERSION  "generation="
#define OLDEST          "oldest" /* Matches DC_VERSION_OLDEST in store/object.h. */
#define URL_MAX         ((size_t)128 * 1024)

const char *const dc_chain_data_endings[] = {".zst",     ".gz",     DC_CHAIN_CHANGES,
                                             ".zst.age", ".gz.age", ".changes.age"};

static bool has_extension(const char *url, size_t end)
{
    const size_t len = strlen(DC_CHAIN_ENDING);

    return end > len && strncmp(url + end - len, DC_CHAIN_ENDING, len) == 0;
}

/*
 * Returns the offset where the URL's path ends, before any query or "#REGION". Some servers
 * take the path in the query, so a query that ends with the index extension counts as path.
 */
static size_t find_path_end(const char *url)
{
    if (!strstr(url, "://"))
        return strlen(url);
    return has_extension(url, strcspn(url, "#")) ? strcspn(url, "#") : strcspn(url, "?#");
}

/* Returns the start of the path component that ends at `end`. */
static size_t find_component_start(const char *url, size_t end)
{
    while (end > 0 && url[end - 1] != '/')
        end--;
    return end;
}

bool dc_chain_is_index(const char *url)
{
    return has_extension(url, find_path_end(url));
}

/* Returns the length of the valid name at the start of text, or 0. */
static size_t measure_valid_name(const char *text)
{
    size_t len = strspn(text, NAME_CHARACTERS);

    return text[0] == '.' || len > DC_CHAIN_NAME ? 0 : len;
}

bool dc_chain_is_name(const char *name)
{
    return name[0] && !name[measure_valid_name(name)];
}

bool dc_chain_is_reference(const char *text)
{
    if (strncmp(text, UP, strlen(UP)) != 0)
        return dc_chain_is_name(text);
    const char *directory = text + strlen(UP);
    size_t len = measure_valid_name(directory);
    return len > 0 && directory[len] == '/' && dc_chain_is_name(directory + len + 1);
}

bool dc_chain_is_version(const char *text)
{
    const size_t len = strspn(text, NAME_CHARACTERS "~%");

    return len > 0 && len <= DC_CHAIN_VERSION && !text[len];
}

size_t dc_chain_stem_length(const char *reference)
{
    for (size_t i = 0; i < DC_LEN(dc_chain_data_endings); i++)
        if (dc_ends_with(reference, dc_chain_data_endings[i]) &&
            dc_chain_is_reference(reference))
            return strlen(reference) - strlen(dc_chain_data_endings[i]);
    return 0;
}

bool dc_chain_has_second_stem(const char *reference)
{
    const size_t stem = dc_chain_stem_length(reference), len = strlen(DC_CHAIN_SECOND);

    return stem > len && strncmp(reference + stem - len, DC_CHAIN_SECOND, len) == 0;
}

size_t dc_chain_volume_length(const char *reference)
{
    return dc_chain_stem_length(reference) -
           (dc_chain_has_second_stem(reference) ? strlen(DC_CHAIN_SECOND) : 0);
}

char *dc_chain_table_reference(const char *data, struct dc_err *err)
{
    const size_t len = dc_chain_stem_length(data);

    if (len == 0) {
        (void)dc_fail(err, DC_NOT_FOUND, 0, "%.200s is not the data object of a chain", data);
        return NULL;
    }
    char *table = dc_asprintf("%.*s" DC_CHAIN_TABLE, (int)len, data);
    if (!table)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "name of an object");
    return table;
}

char *dc_chain_replace_extension(const char *url, const char *ending, struct dc_err *err)
{
    const size_t end = find_path_end(url) - strlen(DC_CHAIN_ENDING),
                 start = find_component_start(url, end);
    dc_autofree char *name = dc_asprintf("%.*s%s", (int)(end - start), url + start, ending);

    if (!name)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "name of an object");
    else if (!dc_chain_is_name(name))
        (void)dc_fail(err, DC_PRECONDITION, 0,
                      "the name of a chain may contain only letters, digits, '.', '-' and '_', "
                      "and must not begin with '.'");
    return err->kind == DC_OK ? dc_steal(name) : NULL;
}

/*
 * Appends the index URL's query and fragment to another object's URL. `version`, if not NULL,
 * replaces the index's version ID.
 */
static void add_query(struct dc_buf *url, const char *rest, const char *version, bool reads)
{
    const size_t name = strlen(S3_VERSION);
    char mark = '?';

    for (size_t len; *rest == '?' || *rest == '&'; rest += len) {
        len = strcspn(++rest, "&#");
        const bool is_s3 = strncmp(rest, S3_VERSION, name) == 0;
        const bool is_oldest = is_s3 && len == strlen(S3_VERSION OLDEST) &&
                               strncmp(rest + name, OLDEST, len - name) == 0;

        if (is_s3 && version)
            (void)dc_buf_addf(url, "%c" S3_VERSION "%s", mark, version);
        else if (is_s3 ? reads && is_oldest
                       : strncmp(rest, GOOGLE_VERSION, strlen(GOOGLE_VERSION)) != 0)
            (void)dc_buf_addf(url, "%c%.*s", mark, (int)len, rest);
        else
            continue;
        mark = '&';
    }
    (void)dc_buf_adds(url, rest);
}

static char *locate_object(const char *url, const char *reference, const char *version,
                           bool reads, struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(URL_MAX);
    const char *scheme = strstr(url, "://");
    const size_t end = find_path_end(url);
    size_t directory = find_component_start(url, end);

    /* Only file systems resolve "..", so do it here for URLs. */
    if (scheme && strncmp(reference, UP, strlen(UP)) == 0) {
        directory = find_component_start(url, directory - 1);
        reference += strlen(UP);
    }
    if (scheme && directory <= (size_t)(scheme - url) + strlen("://")) {
        (void)dc_fail(
            err, DC_BAD_INPUT, 0,
            "the chain needs %.200s from a sibling directory, but has no parent directory",
            reference);
        return NULL;
    }
    (void)dc_buf_addf(&text, "%.*s%s", (int)directory, url, reference);
    add_query(&text, url + end, version, reads);
    char *made = dc_buf_steal(&text);
    if (!made)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "url of an object");
    return made;
}

char *dc_chain_object_url(const char *url, const char *reference, struct dc_err *err)
{
    return locate_object(url, reference, NULL, false, err);
}

char *dc_chain_object_version_url(const char *url, const char *reference, const char *version,
                                  struct dc_err *err)
{
    return locate_object(url, reference, version, true, err);
}

bool dc_chain_has_blocks(const char *url, const char *compression)
{
    return url && (dc_chain_is_index(url) || (compression && strcmp(compression, "none") != 0));
}
