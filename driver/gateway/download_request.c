// SPDX-License-Identifier: Apache-2.0
/* gateway/download_request.c - parses the path, range and token of a download request. */
#include "gateway/download_request.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"

#define PREFIX    "/v1/export/"
#define VOLUMES   "volumes/"
#define MANIFESTS "/manifests/"
#define SUM       ".sha256"
#define DIR       "dir/"

static const struct {
    const char *name, *format;
} files[] = {
    {"disk.img", "raw"},         {"disk.qcow2", "qcow2"}, {"disk.img.gz", "gzip"},
    {"disk.img.zst", "zstd"},    {"disk.tar", "tar"},     {"disk.tar.gz", "tar.gz"},
    {"disk.tar.zst", "tar.zst"},
};

/* Parses an object name followed by a slash, and advances `*at` past the slash. */
static bool parse_name(const char **at, size_t *ret_len)
{
    size_t len = strcspn(*at, "/");

    if (!dc_gw_is_name(*at, len) || (*at)[len] != '/')
        return false;
    *ret_len = len;
    *at += len + 1;
    return true;
}

static bool parse_file_name(const char *name, struct dc_gw_file *ret)
{
    for (size_t i = 0; i < DC_LEN(files); i++) {
        size_t len = strlen(files[i].name);

        if (strncmp(name, files[i].name, len) != 0 ||
            (name[len] && strcmp(name + len, SUM) != 0))
            continue;
        ret->name = files[i].name;
        ret->format = files[i].format;
        ret->checksum = name[len] != '\0';
        return true;
    }
    return false;
}

bool dc_gw_file_parse(const char *path, struct dc_gw_file *ret)
{
    const char *at = path + strlen(PREFIX), *export = at, *volume;
    size_t ns, name, len;

    if (strncmp(path, PREFIX, strlen(PREFIX)) != 0 || !parse_name(&at, &ns) ||
        !parse_name(&at, &name) || strncmp(at, VOLUMES, strlen(VOLUMES)) != 0)
        return false;
    at += strlen(VOLUMES);
    volume = at;
    if (!parse_name(&at, &len))
        return false;
    *ret = (struct dc_gw_file){0};
    (void)snprintf(ret->export, sizeof ret->export, "%.*s", (int)(ns + 1 + name), export);
    (void)snprintf(ret->volume, sizeof ret->volume, "%.*s", (int)len, volume);
    if (strncmp(at, DIR, strlen(DIR)) != 0)
        return parse_file_name(at, ret);
    ret->path = at + strlen(DIR);
    ret->name = ret->format = "";
    return true;
}

const char *dc_gw_file_name(const char *format)
{
    for (size_t i = 0; i < DC_LEN(files); i++)
        if (strcmp(files[i].format, format) == 0)
            return files[i].name;
    return NULL;
}

bool dc_gw_manifest_parse(const char *path, struct dc_gw_manifest_path *ret)
{
    static const char *const places[] = {"internal", "external"};
    const char *at = path + strlen(PREFIX), *export = at;
    size_t ns, name, len;

    if (strncmp(path, PREFIX, strlen(PREFIX)) != 0 || !parse_name(&at, &ns) ||
        !parse_name(&at, &name))
        return false;
    for (size_t i = 0; i < DC_LEN(places); i++) {
        len = strlen(places[i]);
        if (strncmp(at, places[i], len) != 0 || (strcmp(at + len, MANIFESTS "all") != 0 &&
                                                 strcmp(at + len, MANIFESTS "secret") != 0))
            continue;
        (void)snprintf(ret->export, sizeof ret->export, "%.*s", (int)(ns + 1 + name), export);
        ret->name = ret->export + ns + 1;
        ret->where = places[i];
        ret->secret = strcmp(at + len, MANIFESTS "secret") == 0;
        return true;
    }
    return false;
}

/* Parses `len` decimal digits. Returns false if they are missing, invalid or overflow. */
static bool parse_number(const char *at, size_t len, uint64_t *ret)
{
    char text[24];

    if (len == 0 || len >= sizeof text || strspn(at, "0123456789") < len)
        return false;
    memcpy(text, at, len);
    text[len] = '\0';
    return dc_parse_u64(text, ret);
}

