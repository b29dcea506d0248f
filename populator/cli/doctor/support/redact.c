// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/support/redact.c - removes credentials in two steps.
 *
 * Fields in which users or other software can put anything lose their values, whatever those
 * look like. All other text is searched for the places where credentials occur, such as URL
 * queries.
 */
#include "cli/doctor/support/redact.h"

#include <fnmatch.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/text/text_list.h"

#define REDACTED "REDACTED"
#define TEXT_MAX (256 * DC_MIB)

/* Regular expressions for credentials. The second capture group of each match is redacted. */
static const char *const patterns[] = {
    /*
     * The user and password in a URL. A password can contain a slash, but a path can contain an
     * @ as well.
     */
    "(://)([^ \"/]+|[^ \"/:[]+:[0-9]*[^ \"/0-9][^ \"]*)@",
    /* The query of a string that is entirely a URL, which may contain spaces and quotes. */
    "^([a-z][a-z0-9+]*://[^?#]*[?#])(.+)",
    /* Queries and fragments, also of URLs without a scheme. */
    "(://[^ \"?#]*[?#])([^ \"]+)",
    "([?])([^ \"=]+=[^ \"]*)",
    "(proxy=\"?)([^ \"/]+)@",
    "(authorization\\\\?\"?[:=] ?|cookie\\\\?\"?[:=] ?|bearer )(.+)",
    "(password|passwd|token|secret|signature|credential)(=\"[^\"]*\"|=[^ \"]+)",
    "([-_]key|accesskey|secretkey|apikey)(=\"[^\"]*\"|=[^ \"]+)",
    /* JSON Web Tokens, and the keys of encrypted backups. */
    "()(eyJ[a-z0-9_-]{8,}[.][a-z0-9_.-]+|AGE-SECRET-KEY-[a-z0-9]+)",
    /* The output of snapshot hooks, and errors that quote their commands. */
    "(exit code [0-9]+: |command cannot be run: )(.+)",
};

/* All strings in and below these fields are replaced. */
static const char *const opaque_fields[] = {
    "extraHeaders", "httpHeaders", "command",          "value",        "HTTPProxy",
    "HTTPSProxy",   "parameters",  "volumeAttributes", "mountOptions", "options",
};

/* These fields are left out. Most hold copies of users' workloads and ConfigMaps. */
static const char *const omitted_fields[] = {"managedFields", "images", "workload",
                                             "definitions", "revisions"};

/*
 * Annotations whose values are kept. All others are redacted, including kubectl's
 * last-applied-configuration.
 */
static const char *const known_annotations[] = {
    "populator.cdi.kubevirt.io/*",
    "protection.decant.dev/*",
    "cdi.kubevirt.io/*",
    "pv.kubernetes.io/*",
    "volume.*kubernetes.io/*",
    "storageclass.*kubernetes.io/*",
    "snapshot.storage.kubernetes.io/*",
    "meta.helm.sh/*",
};

struct cli_redactor {
    regex_t compiled[DC_LEN(patterns)];
    size_t n;
};

struct cli_redactor *cli_new_redactor(void)
{
    struct cli_redactor *r = dc_xcalloc(1, sizeof *r);

    /* The patterns are valid, so regcomp() can only run out of memory. */
    for (; r->n < DC_LEN(patterns); r->n++)
        if (regcomp(&r->compiled[r->n], patterns[r->n], REG_EXTENDED | REG_ICASE) != 0)
            return dc_xcheck(NULL);
    return r;
}

void cli_free_redactor(struct cli_redactor *r)
{
    for (size_t i = 0; r && i < r->n; i++)
        regfree(&r->compiled[i]);
    free(r);
}

/* --- Text --- */

