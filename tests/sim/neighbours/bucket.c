// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/bucket.c - plays the agent's calls for exports by proto/decant.proto, marks by driver/export/push/owner.c,
 * and chains by driver/backup/chain/names.h. What a volume holds is one word, and an object has that word.
 */
#include "sim/neighbours/bucket.h"

#include <stdio.h>
#include <string.h>

#include "age/age.h"
#include "base/num.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "base/time/retention.h"
#include "chain/backup_names.h"
#include "chain/names.h"
#include "rpc/fill_error.h"
#include "rpc/released_export.h"
#include "sim/neighbours/bucket_objects.h"
#include "sim/neighbours/neighbours.h"

#define MOST      64u
#define ATTACH_MS 500u

#define PHASE(name)  DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_##name
#define ACTION(name) DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_##name

struct sim_bucket sim_bucket_is;

struct job {
    const char *id; /* NULL: the place is free */
    const char *pod, *node, *ns;
    int64_t generation;
    Decant__V1alpha1__ExportPhase phase;
    struct dc_err err;
    const char *handle, *content; /* when it was attached */
    const char *token;            /* NULL: it is pushed to url */
    const char *url, *base, *key;
    bool chain;
    int64_t until_s;     /* of the lock; 0: none */
    const char *version; /* NULL: not known */
    uint64_t timer;
};

static struct {
    struct job jobs[MOST];
    size_t reused;
    json_t *objects;  /* of bucket_objects.c */
    json_t *versions; /* of downloads, by id and version: the content */
} world;

static char *borrow(const char *text)
{
    return (char *)(uintptr_t)text;
}

static bool is_denied(bool denied, struct dc_err *err)
{
    if (denied)
        (void)dc_fail(err, DC_DENIED, 0, "the store denies access");
    return denied;
}

/* --- Exports --- */

static bool is_attached(const struct job *j)
{
    return j->id && j->phase != PHASE(SUCCEEDED) && j->phase != PHASE(FAILED);
}

size_t sim_attached_exports(void)
{
    size_t n = 0;

    for (size_t i = 0; i < MOST; i++)
        n += is_attached(&world.jobs[i]);
    return n;
}

const char *sim_served(const char *id)
{
    for (size_t i = 0; i < MOST; i++)
        if (is_same(world.jobs[i].id, id) && world.jobs[i].phase == PHASE(SERVING))
            return world.jobs[i].content;
    return NULL;
}

static void fail_job(struct job *j, enum dc_err_kind kind, const char *why)
{
    if (!is_attached(j))
        return;
    sim_cancel(j->timer);
    j->phase = PHASE(FAILED);
    (void)dc_fail(&j->err, kind, 0, "%s", why);
}

void sim_restart_exports(const char *node)
{
    for (size_t i = 0; i < MOST; i++)
        if (is_same(world.jobs[i].node, node))
            fail_job(&world.jobs[i], DC_RESTARTED, "the agent was restarted");
}

static json_t *store_volume(const struct job *j, const char *url)
{
    const json_t *before = json_object_get(world.objects, url);
    json_t *object =
        json_pack("{ss ss ss*}", "content", j->content, "writer", j->ns, "key", j->key);

    sim_require(!j->chain || !before || dc_json_text_is(before, "writer", j->ns),
                "I15: %s replaces %s of another writer", j->ns, url);
    put_object(url, object);
    return object;
}

/* Without a base that can be read, the volume is stored as a whole. */
static void store_chain(const struct job *j)
{
    const char *folder = folder_of(j->url), *name = j->url + strlen(folder) + 1;
    const char *stem =
        sim_text("%.*s", (int)(strlen(j->url) - strlen(DC_CHAIN_ENDING)), j->url);
    const char *base = sim_text("%s/%s/%s", folder_of(folder), j->base, name);
    const bool continues = j->base[0] && sim_bucket_read(base) &&
                           (!j->key || is_same(j->key, sim_bucket_key(base)));
    const char *data = sim_text("%s%s%s", stem, continues ? DC_CHAIN_CHANGES : ".zst",
                                j->key ? DC_AGE_ENDING : "");
    json_t *needs =
        continues
            ? json_deep_copy(json_object_get(json_object_get(world.objects, base), "needs"))
            : json_object();

    sim_require(!get_object(folder, DC_BACKUP_MANIFESTS) &&
                    !get_object(folder, DC_BACKUP_MANIFESTS_AGE),
                "I15: the complete backup in %s is written again", folder);
    assert_int_equal(
        json_object_set(needs, data, json_object_get(store_volume(j, data), "serial")), 0);
    assert_true(dc_json_put(store_volume(j, j->url), "needs", needs));
}

