// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/bucket_objects.c - the objects of the simulated bucket, with their keys, locks and versions. */
#include "sim/neighbours/bucket_objects.h"

#include "base/crypto/digest.h"
#include "chain/backup_names.h"
#include "sim/neighbours/neighbours.h"

static struct {
    json_t *objects;
    json_int_t serial;
} world;

json_t *begin_objects(void)
{
    world.serial = 0;
    return world.objects = sim_keep(json_object());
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
    return json_object_get(world.objects, sim_text("%s/%s", folder, name));
}

void put_object(const char *url, json_t *object)
{
    sim_note("    the bucket has %s", url);
    assert_true(dc_json_put(object, "serial", json_integer(++world.serial)));
    assert_true(dc_json_put(world.objects, url, object));
}

void sim_bucket_put(const char *url, const char *content)
{
    if (content)
        put_object(url, json_pack("{ss ss}", "content", content, "writer", "somebody"));
    else
        (void)json_object_del(world.objects, url);
}

size_t sim_bucket_count(const char *prefix)
{
    const char *url;
    json_t *object;
    size_t n = 0;

    json_object_foreach (world.objects, url, object)
        n += strncmp(url, prefix, strlen(prefix)) == 0;
    return n;
}

int64_t sim_bucket_locked_until(const char *url)
{
    return dc_json_int(json_object_get(world.objects, url), "until");
}

void lock_object(const char *url, int64_t until_s)
{
    json_t *object = json_object_get(world.objects, url);

    if (object && until_s > sim_bucket_locked_until(url))
        assert_true(dc_json_put(object, "until", json_integer(until_s)));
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
    return sim_text("v%lld", (long long)dc_json_int(object, "serial"));
}

static const json_t *find_version(const char *url)
{
    const char *id = strstr(url, "?versionId=");
    const json_t *object =
        json_object_get(world.objects, id ? sim_text("%.*s", (int)(id - url), url) : url);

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
        if (!json_equal(serial,
                        json_object_get(json_object_get(world.objects, needed), "serial")))
            return NULL;
    return object ? sim_text("%s", dc_json_text_or_empty(object, "content")) : NULL;
}

void sim_bucket_flip(const char *url)
{
    json_t *object = json_object_get(world.objects, url);

    assert_true(dc_json_put(object, "flipped", json_boolean(!dc_json_bool(object, "flipped"))));
}

bool sim_bucket_is_intact(const char *url)
{
    const json_t *object = json_object_get(world.objects, url);
    const char *needed;
    json_t *serial;

    json_object_foreach (json_object_get(object, "needs"), needed, serial)
        if (dc_json_bool(json_object_get(world.objects, needed), "flipped"))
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
        sim_bucket_key(url) && !strstr(from->http->private_key, sim_bucket_key(url));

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
    /* Without `exact`, the import concludes from the bytes what they are. */
    return content && dc_json_text_is(import, "spec.checksum", digest_of(content)) &&
                   dc_json_text_is(import, "spec.exact.compression", "zstd")
               ? content
               : NULL;
}
