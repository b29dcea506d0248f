// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/checksum_list.c - parses checksum files such as SHA256SUMS. The line formats are
 * described in the GNU coreutils manual, "cksum output modes".
 */
#include "base/crypto/checksum_list.h"
#include "base/text/text.h"

#include <fnmatch.h>
#include <stdbool.h>
#include <string.h>

#define LINE_SIZE 4096 /* Longer lines cannot be a checksum and a path, and are skipped. */

/* Returns the file name in a checksum line, or "" if there is none. Modifies the line. */
static const char *find_file_name(char *line)
{
    char *name = line + strspn(line, " \t"), *open = name + strcspn(name, " (");
    char *close = strrchr(name, ')');

    open += *open == ' ';
    if (*open == '(' && close > open && close[1 + strspn(close + 1, " ")] == '=') {
        *close = '\0';
        name = open + 1;
    } else {
        name += strcspn(name, " \t");
        name += strspn(name, " \t");
        name += *name == '*'; /* sha256sum marks binary mode with '*'. */
    }
    for (size_t len = strlen(name); len > 0 && strchr(" \t\r", name[len - 1]);)
        name[--len] = '\0';
    return dc_starts_with(name, "./") ? name + 2 : name;
}

/* How closely a line's file name matches the wanted one, from worst to best. */
enum match_quality { MATCH_NONE, MATCH_IN_OTHER_DIRECTORY, MATCH_NAME, MATCH_PATH };

static enum match_quality match_path(const char *listed, const char *wanted)
{
    if (strcmp(listed, wanted) == 0)
        return MATCH_PATH;
    if (strcmp(basename(listed), basename(wanted)) != 0)
        return MATCH_NONE;
    return strchr(listed, '/') ? MATCH_IN_OTHER_DIRECTORY : MATCH_NAME;
}

struct checksum_search {
    const char *name;
    /* The best checksum found for `name`, and the last checksum seen for any file. */
    char best[DC_DIGEST_TEXT], last[DC_DIGEST_TEXT];
    size_t lines; /* Number of lines that contain a checksum. */
    enum match_quality best_match;
    bool in_unknown_section; /* The following lines have an unsupported algorithm. */
    bool has_conflict;       /* Two matches of equal priority have different checksums. */
};

static void match_checksum_line(struct checksum_search *s, const char *text, size_t len)
{
    char line[LINE_SIZE], sum[DC_DIGEST_TEXT];
    struct dc_err ignored = {0};

    if (len >= sizeof line)
        return;
    memcpy(line, text, len);
    line[len] = '\0';
    /* In Gentoo's DIGESTS, only the heading distinguishes BLAKE2B from SHA512. */
    if (fnmatch("# * HASH", line, 0) == 0)
        s->in_unknown_section =
            fnmatch("# @(MD5|SHA?(-)@(1|256|512)) HASH", line, FNM_EXTMATCH) != 0;
    if (s->in_unknown_section || dc_checksum_parse(line, sum, &ignored) != 0)
        return;
    s->lines++;
    memcpy(s->last, sum, sizeof sum);
    const enum match_quality match = match_path(find_file_name(line), s->name);
    if (match == MATCH_NONE || match < s->best_match)
        return;
    if (match > s->best_match) {
        s->best_match = match;
        s->has_conflict = false;
        s->best[0] = '\0';
    }
    s->has_conflict |= strlen(sum) == strlen(s->best) && strcmp(sum, s->best) != 0;
    if (strlen(sum) > strlen(s->best))
        memcpy(s->best, sum, sizeof sum);
}

int dc_checksum_list_find(const char *text, size_t len, const char *name,
                          char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    struct checksum_search s = {.name = name};

    if (len >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "it is saved as UTF-16; save it as UTF-8 or ASCII");
    for (size_t at = 0, n; at < len; at += n + 1) {
        for (n = 0; at + n < len && text[at + n] != '\n' && text[at + n] != '\r';)
            n++;
        match_checksum_line(&s, text + at, n);
    }
    if (s.has_conflict)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "it has two different checksums for %.200s; expected one", name);
    if (!s.best[0] && s.lines != 1)
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "none of its %zu checksums is for %.200s; expected a line in the format "
                       "of sha256sum",
                       s.lines, name);
    memcpy(ret, s.best[0] ? s.best : s.last, DC_DIGEST_TEXT);
    return 0;
}