static void lock_push(struct job *j)
{
    const json_t *object = json_object_get(world.objects, j->url);
    const char *needed;
    json_t *serial;

    lock_object(j->url, j->until_s);
    json_object_foreach (json_object_get(object, "needs"), needed, serial)
        lock_object(needed, j->until_s);
    if (sim_bucket_is.forgets_versions > 0)
        sim_bucket_is.forgets_versions--;
    else
        j->version = version_of(object);
}

static void finish_push(void *arg)
{
    struct job *j = arg;

    if (is_denied(sim_bucket_is.denies, &j->err) || lacks_locks(j->until_s, &j->err)) {
        j->phase = PHASE(FAILED);
        return;
    }
    if (!is_same(sim_content_at(j->handle), j->content))
        j->content = "torn";
    if (j->chain)
        store_chain(j);
    else
        (void)store_volume(j, j->url);
    if (j->until_s > 0)
        lock_push(j);
    j->phase = PHASE(SUCCEEDED);
}

static void finish_attaching(void *arg)
{
    struct job *j = arg;

    j->phase = j->token ? PHASE(SERVING) : PHASE(PUSHING);
    if (!j->token)
        j->timer = sim_after(sim_bucket_is.push_ms, finish_push, j);
}

static struct job *find_job(const json_t *pod, const char *id)
{
    for (size_t i = 0; i < MOST; i++)
        if (is_same(world.jobs[i].id, id) && is_same(world.jobs[i].pod, sim_uid(pod)))
            return &world.jobs[i];
    return NULL;
}

/* An agent forgets what has ended long ago. */
static struct job *find_place(void)
{
    for (size_t i = 0; i < MOST; i++)
        if (!is_attached(&world.jobs[++world.reused % MOST]))
            return &world.jobs[world.reused % MOST];
    sim_fail("more than %u exports are attached", MOST);
}

/* A worker reads what its pod has mounted, which may be a clone. */
static const char *find_handle(const json_t *pod, const Decant__V1alpha1__Volume *volume)
{
    const json_t *mounted;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, mounted) {
        const char *name = dc_json_str(mounted, "persistentVolumeClaim.claimName");
        const json_t *claim = name ? sim_get(DC_KUBE_PVC, sim_namespace(pod), name) : NULL;

        if (claim)
            return dc_json_str(sim_get(DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName")),
                               "spec.csi.volumeHandle");
    }
    return sim_text("%s", volume->volume_handle);
}

/* Without the options for the agent, which have to suit the registry. */
static const char *image_of(const Decant__V1alpha1__RegistrySource *to)
{
    const char *url = sim_text("%.*s", (int)strcspn(to->image, "?"), to->image);
    const bool plain = strstr(to->image, "&tls=off");

    sim_require(plain == is_same(url, sim_bucket_is.plain_image), "%s is pushed %s TLS", url,
                plain ? "without" : "with");
    return url;
}

