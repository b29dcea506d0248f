// SPDX-License-Identifier: Apache-2.0
/*
 * kube/parse_object.c - removes managedFields from JSON text before parsing it.
 *
 * Skipping text is ten times faster than parsing it. The search cannot match inside a string,
 * such as a manifest in an annotation, because quotes are escaped there.
 */
#include "kube/parse_object.h"

#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "kube/json_span.h"

#define FIELDS "\"managedFields\":["

/*
 * The names to keep from managedFields. The API server may drop these PVC fields after it has
 * recorded that they were set.
 */
static const char *const kept[] = {"\"f:dataSource\"", "\"f:dataSourceRef\""};

/*
 * Write those names in `kept` that occur between `inside` and `close`. Returns the number of
 * bytes written, which is less than the input.
 */
static size_t copy_kept_field_names(const char *inside, const char *close, char *ret)
{
    size_t n = 0;

    for (size_t i = 0; i < DC_LEN(kept); i++) {
        size_t len = strlen(kept[i]);

        if (!memmem(inside, (size_t)(close - inside), kept[i], len))
            continue;
        if (n > 0)
            ret[n++] = ',';
        memcpy(ret + n, kept[i], len);
        n += len;
    }
    return n;
}

/*
 * Copy `text` to `ret`, which must be as large, with managedFields reduced. Returns the new
 * length.
 */
static size_t strip_managed_fields(const char *text, size_t len, char *ret)
{
    const char *end = text + len, *at;
    size_t n = 0;

    while ((at = memmem(text, (size_t)(end - text), FIELDS, strlen(FIELDS))) != NULL) {
        const char *inside = at + strlen(FIELDS);
        const struct dc_json_span array = dc_span_first(inside - 1, (size_t)(end - inside) + 1);

        if (!array.at)
            break; /* The text is truncated, which the parser will report. */
        const char *close = array.at + array.len - 1;
        memcpy(ret + n, text, (size_t)(inside - text));
        n += (size_t)(inside - text);
        n += copy_kept_field_names(inside, close, ret + n);
        text = close;
    }
    memcpy(ret + n, text, (size_t)(end - text));
    return n + (size_t)(end - text);
}

int dc_kube_parse(const char *text, size_t len, json_t **ret, struct dc_err *err)
{
    if (len == 0)
        return dc_json_parse(text, len, ret, err);
    dc_autofree char *brief = dc_xmalloc(len);

    return dc_json_parse(brief, strip_managed_fields(text, len, brief), ret, err);
}

bool dc_kube_keeps_managed_fields(const struct dc_kube_request *request)
{
    const enum dc_kube_kind kind = request->ref.kind;

    return request->verb == DC_KUBE_GET &&
           (request->metadata_only || kind == DC_KUBE_STATEFULSET ||
            kind == DC_KUBE_DEPLOYMENT || kind == DC_KUBE_VIRTUALMACHINE);
}
