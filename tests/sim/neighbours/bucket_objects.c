// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/bucket_objects.c - the objects of the simulated bucket, with their keys, locks and versions. */
#include "sim/neighbours/bucket_objects.h"

#include "age/age.h"
#include "age/header.h"
#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/text/text.h"
#include "chain/backup_names.h"
#include "chain/index.h"
#include "sim/neighbours/neighbours.h"

static struct memory_bucket bucket;

void begin_objects(void)
{
    memory_bucket_done(&bucket);
    bucket = (struct memory_bucket){0};
}

struct memory_bucket *get_bucket(int64_t until_s)
{
    bucket.has_locks = !sim_bucket_is.has_no_locks;
    bucket.has_versions |= until_s > 0 && bucket.has_locks;
    return &bucket;
}

json_t *find_object(const char *url)
{
    const struct memory_version *v = memory_bucket_find(&bucket, url, "");

    return v ? v->notes : NULL;
}

const char *digest_of(const char *content)
{
    struct dc_err err = {0};
    char hex[DC_SHA256_HEX];

    assert_int_equal(dc_sha256_hex(content, strlen(content), hex, &err), 0);
    return sim_text("sha256:%s", hex);
}

const char *url_of(const Decant__V1alpha1__HttpSource *object)
{
    const char *url = object->url[0] ? object->url : object->encrypted_url;

    sim_require(object->user[0] && object->password[0], "%s is asked for without a login", url);
    sim_require(strncmp(url, "s3+", strlen("s3+")) == 0, "%s is in no bucket", url);
    sim_require(!object->url[0] == !!object->private_key[0],
                "%s has no key, or one that is not used", url);
    sim_require(object->url[0] || !sim_bucket_is.released,
                "an agent of version 0.1 is to encrypt %s", url);
    return sim_text("%s", url + strlen("s3+"));
}

const char *key_of(const Decant__V1alpha1__HttpSource *object)
{
    return object->private_key[0] ? sim_text("%s", object->private_key) : NULL;
}

const char *folder_of(const char *url)
{
    return sim_text("%.*s", (int)(strrchr(url, '/') - url), url);
}

json_t *get_object(const char *folder, const char *name)
{
    return find_object(sim_text("%s/%s", folder, name));
}

json_t *describe_object(const char *url, json_t *notes)
{
    const struct memory_version *v = memory_bucket_find(&bucket, url, "");

    sim_note("  the bucket has %s", url);
    assert_true(dc_json_put(notes, "serial", json_string(v->object.version)));
    assert_int_equal(json_object_update_new(v->notes, notes), 0);
    return v->notes;
}

static void write_index(const struct dc_chain_index *index, const char *key, struct dc_buf *ret)
{
    dc_autobuf struct dc_buf plain = {0};
    struct dc_err err = {0};

    dc_buf_free(ret);
    assert_int_equal(dc_chain_index_write(index, key ? &plain : ret, &err), 0);
    if (key)
        assert_int_equal(dc_age_seal(key, DC_AGE_INDEX, plain.data, plain.len, ret, &err), 0);
}

void put_index(const char *url, json_t *needs, const char *key)
{
    DC_AUTO(dc_chain_index_done) struct dc_chain_index index = {0};
    const char *folder = folder_of(url), *needed;
    struct memory_version *last = NULL;
    dc_autobuf struct dc_buf text = {0};
    struct dc_err err = {0};
    json_t *serial;

    json_object_foreach (needs, needed, serial) {
        const struct dc_chain_block block = {.len = 1, .object = index.n_objects};
        const char *reference = is_same(folder_of(needed), folder)
                                    ? needed + strlen(folder) + 1
                                    : sim_text("..%s", needed + strlen(folder_of(folder)));

        last = memory_bucket_find(&bucket, needed, "");
        assert_int_equal(dc_chain_add_object(&index, reference, last->object.size, &err), 0);
        assert_int_equal(dc_chain_set_block(&index, block.object, &block, &err), 0);
        index.objects[block.object].payload.start = key ? DC_AGE_WRITTEN_HEADER_MAX : 0;
    }
    assert(last);
    write_index(&index, key, &text);
    index.objects[index.n_objects - 1].size = last->object.size = DC_MIB - text.len;
    write_index(&index, key, &text);
    (void)memory_bucket_put(&bucket, url, text.data, text.len);
}

void sim_bucket_put(const char *url, const char *content)
{
    memory_bucket_erase(&bucket, url);
    if (!content)
        return;
    (void)memory_bucket_put(&bucket, url, content, strlen(content));
    describe_object(url, json_pack("{ss ss}", "content", content, "writer", "somebody"));
}

void sim_bucket_erase(const char *prefix)
{
    for (const struct memory_version *v = bucket.versions; v;) {
        const bool goes = dc_starts_with(v->object.name, prefix);

        if (goes)
            memory_bucket_erase(&bucket, sim_text("%s", v->object.name));
        v = goes ? bucket.versions : v->next;
    }
}

/* A delete marker sorts before the versions of its object, so the loop does not visit it. */
void sim_bucket_hide(const char *prefix)
{
    assert_true(bucket.has_versions);
    for (const struct memory_version *v = bucket.versions; v; v = v->next)
        if (dc_starts_with(v->object.name, prefix))
            memory_bucket_put(&bucket, v->object.name, "", 0)->object.kind =
                DC_OBJECT_DELETE_MARKER;
}

size_t sim_bucket_count(const char *prefix)
{
    const char *before = "";
    size_t n = 0;

    for (const struct memory_version *v = bucket.versions; v; v = v->next) {
        n += dc_starts_with(v->object.name, prefix) && v->object.kind == DC_OBJECT_DATA &&
             !is_same(before, v->object.name);
        before = v->object.name;
    }
    return n;
}