static void begin_job(struct job *j, const struct sim_call *call,
                      const Decant__V1alpha1__StartExportRequest *req)
{
    fail_job(j, DC_FENCED, "a newer attempt has begun");
    *j = (struct job){.id = sim_text("%s", req->export_id),
                      .pod = sim_uid(call->pod),
                      .node = call->node,
                      .ns = sim_text("%.*s", (int)strcspn(req->claim, "/"), req->claim),
                      .generation = req->generation,
                      .handle = find_handle(call->pod, req->volume),
                      .chain = req->action_case == ACTION(CHAIN)};
    j->content = sim_content_at(j->handle);
    sim_require(j->content, "%s is exported from a volume that does not exist", j->id);
    j->timer = sim_after(ATTACH_MS, finish_attaching, j);
    if (req->action_case != ACTION(SERVE)) {
        const Decant__V1alpha1__Destination *to =
            j->chain ? req->chain->destination : req->push->destination;

        j->url = to->kind_case == DECANT__V1ALPHA1__DESTINATION__KIND_REGISTRY
                     ? image_of(to->registry)
                     : url_of(to->bucket);
        if (to->kind_case == DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET) {
            j->until_s = lock_of(to->bucket);
            j->key = key_of(to->bucket);
        }
        j->base = sim_text("%s", j->chain ? req->chain->changes_since : "");
        return;
    }
    const char *version = sim_text("%s %s", j->id, req->serve->version);
    const char *before = json_string_value(json_object_get(world.versions, version));

    sim_require(req->serve->token_digest[0], "%s is served without a token", j->id);
    sim_require(!before || is_same(before, j->content), "downloads of %s go on with other data",
                version);
    assert_true(dc_json_put(world.versions, version, json_string(j->content)));
    j->token = sim_text("%s", req->serve->token_digest);
}

/* as_fill: in the message of StartFill and CancelFill. */
static void answer_status(struct sim_call *call, const struct job *j, bool as_fill)
{
    Decant__V1alpha1__ExportStatus s = DECANT__V1ALPHA1__EXPORT_STATUS__INIT;
    Decant__V1alpha1__VolumeContent content = DECANT__V1ALPHA1__VOLUME_CONTENT__INIT;
    struct dc_released_status_view released;

    s.export_id = borrow(j->id);
    s.generation = j->generation;
    s.phase = j->phase;
    s.size = j->phase == PHASE(ATTACHING) ? 0 : DC_MIB;
    s.read_bytes = s.stored_bytes = j->phase == PHASE(SUCCEEDED) ? s.size : s.size / 2;
    s.error = j->phase == PHASE(FAILED) ? dc_fill_error_new(&j->err) : NULL;
    if (j->phase == PHASE(SERVING) || j->phase == PHASE(SUCCEEDED)) {
        s.digest = borrow(digest_of(j->content));
        s.version = borrow(j->version ? j->version : "");
        s.token_digest = borrow(j->token ? j->token : "");
        s.content = sim_bucket_is.released ? NULL : &content;
    }
    dc_export_status_to_released(&s, &released);
    sim_answer(call, as_fill ? &released.status.base : &s.base);
    protobuf_c_message_free_unpacked((ProtobufCMessage *)s.error, NULL);
}

static void start_export(struct sim_call *call, const Decant__V1alpha1__StartExportRequest *req,
                         bool as_fill)
{
    struct job *j = find_job(call->pod, req->export_id);

    if (j && req->generation < j->generation) {
        (void)dc_fail(&call->err, DC_FENCED, 0, "generation %d is over", (int)req->generation);
        return;
    }
    if (!j || req->generation > j->generation || j->err.kind == DC_RESTARTED) {
        j = j ? j : find_place();
        begin_job(j, call, req);
    }
    answer_status(call, j, as_fill);
}

static bool serve_start_export(struct sim_call *call)
{
    start_export(call, (const void *)call->request, false);
    return true;
}

static bool serve_start_fill(struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *req = (const void *)call->request;
    struct dc_export_request_view view;

    if (!req->lend || !req->lend->export) {
        sim_require(!strstr(req->claim, "/drill-") || req->source->exact->verify,
                    "%s is not read back", req->claim);
        offer_source(req->source, req->checksum);
        return false;
    }
    if (dc_export_request_from_released(req, &view, &call->err) == 0)
        start_export(call, &view.request, true);
    return true;
}

static bool serve_cancel(struct sim_call *call)
{
    const Decant__V1alpha1__CancelFillRequest *req = (const void *)call->request;
    struct job *j = find_job(call->pod, req->fill_id);

    if (!j)
        return false;
    if (req->generation < j->generation) {
        (void)dc_fail(&call->err, DC_FENCED, 0, "generation %d is over", (int)req->generation);
        return true;
    }
    sim_bucket_is.abandoned += req->abandons && j->url && is_attached(j);
    fail_job(j, DC_CANCELLED, "cancelled");
    answer_status(call, j, true);
    return true;
}

