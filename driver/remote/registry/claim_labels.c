// SPDX-License-Identifier: Apache-2.0
/* registry/claim_labels.c - see claim_labels.h. What labels may be: Kubernetes, "Labels and Selectors". */
#include "registry/claim_labels.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define MARK   "KUBEVIRT_IO_"
#define DOMAIN "kubevirt.io"

enum { PREFIX_MAX = 253, NAME_MAX_BYTES = 63 };

static bool is_end(char c)
{
    return isalnum((unsigned char)c) != 0;
}

/* Letters, digits and some others; between two of the first two. */
static bool is_name(const char *text, size_t len, const char *others)
{
    if (len == 0 || len > NAME_MAX_BYTES || !is_end(text[0]) || !is_end(text[len - 1]))
        return false;
    for (size_t i = 0; i < len; i++) {
        if (!is_end(text[i]) && !strchr(others, text[i]))
            return false;
    }
    return true;
}

static bool is_domain(const char *text)
{
    for (size_t len; (len = strcspn(text, ".")), is_name(text, len, "-"); text += len + 1) {
        if (text[len] == '\0')
            return true;
    }
    return false;
}

/* Of the len bytes of an entry's name, at which the mark stands in it. False: it makes no key. */
static bool make_key(const char *name, size_t len, size_t at, char ret[PREFIX_MAX + 1 + 64])
{
    size_t rest = len - at - strlen(MARK);

    if (at + strlen(DOMAIN) > PREFIX_MAX || rest > NAME_MAX_BYTES)
        return false;
    int n = snprintf(ret, PREFIX_MAX + 65, "%.*s" DOMAIN "/%.*s", (int)at, name, (int)rest,
                     name + at + strlen(MARK));
    char *slash = strchr(ret, '/');
    if (n < 0 || !slash)
        return false;
    for (char *c = ret; *c; c++) {
        *c = (char)tolower((unsigned char)*c);
        if (*c == '_')
            *c = c < slash ? '.' : '-';
    }
    *slash = '\0';
    bool good = is_domain(ret) && is_name(slash + 1, strlen(slash + 1), "-_.");
    *slash = '/';
    return good;
}

void dc_oci_claim_labels(const json_t *config, char *ret, size_t cap)
{
    const json_t *item;
    size_t i, used = 0;

    ret[0] = '\0';
    json_array_foreach (dc_json_at(config, "config.Env"), i, item) {
        const char *entry = json_is_string(item) ? json_string_value(item) : "";
        const char *mark = strstr(entry, MARK), *value = strchr(entry, '=');
        char key[PREFIX_MAX + 1 + 64];

        if (!mark || !value || mark > value ||
            !make_key(entry, (size_t)(value - entry), (size_t)(mark - entry), key))
            continue;
        value++;
        size_t need = strlen(key) + strlen(value) + 2;
        if ((value[0] && !is_name(value, strlen(value), "-_.")) || used + need >= cap)
            continue;
        (void)snprintf(ret + used, cap - used, "%s=%s\n", key, value);
        used += need;
    }
}
