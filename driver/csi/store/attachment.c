// SPDX-License-Identifier: Apache-2.0
/* csi/store/attachment.c - records the nodes that a volume is attached to. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/system/files.h"
#include "base/text/json.h"
#include "csi/store/store.h"

#define FILE_NAME "attached.json"
#define VERSION   1

char *dc_attachments_encode(const struct dc_attachments *a)
{
    dc_autojson json_t *j = json_pack("{si s[]}", "version", VERSION, "nodes");

    for (size_t i = 0; i < a->n; i++) {
        const struct dc_attachment *at = &a->at[i];

        if (json_array_append_new(
                json_object_get(j, "nodes"),
                json_pack("{ss ss ss sb sb so*}", "node", at->node, "capability", at->cap,
                          "token", at->token, "readonly", at->readonly, "manyNodes",
                          at->many_nodes, "deviceMs",
                          at->device_ms ? json_integer(at->device_ms) : NULL)) != 0)
            return NULL;
    }
    return dc_json_text(j);
}

/* Copies a JSON string into a buffer. Returns false if it is missing, empty or too long. */
static bool read_text_member(const json_t *j, const char *key, char *ret, size_t size)
{
    const char *s = dc_json_str(j, key);

    return s && s[0] != '\0' && (size_t)snprintf(ret, size, "%s", s) < size;
}

int dc_attachments_decode(const char *text, struct dc_attachments *ret, struct dc_err *err)
{
    dc_autojson json_t *j = NULL;
    struct dc_attachments a = {0};
    const json_t *item, *nodes;
    size_t i;

    if (dc_json_parse(text, strlen(text), &j, err) != 0)
        return dc_wrap(err, FILE_NAME);
    nodes = json_object_get(j, "nodes");
    if (dc_json_int(j, "version") != VERSION || json_array_size(nodes) > DC_ATTACHED_MAX)
        return dc_fail(err, DC_CORRUPT, 0, FILE_NAME ": version is %lld, expected %d",
                       (long long)dc_json_int(j, "version"), VERSION);
    json_array_foreach (nodes, i, item) {
        struct dc_attachment *at = &a.at[a.n++];

        at->readonly = dc_json_bool(item, "readonly");
        at->many_nodes = dc_json_bool(item, "manyNodes");
        at->device_ms = dc_json_int(item, "deviceMs");
        if (!read_text_member(item, "node", at->node, sizeof at->node) ||
            !read_text_member(item, "capability", at->cap, sizeof at->cap) ||
            !read_text_member(item, "token", at->token, sizeof at->token))
            return dc_fail(err, DC_CORRUPT, 0, FILE_NAME ": a member is missing or too long");
    }
    *ret = a;
    return 0;
}

int dc_attachments_load(const struct dc_csi_store *store, const char *id,
                        struct dc_attachments *ret, struct dc_err *err)
{
    dc_autofree char *text = NULL;
    dc_autoclose int dir = -1;

    if (dc_object_dir_find(dc_store_volumes(store), id, &dir, err) != 0)
        return -1;
    if (dc_file_read(dir, FILE_NAME, DC_RECORD_MAX, &text, err) != 0)
        return dc_wrap(err, "volume %s", id);
    if (!text) {
        ret->n = 0;
        return 0;
    }
    if (dc_attachments_decode(text, ret, err) != 0)
        return dc_wrap(err, "volume %s", id);
    return 0;
}

int dc_attachments_save(const struct dc_csi_store *store, const char *id,
                        const struct dc_attachments *a, struct dc_err *err)
{
    dc_autoclose int dir = -1;

    if (dc_object_dir_find(dc_store_volumes(store), id, &dir, err) != 0)
        return -1;
    if (a->n == 0) {
        if (unlinkat(dir, FILE_NAME, 0) != 0 && errno != ENOENT)
            return dc_fail(err, DC_DEVICE, errno, "remove " FILE_NAME " of volume %s", id);
        return dc_dir_sync(dir, err);
    }
    dc_autofree char *text = dc_attachments_encode(a);
    if (!text)
        return dc_record_fail_encoding("the attachments of volume", id, err);
    return dc_file_write(dir, FILE_NAME, text, err);
}

const struct dc_attachment *dc_attachment_of(const struct dc_attachments *a, const char *node)
{
    for (size_t i = 0; i < a->n; i++)
        if (strcmp(a->at[i].node, node) == 0)
            return &a->at[i];
    return NULL;
}

int dc_attachments_add(struct dc_attachments *a, const struct dc_attachment *new,
                       struct dc_err *err)
{
    uint64_t words[2];

    if (a->n >= DC_ATTACHED_MAX)
        return dc_fail(err, DC_EXHAUSTED, 0, "the volume is attached to %d nodes already",
                       DC_ATTACHED_MAX);
    if (getrandom(words, sizeof words, 0) != (ssize_t)sizeof words)
        return dc_fail(err, DC_INTERNAL, errno, "random bytes");
    a->at[a->n] = *new;
    (void)snprintf(a->at[a->n].token, DC_TOKEN_SIZE, "%016llx%016llx",
                   (unsigned long long)words[0], (unsigned long long)words[1]);
    a->n++;
    return 0;
}

void dc_attachments_drop(struct dc_attachments *a, const char *node)
{
    const struct dc_attachment *at = dc_attachment_of(a, node);

    if (at)
        a->at[at - a->at] = a->at[--a->n];
}