static bool serve_list(struct sim_call *call)
{
    Decant__V1alpha1__ListFillsResponse reply = DECANT__V1ALPHA1__LIST_FILLS_RESPONSE__INIT;
    Decant__V1alpha1__FillStatus all[MOST], *listed[MOST];

    reply.fills = listed;
    for (const struct job *j = world.jobs; j < world.jobs + MOST; j++) {
        if (!is_attached(j) || !is_same(j->pod, sim_uid(call->pod)))
            continue;
        Decant__V1alpha1__FillStatus *s = listed[reply.n_fills] = &all[reply.n_fills];

        reply.n_fills++;
        decant__v1alpha1__fill_status__init(s);
        s->fill_id = borrow(j->id);
        s->generation = j->generation;
    }
    sim_answer(call, &reply.base);
    return true;
}

/* --- Folders --- */

static bool serve_store(struct sim_call *call)
{
    const Decant__V1alpha1__StoreObjectRequest *req = (const void *)call->request;
    const Decant__V1alpha1__StoreObjectResponse reply =
        DECANT__V1ALPHA1__STORE_OBJECT_RESPONSE__INIT;
    const char *url = url_of(req->to->http), *before = sim_bucket_read(url);
    const char *text = sim_text("%.*s", (int)req->data.len, (const char *)req->data.data);

    if (is_denied(sim_bucket_is.denies, &call->err))
        return true;
    if (before && !is_same(before, text)) {
        sim_require(req->create_only && !sim_bucket_is.released, "I15: %s is replaced", url);
        (void)dc_fail(&call->err, DC_EXISTS, 0, "%s is there", url);
        return true;
    }
    json_t *documents = json_array();
    for (const char *at = strstr(text, "---\n"), *end; at; at = end) {
        at += strlen("---\n");
        end = strstr(at, "\n---\n");
        json_array_append(documents,
                          sim_yaml("%.*s", (int)(end ? (size_t)(end++ - at) : strlen(at)), at));
    }
    put_object(url, json_pack("{ss so ss*}", "content", text, "documents", documents, "key",
                              key_of(req->to->http)));
    lock_object(url, lock_of(req->to->http));
    sim_answer(call, &reply.base);
    return true;
}

static bool serve_load(struct sim_call *call)
{
    const Decant__V1alpha1__LoadObjectRequest *req = (const void *)call->request;
    Decant__V1alpha1__LoadObjectResponse reply = DECANT__V1ALPHA1__LOAD_OBJECT_RESPONSE__INIT;
    const char *url = url_of(req->from->http);
    char *text = sim_bucket_is.hides ? NULL : borrow(sim_bucket_read(url));

    if (is_denied(sim_bucket_is.denies, &call->err))
        return true;
    if (!text) {
        (void)dc_fail(&call->err, DC_NOT_FOUND, 0, "the store answers 404");
        return true;
    }
    reply.data = (ProtobufCBinaryData){strlen(text), (uint8_t *)text};
    dc_autobuf struct dc_buf sealed = {0};
    if (sim_bucket_key(url)) {
        assert_int_equal(dc_age_seal(sim_bucket_key(url), DC_AGE_TEXT, text, strlen(text),
                                     &sealed, &call->err),
                         0);
        reply.data = (ProtobufCBinaryData){sealed.len, (uint8_t *)sealed.data};
    }
    if (!sim_bucket_is_intact(url))
        reply.data.data[reply.data.len / 2] ^= 1;
    sim_answer(call, &reply.base);
    return true;
}

static json_t *make_mark(const Decant__V1alpha1__ReserveFolderRequest *req)
{
    json_t *mark =
        json_pack("{ss ss s[]}", "owner", req->owner, "name", req->owner_name, "objects");

    for (size_t i = 0; i < req->n_objects; i++)
        assert_true(dc_json_append(mark, "objects", json_string(req->objects[i])));
    return mark;
}

