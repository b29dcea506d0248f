// SPDX-License-Identifier: Apache-2.0
/* bucket/versions.c - the list of the versions of objects, page by page. */
#include "bucket/versions.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "bucket/xml.h"

#define QUERY_MAX (16 * DC_KIB)
/* Of 200 versions each: a list that goes on and on comes to an end. */
#define PAGES_MAX 50000u

bool dc_version_escape(const char *id, char ret[DC_VERSION_SIZE])
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_VERSION_SIZE - 2); /* a longer one may be cut */

    ret[0] = '\0';
    if (!id[0] || !dc_buf_add_escaped(&text, id, ""))
        return false;
    memcpy(ret, text.data, text.len + 1);
    return true;
}

char *dc_version_list_query(const struct dc_version_list *l)
{
    dc_autobuf struct dc_buf q = DC_BUF(QUERY_MAX);

    (void)dc_buf_adds(&q, "delimiter=%2F");
    if (l->key[0]) {
        (void)dc_buf_adds(&q, "&key-marker=");
        (void)dc_buf_add_escaped(&q, l->key, "");
    }
    (void)dc_buf_adds(&q, "&max-keys=200&prefix=");
    (void)dc_buf_add_escaped(&q, l->folder, "");
    (void)dc_buf_add_escaped(&q, l->prefix, "");
    if (l->id[0])
        (void)dc_buf_addf(&q, "&version-id-marker=%s", l->id);
    (void)dc_buf_adds(&q, "&versions=");
    return dc_buf_steal(&q);
}

static bool parse_version(const char *at, const char *end, struct dc_object_version *v)
{
    char text[DC_VERSION_SIZE];

    if (!dc_xml_text(at, end, "VersionId", text, sizeof text) ||
        !dc_version_escape(text, v->id))
        return false;
    if (!dc_xml_text(at, end, "LastModified", text, sizeof text) ||
        !dc_clock_parse(text, &v->modified_ms))
        v->modified_ms = 0;
    (void)dc_xml_text(at, end, "ETag", v->etag, sizeof v->etag);
    return v->is_marker ||
           (dc_xml_text(at, end, "Size", text, sizeof text) && dc_parse_u64(text, &v->size));
}

static int take_elements(const struct dc_version_list *l, const char *page, const char *element,
                         dc_version_each_fn *each, void *arg, struct dc_err *err)
{
    const size_t len = strlen(l->folder);
    const char *end = NULL;
    char key[DC_VERSION_KEY];

    for (const char *at = page; (at = dc_xml_element(at, element, &end)); at = end) {
        struct dc_object_version v = {.is_folder = strcmp(element, "CommonPrefixes") == 0,
                                      .is_marker = strcmp(element, "DeleteMarker") == 0};

        if (!dc_xml_text(at, end, v.is_folder ? "Prefix" : "Key", key, sizeof key) ||
            strncmp(key, l->folder, len) != 0 || (!v.is_folder && !parse_version(at, end, &v)))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "the store lists other versions than asked; expected a url like "
                           "https://ENDPOINT/BUCKET/FOLDER");
        v.name = key + len;
        if (each(arg, &v, err) != 0)
            return -1;
    }
    return 0;
}

static int take_markers(struct dc_version_list *l, const char *page, struct dc_err *err)
{
    char more[8], key[DC_VERSION_KEY], text[DC_VERSION_SIZE], id[DC_VERSION_SIZE];

    (void)dc_xml_text(page, NULL, "IsTruncated", more, sizeof more);
    (void)dc_xml_text(page, NULL, "NextKeyMarker", key, sizeof key);
    (void)dc_xml_text(page, NULL, "NextVersionIdMarker", text, sizeof text);
    (void)dc_version_escape(text, id);
    l->has_ended = strcmp(more, "false") == 0;
    if (!dc_xml_is_whole(page, "ListVersionsResult") || ++l->pages > PAGES_MAX ||
        (!l->has_ended && (!key[0] || (strcmp(key, l->key) == 0 && strcmp(id, l->id) == 0))))
        return dc_fail(err, DC_REMOTE, 0,
                       "the store's list of versions neither ends nor continues");
    memcpy(l->key, key, strlen(key) + 1);
    memcpy(l->id, id, strlen(id) + 1);
    return 0;
}

int dc_version_list_take(struct dc_version_list *l, const char *page, dc_version_each_fn *each,
                         void *arg, struct dc_err *err)
{
    if (take_markers(l, page, err) != 0 ||
        take_elements(l, page, "Version", each, arg, err) != 0 ||
        take_elements(l, page, "DeleteMarker", each, arg, err) != 0)
        return -1;
    return take_elements(l, page, "CommonPrefixes", each, arg, err);
}

int dc_oldest_version_take(void *arg, const struct dc_object_version *v, struct dc_err *err)
{
    struct dc_oldest_version *o = arg;

    (void)err;
    if (strcmp(v->name, o->name) != 0) {
        o->is_passed = true;
    } else if (!v->is_marker && !v->is_folder) {
        memcpy(o->id, v->id, sizeof o->id);
        memcpy(o->etag, v->etag, sizeof o->etag);
    }
    return 0;
}