static char *replace_matches(const regex_t *pattern, const char *line)
{
    dc_autobuf struct dc_buf out = DC_BUF(TEXT_MAX);
    regmatch_t match[3];
    int rc = regexec(pattern, line, DC_LEN(match), match, 0);

    if (rc == REG_NOMATCH)
        return dc_xstrdup(line);
    while (rc == 0) {
        (void)dc_buf_add(&out, line, (size_t)match[2].rm_so);
        (void)dc_buf_adds(&out, line[match[2].rm_so] == '=' ? "=" REDACTED : REDACTED);
        line += match[2].rm_eo;
        rc = regexec(pattern, line, DC_LEN(match), match, REG_NOTBOL);
    }
    return rc == REG_NOMATCH && dc_buf_adds(&out, line) ? dc_buf_steal(&out) : NULL;
}

char *cli_redact_text(const struct cli_redactor *r, const char *text)
{
    dc_autobuf struct dc_buf out = DC_BUF(TEXT_MAX);

    if (!text[0])
        return dc_xstrdup("");
    while (text[0]) {
        const size_t len = strcspn(text, "\n");
        dc_autofree char *line = dc_xstrndup(text, len);

        for (size_t i = 0; line && i < r->n; i++) {
            dc_autofree char *before = line;

            line = replace_matches(&r->compiled[i], before);
        }
        if (!line || !dc_buf_addf(&out, "%s%.1s", line, text + len))
            return NULL;
        text += len + (text[len] == '\n');
    }
    return dc_buf_steal(&out);
}

/* --- Objects --- */

static bool is_known_annotation(const char *key)
{
    for (size_t i = 0; i < DC_LEN(known_annotations); i++)
        if (fnmatch(known_annotations[i], key, 0) == 0)
            return !strcasestr(key, "header");
    return false;
}

/*
 * Whether all strings under `key` of `object` must be redacted. `parent` is the name of the
 * field that holds `object`.
 */
static bool is_opaque(const char *parent, const json_t *object, const char *key)
{
    if (strcmp(parent, "annotations") == 0)
        return !is_known_annotation(key);
    if (strcmp(key, "args") == 0)
        return !cli_is_our_container(object);
    return dc_strings_contain(opaque_fields, DC_LEN(opaque_fields), key);
}

bool cli_is_our_container(const json_t *container)
{
    return fnmatch("decant-*", dc_json_text_or_empty(container, "name"), 0) == 0;
}

/* NOLINTBEGIN(misc-no-recursion): the JSON parser limits the depth */
static json_t *redact_value(const struct cli_redactor *r, const char *field,
                            const json_t *value, bool opaque);

/* Some annotations hold JSON, such as a copy of an Import's spec. */
static json_t *redact_string(const struct cli_redactor *r, const char *text)
{
    dc_autojson json_t *parsed =
        text[0] == '{' || text[0] == '[' ? json_loads(text, 0, NULL) : NULL;
    dc_autojson json_t *redacted = parsed ? redact_value(r, "", parsed, false) : NULL;

    if (!redacted && (parsed || text[0] == '{'))
        return json_string(REDACTED);
    dc_autofree char *result = redacted ? dc_json_text(redacted) : cli_redact_text(r, text);
    return json_string(result);
}

static json_t *redact_value(const struct cli_redactor *r, const char *field,
                            const json_t *value, bool opaque)
{
    const json_t *member;
    const char *key;
    size_t i;

    if (json_is_string(value))
        return opaque ? json_string(REDACTED) : redact_string(r, json_string_value(value));
    if (!json_is_array(value) && !json_is_object(value))
        return json_deep_copy(value);

    dc_autojson json_t *copy = json_is_array(value) ? json_array() : json_object();
    json_array_foreach (value, i, member)
        if (json_array_append_new(copy, redact_value(r, field, member, opaque)) != 0)
            return NULL;
    json_object_foreach ((json_t *)value, key, member)
        if (!dc_strings_contain(omitted_fields, DC_LEN(omitted_fields), key) &&
            !dc_json_put(copy, key,
                         redact_value(r, key, member, opaque || is_opaque(field, value, key))))
            return NULL;
    return dc_steal(copy);
}
/* NOLINTEND(misc-no-recursion) */

json_t *cli_redact_json(const struct cli_redactor *r, const json_t *value)
{
    return redact_value(r, "", value, false);
}