static bool serve_reserve(struct sim_call *call)
{
    const Decant__V1alpha1__ReserveFolderRequest *req = (const void *)call->request;
    Decant__V1alpha1__ReserveFolderResponse reply =
        DECANT__V1ALPHA1__RESERVE_FOLDER_RESPONSE__INIT;
    const char *url = url_of(req->mark->http), *folder = folder_of(url);
    const json_t *mark = json_object_get(world.objects, url);

    if (is_denied(sim_bucket_is.denies, &call->err) ||
        lacks_locks(lock_of(req->mark->http), &call->err))
        return true;
    if (dc_ends_with(url, DC_BACKUP_HOLD) && !get_object(folder, DC_BACKUP_MANIFESTS))
        reply.obstacle = borrow(DC_BACKUP_MANIFESTS);
    /* In a folder that has a mark, only the manifests count. */
    for (size_t i = 0; i < req->n_absent && !reply.obstacle[0]; i++)
        if (get_object(folder, req->absent[i]) &&
            (!mark || dc_backup_is_manifests(req->absent[i])))
            reply.obstacle = req->absent[i];
    if (mark ? req->replaces[0] && dc_json_text_is(mark, "owner", req->replaces) &&
                   json_array_size(dc_json_at(mark, "objects")) == 0
             : !reply.obstacle[0])
        put_object(url, make_mark(req));
    mark = json_object_get(world.objects, url);
    reply.owner = borrow(dc_json_text_or_empty(mark, "owner"));
    reply.owner_name = borrow(dc_json_text_or_empty(mark, "name"));
    sim_answer(call, &reply.base);
    return true;
}

/* Of a folder without a mark: the manifests, and the objects of the volumes that they name. */
static json_t *list_unmarked(const char *folder, uint64_t *ret_bytes)
{
    static const char *const endings[] = {DC_CHAIN_ENDING, ".zst", DC_CHAIN_CHANGES};
    json_t *names = sim_keep(json_pack("[s]", DC_BACKUP_MANIFESTS));
    const json_t *document;
    size_t i;

    *ret_bytes = 0;
    json_array_foreach (dc_json_at(get_object(folder, DC_BACKUP_MANIFESTS), "documents"), i,
                        document) {
        if (!dc_json_text_is(document, "kind", "Import"))
            continue;
        *ret_bytes += DC_MIB;
        for (size_t k = 0; k < DC_LEN(endings); k++)
            json_array_append_new(names, json_sprintf("%s%s", sim_name(document), endings[k]));
    }
    return names;
}

static void remove_objects(const char *folder, const json_t *names, const char *owner)
{
    const char *ns = NULL;
    const json_t *name;
    size_t i;

    sim_each (export, DC_KUBE_VOLUMEEXPORT, NULL)
        ns = is_same(sim_uid(export), owner) ? sim_namespace(export) : ns;
    if (sim_bucket_is.removing)
        sim_bucket_is.removing(folder, false);
    json_array_foreach (names, i, name) {
        const char *writer = dc_json_str(get_object(folder, json_string_value(name)), "writer");

        sim_require(!ns || !writer || is_same(ns, writer),
                    "I15: %s deletes what %s has stored in %s", ns, writer, folder);
        sim_bucket_put(sim_text("%s/%s", folder, json_string_value(name)), NULL);
    }
    sim_bucket_put(sim_text("%s/" DC_BACKUP_OWNER, folder), NULL);
    sim_note("    the bucket has lost %s", folder);
    if (sim_bucket_is.removing)
        sim_bucket_is.removing(folder, true);
}

static int64_t find_longest_lock(const char *folder, const json_t *names)
{
    const json_t *name;
    int64_t until_s = 0, now_ms = 0;
    size_t i;

    assert_true(dc_clock_parse(sim_timestamp(), &now_ms));
    json_array_foreach (names, i, name)
        until_s =
            DC_MAX(until_s, dc_json_int(get_object(folder, json_string_value(name)), "until"));
    return until_s >= now_ms / 1000 ? until_s : 0;
}