enum dc_gw_part dc_gw_range_parse(const char *range, uint64_t total, uint64_t *ret_first,
                                  uint64_t *ret_end)
{
    static const char unit[] = "bytes=";
    bool bytes = range && strncasecmp(range, unit, strlen(unit)) == 0;
    const char *at = bytes ? range + strlen(unit) : "", *dash = strchr(at, '-');
    uint64_t first = 0, last = UINT64_MAX;

    *ret_first = 0;
    *ret_end = total;
    if (!dash || strchr(at, ','))
        return DC_GW_WHOLE;
    bool has_first = dash > at, has_last = dash[1];
    if ((has_first && !parse_number(at, (size_t)(dash - at), &first)) ||
        (has_last && !parse_number(dash + 1, strlen(dash + 1), &last)) ||
        (!has_first && !has_last) || (has_first && last < first))
        return DC_GW_WHOLE;
    if (!has_first) { /* A suffix range: the final `last` bytes. */
        if (last == 0 || total == 0)
            return DC_GW_RANGE_UNSATISFIABLE;
        *ret_first = total - DC_MIN(last, total);
        return DC_GW_PART;
    }
    if (first >= total)
        return DC_GW_RANGE_UNSATISFIABLE;
    *ret_first = first;
    *ret_end = last >= total ? total : last + 1;
    return DC_GW_PART;
}

bool dc_gw_etag_listed(const char *header, const char *etag)
{
    size_t len = strlen(etag);

    for (const char *at = header; (at = strchr(at, '"')) != NULL;) {
        const char *end = strchr(at + 1, '"');
        bool weak = at - header >= 2 && strncmp(at - 2, "W/", 2) == 0;

        if (!end)
            return false;
        if (!weak && (size_t)(end - at - 1) == len && memcmp(at + 1, etag, len) == 0)
            return true;
        at = end + 1;
    }
    return strcmp(header, "*") == 0;
}

/* --- Extracting the token, which the agent verifies --- */

#define BEARER "Bearer "

static bool copy_token(const char *token, char ret[DC_GW_EXPORT_TOKEN_MAX])
{
    return token[0] &&
           snprintf(ret, DC_GW_EXPORT_TOKEN_MAX, "%s", token) < DC_GW_EXPORT_TOKEN_MAX;
}

/* Returns false if the token is missing, empty or too long. */
static bool find_token(const struct dc_gw_request *r, char ret[DC_GW_EXPORT_TOKEN_MAX])
{
    const char *query = r->info->query_string, *header = dc_gw_header(r, DC_GW_EXPORT_TOKEN);
    const char *bearer = dc_gw_header(r, "Authorization");

    if (header)
        return copy_token(header, ret);
    if (query &&
        mg_get_var(query, strlen(query), DC_GW_EXPORT_TOKEN, ret, DC_GW_EXPORT_TOKEN_MAX) > 0)
        return true;
    if (!bearer || strncasecmp(bearer, BEARER, strlen(BEARER)) != 0)
        return false;
    bearer += strlen(BEARER);
    return copy_token(bearer + strspn(bearer, " "), ret);
}

bool dc_gw_export_token(struct dc_gw_request *r, char ret[DC_GW_EXPORT_TOKEN_MAX])
{
    if (find_token(r, ret))
        return true;
    dc_gw_reply(
        r, 401, "AccessDenied", "WWW-Authenticate: Bearer realm=\"decant\"\r\n",
        "no token: send the header \"" DC_GW_EXPORT_TOKEN
        ": TOKEN\" with the token from the Secret in the VolumeExport's status.tokenSecretRef");
    return false;
}

void dc_gw_export_refuse(struct dc_gw_request *r, int status, struct dc_gw_scan scan,
                         const struct dc_err *err)
{
    char wait[128] = "Retry-After: 5\r\n";
    const char *headers = status == 401   ? "WWW-Authenticate: Bearer realm=\"decant\"\r\n"
                          : status == 503 ? wait
                                          : NULL;

    if (scan.total > 0)
        (void)snprintf(wait + strlen(wait), sizeof wait - strlen(wait),
                       "Decant-Scan-Progress: %" PRIu64 "/%" PRIu64 "\r\n", scan.done,
                       scan.total);
    dc_gw_reply(r, status, dc_err_reason(err->kind), headers, "%s", err->msg);
}