int64_t sim_bucket_locked_until(const char *url)
{
    const struct memory_version *v = memory_bucket_find(&bucket, url, "");

    return v ? v->lock.until_s : 0;
}

void lock_object(const char *url, int64_t until_s)
{
    struct memory_version *v = memory_bucket_find(&bucket, url, "");

    if (v)
        v->lock.until_s = DC_MAX(v->lock.until_s, until_s);
}

int64_t lock_of(const Decant__V1alpha1__HttpSource *to)
{
    return to->lock && !sim_bucket_is.released ? to->lock->until : 0;
}

bool lacks_locks(int64_t until_s, struct dc_err *err)
{
    if (until_s == 0 || !sim_bucket_is.has_no_locks)
        return false;
    (void)dc_fail(err, DC_PRECONDITION, 0, "the bucket has no Object Lock");
    return true;
}

const char *version_of(const json_t *object)
{
    return sim_text("%s", dc_json_text_or_empty(object, "serial"));
}

static const json_t *find_version(const char *url)
{
    const char *id = strstr(url, "?versionId=");
    const json_t *object = find_object(id ? sim_text("%.*s", (int)(id - url), url) : url);

    return !id || is_same(id + strlen("?versionId="), version_of(object)) ? object : NULL;
}

const char *sim_bucket_key(const char *url)
{
    return dc_json_str(find_version(url), "key");
}

const char *sim_bucket_read(const char *url)
{
    const json_t *object = find_version(url);
    const char *needed;
    json_t *serial;

    json_object_foreach (json_object_get(object, "needs"), needed, serial)
        if (!json_equal(serial, json_object_get(find_object(needed), "serial")))
            return NULL;
    return object ? sim_text("%s", dc_json_text_or_empty(object, "content")) : NULL;
}

void sim_bucket_flip(const char *url)
{
    struct memory_version *v = memory_bucket_find(&bucket, url, "");
    json_t *object = v->notes;

    v->data.data[v->data.len / 2] ^= 1;

    assert_true(dc_json_put(object, "flipped", json_boolean(!dc_json_bool(object, "flipped"))));
}

bool sim_bucket_is_intact(const char *url)
{
    const json_t *object = find_object(url);
    const char *needed;
    json_t *serial;

    json_object_foreach (json_object_get(object, "needs"), needed, serial)
        if (dc_json_bool(find_object(needed), "flipped"))
            return false;
    return sim_bucket_read(url) && !dc_json_bool(object, "flipped");
}

void offer_source(const Decant__V1alpha1__Source *from, const char *checksum)
{
    if (from->kind_case != DECANT__V1ALPHA1__SOURCE__KIND_HTTP)
        return;
    const char *asked = from->http->url[0] ? from->http->url : from->http->encrypted_url;
    if (strncmp(asked, "s3+", strlen("s3+")) != 0)
        return;
    struct sim_source *source = sim_source(asked);
    const char *url = url_of(from->http), *content = sim_bucket_read(url);
    const bool lacks_key =
        sim_bucket_key(url) &&
        !strstr(from->http->private_key, sim_text("%.74s", sim_bucket_key(url)));

    source->http_status = sim_bucket_is.denies || lacks_key ? 403
                          : content && !sim_bucket_is.hides ? 0
                                                            : 404;
    source->fill_ms = sim_bucket_is.fill_ms;
    if (content)
        source->content = content;
    if (content && checksum)
        source->wrong_checksum =
            !sim_bucket_is_intact(url) || !is_same(checksum, digest_of(content));
}

static const json_t *find_document(const json_t *manifests, const char *kind, const char *name)
{
    const json_t *document;
    size_t i;

    json_array_foreach (json_object_get(manifests, "documents"), i, document)
        if (dc_json_text_is(document, "kind", kind) && is_same(sim_name(document), name))
            return document;
    return NULL;
}

const char *sim_bucket_recover(const char *folder, const char *claim)
{
    const json_t *encrypted = get_object(folder, DC_BACKUP_MANIFESTS_AGE);
    const json_t *manifests = encrypted ? encrypted : get_object(folder, DC_BACKUP_MANIFESTS);
    const json_t *import =
        find_document(manifests, "Import",
                      dc_json_str(find_document(manifests, "PersistentVolumeClaim", claim),
                                  "spec.dataSourceRef.name"));
    const char *content = sim_bucket_read(dc_json_text_or_empty(import, "spec.s3.url"));

    if (!sim_bucket_key(dc_json_text_or_empty(import, "spec.s3.url")) !=
        !dc_json_str(import, "spec.decryption.secretRef"))
        return NULL;
    /* Without `exact`, the import would guess the format from the bytes. */
    return content && dc_json_text_is(import, "spec.checksum", digest_of(content)) &&
                   dc_json_text_is(import, "spec.exact.compression", "zstd")
               ? content
               : NULL;
}

void check_history_survives(const char *url)
{
    const json_t *index = find_object(url);
    const char *history = sim_get_history(sim_bucket_read(url));

    if (!history || !dc_json_bool(index, "was_complete"))
        return;
    for (const struct memory_version *v = bucket.versions; v; v = v->next)
        if (dc_json_bool(v->notes, "was_complete") &&
            !is_same(folder_of(v->object.name), folder_of(url)) &&
            is_same(history, sim_get_history(sim_bucket_read(v->object.name))))
            return;
    sim_fail("data lost: %s was the last backup of the volume with '%s'", url,
             sim_bucket_read(url));
}

void record_complete_backup(const char *folder)
{
    for (const struct memory_version *v = bucket.versions; v; v = v->next)
        if (dc_starts_with(v->object.name, folder) && json_object_get(v->notes, "needs"))
            assert_true(dc_json_put(v->notes, "was_complete", json_true()));
}