static bool serve_remove(struct sim_call *call)
{
    const Decant__V1alpha1__RemoveBackupRequest *req = (const void *)call->request;
    Decant__V1alpha1__RemoveBackupResponse reply =
        DECANT__V1ALPHA1__REMOVE_BACKUP_RESPONSE__INIT;
    const char *folder = folder_of(url_of(req->mark->http));
    const json_t *mark =
        sim_keep(json_incref(json_object_get(world.objects, url_of(req->mark->http))));
    uint64_t bytes;
    const json_t *unmarked = list_unmarked(folder, &bytes);

    if (is_denied(sim_bucket_is.denies || sim_bucket_is.denies_deletes, &call->err))
        return true;
    const bool is_hold = dc_ends_with(url_of(req->mark->http), DC_BACKUP_HOLD);
    reply.held = !is_hold && get_object(folder, DC_BACKUP_HOLD);
    reply.locked_until =
        reply.held ? 0 : find_longest_lock(folder, dc_json_at(mark, "objects"));
    sim_bucket_is.locked_removals += reply.locked_until > 0;
    if (reply.held || reply.locked_until > 0)
        reply.kept = borrow(reply.held ? "it is held" : "it is locked");
    else if (mark && !dc_json_text_is(mark, "owner", req->owner))
        reply.kept = borrow("it has another owner");
    else if (is_hold)
        sim_bucket_put(url_of(req->mark->http), NULL);
    else if (mark)
        remove_objects(folder, dc_json_at(mark, "objects"), req->owner);
    else if (req->unmarked && bytes > 0 && req->unmarked_bytes > 0 &&
             req->unmarked_bytes != bytes)
        reply.kept = borrow("its objects have another size than those that were stored");
    else if (req->unmarked && bytes > 0)
        remove_objects(folder, unmarked, req->owner);
    sim_answer(call, &reply.base);
    return true;
}

static bool serve_extend(struct sim_call *call)
{
    const Decant__V1alpha1__ExtendLocksRequest *req = (const void *)call->request;
    const Decant__V1alpha1__ExtendLocksResponse reply =
        DECANT__V1ALPHA1__EXTEND_LOCKS_RESPONSE__INIT;
    const char *url = url_of(req->mark->http);
    const json_t *mark = json_object_get(world.objects, url), *name;
    size_t i;

    sim_require(req->mark->http->lock, "%s is to be locked without a mode", url);
    if (is_denied(sim_bucket_is.denies, &call->err) || lacks_locks(req->until, &call->err))
        return true;
    if (!dc_json_text_is(mark, "owner", req->owner)) {
        (void)dc_fail(&call->err, DC_NOT_FOUND, 0, "no version of it has this owner");
        return true;
    }
    json_array_foreach (dc_json_at(mark, "objects"), i, name)
        lock_object(sim_text("%s/%s", folder_of(url), json_string_value(name)), req->until);
    sim_answer(call, &reply.base);
    return true;
}

static bool is_adopted(const Decant__V1alpha1__AdoptBackupsRequest *req, json_t *mark)
{
    for (size_t i = 0; i < req->n_from; i++)
        if (dc_json_text_is(mark, "owner", req->from[i]))
            assert_true(dc_json_put(mark, "owner", json_string(req->owner)));
    return dc_json_text_is(mark, "owner", req->owner);
}

/* By driver/export/push/adoption.h, of folders with marks and both volumes, which were made in the order of their times. */
static bool serve_adopt(struct sim_call *call)
{
    const Decant__V1alpha1__AdoptBackupsRequest *req = (const void *)call->request;
    Decant__V1alpha1__AdoptBackupsResponse reply =
        DECANT__V1ALPHA1__ADOPT_BACKUPS_RESPONSE__INIT;
    Decant__V1alpha1__AdoptedBackup all[MOST], *listed[MOST], *last = NULL;
    const char *prefix = sim_text("%s/%s-", folder_of(url_of(req->mark->http)), req->schedule),
               *url;
    char *volumes[] = {borrow("data"), borrow("logs")};
    json_t *mark;

    if (is_denied(sim_bucket_is.denies, &call->err))
        return true;
    reply.backups = listed;
    json_object_foreach (world.objects, url, mark) {
        if (strncmp(url, prefix, strlen(prefix)) != 0 ||
            !dc_ends_with(url, "/" DC_BACKUP_OWNER) || !is_adopted(req, mark))
            continue;
        const char *folder = folder_of(url);
        assert_true(reply.n_backups < MOST);
        Decant__V1alpha1__AdoptedBackup *b = listed[reply.n_backups] = &all[reply.n_backups];

        reply.n_backups++;
        decant__v1alpha1__adopted_backup__init(b);
        b->name = borrow(strrchr(folder, '/') + 1);
        b->completion_time = dc_retention_time_of(b->name);
        b->continues = get_object(folder, "data" DC_CHAIN_CHANGES) != NULL;
        if (get_object(folder, DC_BACKUP_MANIFESTS)) {
            b->manifests = borrow(DC_BACKUP_MANIFESTS);
            last = b;
        }
    }
    if (last) {
        last->last_copy_of = volumes;
        last->n_last_copy_of = DC_LEN(volumes);
    }
    sim_answer(call, &reply.base);
    return true;
}

