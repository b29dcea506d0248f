// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_kube_object.c - an object of the API, whose texts any user may choose: parsed without managedFields, and packed for a cache. */
#include "fuzz/fuzz.h"
#include "kube/json_compression.h"
#include "kube/list_item_reader.h"
#include "kube/parse_object.h"

static void pack_object(const json_t *object)
{
    const struct dc_kube_own_values own = {{"name", "uid", "1"}};
    struct dc_kube_text_codes codes = {0};
    dc_autofree char *text = dc_json_text(object);
    dc_autofree char *packed = text ? strdup(text) : NULL;

    assert(packed);
    dc_kube_text_encode(&codes, &own, packed);
    dc_autofree char *again = dc_kube_text_decode(&codes, &own, packed);
    assert(again && strcmp(again, text) == 0);
    dc_kube_text_codes_done(&codes);
}

/* The input is a user's text in an object that is written as the API server writes it. */
static void keep_text(const char *text)
{
    dc_autojson json_t *object =
        json_pack("{s{s{ss} s[]} s{s[s]}}", "metadata", "annotations", "note", text,
                  "managedFields", "spec", "texts", text);
    dc_autofree char *written = object ? dc_json_text(object) : NULL;
    dc_autojson json_t *read = NULL;
    struct dc_err err = {0};

    if (!object) /* it is no UTF-8 */
        return;
    assert(written && dc_kube_parse(written, strlen(written), &read, &err) == 0);
    assert(json_equal(read, object));
    pack_object(object);

    const struct dc_json_span spec =
        dc_span_member(dc_span_first(written, strlen(written)), "spec");
    dc_autojson json_t *found = dc_span_parse(spec);
    assert(json_equal(found, json_object_get(object, "spec")));
}

static int read_item(const void *arg, struct dc_json_span object, json_t **ret,
                     struct dc_err *err)
{
    (void)arg, (void)err;
    *ret = dc_span_parse(dc_span_member(object, "metadata"));
    return 0;
}

static void read_list(const uint8_t *data, size_t size)
{
    struct dc_kube_items items = {.reader.read = read_item, .item = DC_BUF(size)};
    dc_autobuf struct dc_buf rest = DC_BUF(size);

    assert(dc_kube_items_add(&items, (const char *)data, size, &rest));
    dc_kube_items_reset(&items);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autojson json_t *object = NULL;
    struct dc_err err = {0};

    if (dc_kube_parse((const char *)data, size, &object, &err) == 0)
        pack_object(object);
    read_list(data, size);
    dc_autofree char *text = fuzz_text(&data, &size, '\0');
    keep_text(text);
    return 0;
}