/* Marks and manifests are texts, which are no disk images. */
static bool serve_probe(struct sim_call *call)
{
    const Decant__V1alpha1__ProbeSourceRequest *req = (const void *)call->request;
    Decant__V1alpha1__ProbeSourceResponse reply = DECANT__V1ALPHA1__PROBE_SOURCE_RESPONSE__INIT;
    struct dc_err err = {0};

    if (!sim_bucket_is.released &&
        strstr(req->source->http->url, "/" DC_BACKUP_OWNER) == NULL &&
        strstr(req->source->http->url, "/" DC_BACKUP_MANIFESTS) == NULL) {
        offer_source(req->source, NULL);
        return false;
    }
    if (!is_denied(sim_bucket_is.denies, &err))
        (void)dc_fail(&err,
                      json_object_get(world.objects, url_of(req->source->http)) ? DC_BAD_INPUT
                                                                                : DC_NOT_FOUND,
                      0, "it is refused");
    reply.refusal = dc_fill_error_new(&err);
    sim_answer(call, &reply.base);
    protobuf_c_message_free_unpacked(&reply.refusal->base, NULL);
    return true;
}

/* --- The neighbour --- */

static bool serve_call(struct sim_call *call)
{
    static const struct {
        const char *method;
        bool (*serve)(struct sim_call *call);
        bool is_new; /* version 0.1 lacks it */
    } methods[] = {
        {"StartExport", serve_start_export, true}, {"StartFill", serve_start_fill, false},
        {"CancelFill", serve_cancel, false},       {"ListFills", serve_list, false},
        {"StoreObject", serve_store, false},       {"ProbeSource", serve_probe, false},
        {"ReserveFolder", serve_reserve, true},    {"RemoveBackup", serve_remove, true},
        {"LoadObject", serve_load, true},          {"StoreLockedObject", serve_store, true},
        {"AdoptBackups", serve_adopt, true},       {"ExtendLocks", serve_extend, true}};

    if (is_same(sim_bucket_is.unknown, call->method))
        return false;
    if (is_same(sim_bucket_is.unreachable, call->method)) {
        (void)dc_fail(&call->err, DC_UNAVAILABLE, 0, "no route");
        return true;
    }
    for (size_t i = 0; i < DC_LEN(methods); i++)
        if (is_same(methods[i].method, call->method))
            return !(methods[i].is_new && sim_bucket_is.released) && methods[i].serve(call);
    return false;
}

static void note_change(const struct sim_change *change)
{
    for (size_t i = 0; change->kind == DC_KUBE_POD && !change->after && i < MOST; i++)
        if (is_same(world.jobs[i].pod, sim_uid(change->before)))
            fail_job(&world.jobs[i], DC_RESTARTED, "the pod is gone");
}

static void begin_run(void)
{
    memset(&world, 0, sizeof world);
    world.objects = begin_objects();
    world.versions = sim_keep(json_object());
    sim_bucket_is = (struct sim_bucket){.push_ms = 5 * SIM_SECOND, .fill_ms = 3 * SIM_SECOND};
    sim_serve_calls(serve_call);
}

/* After sim_agent. */
const struct sim_neighbour sim_bucket = {
    .name = "bucket", .changed = note_change, .begin = begin_run};
