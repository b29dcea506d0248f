// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/bucket.c - simulates the agent's backups and downloads, as specified in
 * proto/decant.proto. An object contains the single word that is its volume's content.
 */
#include "sim/neighbours/bucket.h"

#include <stdio.h>
#include <string.h>

#include "age/age.h"
#include "base/num.h"
#include "base/text/text.h"
#include "chain/backup_names.h"
#include "chain/names.h"
#include "rpc/fill_error.h"
#include "sim/neighbours/bucket_objects.h"
#include "sim/neighbours/fill_target.h"
#include "sim/neighbours/neighbours.h"
#include "sim/neighbours/readers.h"

#define MOST      64u
#define ATTACH_MS 500u

#define PHASE(name)  DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_##name
#define ACTION(name) DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_##name

struct sim_bucket sim_bucket_is;

struct job {
    const char *id; /* NULL if this slot is free. */
    const char *pod, *node, *ns;
    const char *reader; /* The UID of the reader pod, or NULL. */
    int64_t generation;
    Decant__V1alpha1__ExportPhase phase;
    struct dc_err err;
    const char *handle, *content; /* As of the time when the volume was attached. */
    const char *token;            /* NULL for a push to `url`. */
    const char *url, *base, *key;
    bool chain, is_live;
    bool needs_confirmation, awaits_confirmation;
    int64_t until_s;     /* The end of the lock, or 0. */
    const char *version; /* NULL if unknown. */
    Decant__V1alpha1__ReadSummary reads;
    uint64_t timer, advanced_bytes;
    uint64_t last_read; /* The result of sim_read_to_end(). */
    uint64_t lease_end; /* Of a download, or 0 for none. */
};

static struct {
    struct job jobs[MOST];
    size_t reused;
    uint64_t reads, confirmed_read;
    json_t *versions; /* Maps the ID and version of each download to its content. */
    json_t *pushed;   /* the URL of each push that has begun */
} world;

static char *cast_away_const(const char *text)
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

static struct job *find_download(const char *id)
{
    for (struct job *j = world.jobs; j < world.jobs + MOST; j++)
        if (is_same(j->id, id) && j->phase == PHASE(SERVING) &&
            (j->lease_end == 0 || sim_now() < j->lease_end))
            return j;
    return NULL;
}

const char *sim_served(const char *id)
{
    const struct job *j = find_download(id);

    return j ? j->content : NULL;
}

static void announce_job(const struct job *j)
{
    Decant__V1alpha1__FillStatus s = DECANT__V1ALPHA1__FILL_STATUS__INIT;

    s.fill_id = cast_away_const(j->id);
    s.generation = j->generation;
    s.phase = j->phase == PHASE(SUCCEEDED) ? DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED
              : j->phase == PHASE(FAILED)  ? DECANT__V1ALPHA1__FILL_PHASE__FAILED
                                           : DECANT__V1ALPHA1__FILL_PHASE__WRITING;
    s.awaits_confirmation = j->awaits_confirmation && is_attached(j);
    if (!sim_bucket_is.is_silent)
        sim_announce_job(j->pod, &s);
}

uint64_t sim_read_to_end(const char *id)
{
    struct job *j = find_download(id);

    sim_require(j && j->lease_end > 0, "%s is not served under a lease", id);
    j->last_read = ++world.reads;
    j->awaits_confirmation = true;
    announce_job(j);
    return j->last_read;
}

bool sim_is_read_confirmed(uint64_t read)
{
    return read <= world.confirmed_read;
}

static void confirm_read(struct job *j, uint64_t read)
{
    if (read > j->last_read || !is_attached(j))
        return;
    world.confirmed_read = DC_MAX(world.confirmed_read, read);
    j->awaits_confirmation &= read < j->last_read;
}

static void fail_job(struct job *j, enum dc_err_kind kind, const char *why)
{
    if (!is_attached(j))
        return;
    sim_cancel(j->timer);
    j->phase = PHASE(FAILED);
    (void)dc_fail(&j->err, kind, 0, "%s", why);
    if (kind != DC_RESTARTED)
        announce_job(j);
}

void sim_restart_exports(const char *node)
{
    for (size_t i = 0; i < MOST; i++)
        if (is_same(world.jobs[i].node, node))
            fail_job(&world.jobs[i], DC_RESTARTED, "the agent was restarted");
}

/* `needs` lists the dependencies of an index, or is NULL. Takes ownership of it. */
static json_t *store_volume(const struct job *j, const char *url, json_t *needs)
{
    struct memory_bucket *bucket = get_bucket(j->until_s);
    const json_t *before = find_object(url);

    sim_require(!j->chain || !before || dc_json_text_is(before, "writer", j->ns),
                "I15: %s replaces %s of another writer", j->ns, url);
    if (needs)
        put_index(url, needs, j->key);
    else
        memory_bucket_put(bucket, url, j->content, strlen(j->content))->object.size = DC_MIB;
    return describe_object(url, json_pack("{ss ss ss* so*}", "content", j->content, "writer",
                                          j->ns, "key", j->key, "needs", needs));
}

/* Stores a full backup if the base is unreadable. */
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
        continues ? json_deep_copy(json_object_get(find_object(base), "needs")) : json_object();

    sim_require(!get_object(folder, DC_BACKUP_MANIFESTS) &&
                    !get_object(folder, DC_BACKUP_MANIFESTS_AGE),
                "I15: the complete backup in %s is written again", folder);
    assert_int_equal(
        json_object_set(needs, data, json_object_get(store_volume(j, data, NULL), "serial")),
        0);
    (void)store_volume(j, j->url, needs);
}

static void lock_push(struct job *j)
{
    const json_t *object = find_object(j->url);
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

static void publish_push(struct job *j)
{
    if (j->chain)
        store_chain(j);
    else
        (void)store_volume(j, j->url, NULL);
    if (j->until_s > 0)
        lock_push(j);
    j->phase = PHASE(SUCCEEDED);
}

static void finish_push(void *arg)
{
    struct job *j = arg;

    if (is_denied(sim_bucket_is.denies, &j->err) || lacks_locks(j->until_s, &j->err)) {
        j->phase = PHASE(FAILED);
        announce_job(j);
        return;
    }
    if (!is_same(sim_content_at(j->handle), j->content))
        j->content = "torn";
    j->awaits_confirmation = j->needs_confirmation;
    if (!j->awaits_confirmation)
        publish_push(j);
    announce_job(j);
}

void sim_advance_pushes(uint64_t bytes)
{
    for (struct job *j = world.jobs; j < world.jobs + MOST; j++)
        if (j->phase == PHASE(PUSHING))
            j->advanced_bytes += bytes;
}

static void fail_reading(void *job)
{
    fail_job(job, DC_DEVICE, "bad block");
}

void sim_end_push(const char *ending, enum dc_err_kind error)
{
    for (struct job *j = world.jobs; j < world.jobs + MOST; j++) {
        if (j->phase != PHASE(PUSHING) || !dc_ends_with(j->url, ending))
            continue;
        sim_cancel(j->timer);
        if (error == DC_OK)
            finish_push(j);
        else
            fail_job(j, error, "the push has failed");
        return;
    }
    sim_fail("nothing is being pushed to %s", ending);
}

unsigned sim_count_pushes(const char *ending)
{
    const json_t *url;
    unsigned n = 0;
    size_t i;

    json_array_foreach (world.pushed, i, url)
        n += dc_ends_with(json_string_value(url), ending);
    return n;
}

static void finish_attaching(void *arg)
{
    struct job *j = arg;

    j->phase = j->token ? PHASE(SERVING) : PHASE(PUSHING);
    announce_job(j);
    if (j->token)
        return;
    const char *unreadable = sim_bucket_is.unreadable;

    j->timer = sim_after(
        sim_bucket_is.push_ms,
        unreadable && dc_ends_with(j->url, unreadable) ? fail_reading : finish_push, j);
}

static struct job *find_job(const json_t *pod, const char *id)
{
    for (size_t i = 0; i < MOST; i++)
        if (is_same(world.jobs[i].id, id) && is_same(world.jobs[i].pod, sim_uid(pod)))
            return &world.jobs[i];
    return NULL;
}

/* Returns a free slot. Like a real agent, this forgets old finished jobs. */
static struct job *find_place(void)
{
    for (size_t i = 0; i < MOST; i++)
        if (!is_attached(&world.jobs[++world.reused % MOST]))
            return &world.jobs[world.reused % MOST];
    sim_fail("more than %u exports are attached", MOST);
}

/* Returns the image without the agent's options, and checks that those suit the registry. */
static const char *image_of(const Decant__V1alpha1__RegistrySource *to)
{
    const char *url = sim_text("%.*s", (int)strcspn(to->image, "?"), to->image);
    const bool plain = strstr(to->image, "&tls=off");

    sim_require(plain == is_same(url, sim_bucket_is.plain_image), "%s is pushed %s TLS", url,
                plain ? "without" : "with");
    return url;
}

/* Returns the volume's handle, or NULL after failing the job. */
static const char *open_volume(struct job *j, const struct sim_call *call,
                               const Decant__V1alpha1__StartExportRequest *req)
{
    sim_require(!req->volume != !req->remote, "%s needs either a volume or a reader", j->id);
    sim_require(!j->is_live || req->remote, "%s is read live without a reader", j->id);
    if (req->volume)
        return sim_open_volume(call->pod, req->volume->volume_handle, NULL);
    const json_t *reader = sim_connect_to_reader(req->remote, j->id, &j->err);

    if (!reader) {
        j->phase = PHASE(FAILED);
        return NULL;
    }
    const json_t *source =
        dc_json_find(dc_json_at(reader, "spec.volumes"), "name", "decant-source");

    if (sim_bucket_is.skips_journal && dc_json_bool(source, "persistentVolumeClaim.readOnly")) {
        (void)dc_fail(&j->err, DC_NOT_REPLAYED, 0, "the journal was not replayed");
        j->phase = PHASE(FAILED);
        return NULL;
    }
    j->reader = sim_uid(reader);
    return sim_get_read_volume(reader);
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
                      .is_live = req->action_case == ACTION(LIVE_CHAIN),
                      .chain = req->action_case == ACTION(CHAIN) ||
                               req->action_case == ACTION(LIVE_CHAIN)};
    j->handle = open_volume(j, call, req);
    if (j->phase == PHASE(FAILED))
        return;
    j->content = sim_content_at(j->handle);
    if (!j->content && sim_bucket_is.allows_missing_volumes) {
        fail_job(j, DC_DEVICE, "the volume does not exist");
        return;
    }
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
        assert_int_equal(json_array_append_new(world.pushed, json_string(j->url)), 0);
        j->needs_confirmation =
            !j->chain && req->push->needs_confirmation && !sim_bucket_is.never_waits;
        if (!j->chain && req->push->refuses_ambiguous_disk &&
            sim_bucket_is.has_ambiguous_disks) {
            fail_job(j, DC_PRECONDITION, "the raw disk begins like the format qcow2");
            (void)dc_err_set_problem(&j->err, DC_PROBLEM_AMBIGUOUS_DISK);
        }
        j->base = sim_text("%s", j->chain ? req->chain->changes_since : "");
        decant__v1alpha1__read_summary__init(&j->reads);
        if (j->chain && sim_bucket_is.summarizing_reads)
            sim_bucket_is.summarizing_reads(req->chain, &j->reads);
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

static void answer_status(struct sim_call *call, const struct job *j)
{
    Decant__V1alpha1__ExportStatus s = DECANT__V1ALPHA1__EXPORT_STATUS__INIT;
    Decant__V1alpha1__VolumeContent content = DECANT__V1ALPHA1__VOLUME_CONTENT__INIT;
    Decant__V1alpha1__ReadSummary reads = j->reads;

    s.export_id = cast_away_const(j->id);
    s.generation = j->generation;
    s.phase = j->phase;
    s.size = j->phase == PHASE(ATTACHING) || !j->handle ? 0 : DC_MIB;
    s.read_bytes = s.stored_bytes = j->phase == PHASE(SUCCEEDED) ? s.size : s.size / 2;
    s.stored_bytes += j->advanced_bytes;
    if (sim_bucket_is.denies && j->phase != PHASE(SUCCEEDED))
        s.stored_bytes = 0;
    s.awaits_confirmation = j->awaits_confirmation && is_attached(j);
    s.unconfirmed_read = j->last_read;
    s.error = j->phase == PHASE(FAILED) ? dc_fill_error_new(&j->err) : NULL;
    if (j->phase == PHASE(SERVING) || j->phase == PHASE(SUCCEEDED)) {
        s.digest = cast_away_const(digest_of(j->content));
        s.version = cast_away_const(j->version ? j->version : "");
        s.token_digest = cast_away_const(j->token ? j->token : "");
        s.content = &content;
        s.read_summary = j->chain && sim_bucket_is.summarizing_reads ? &reads : NULL;
        content.left_out =
            cast_away_const(sim_bucket_is.left_out ? sim_bucket_is.left_out : "");
    }
    if (j->phase == PHASE(PUSHING) && sim_bucket_is.describing_push)
        sim_bucket_is.describing_push(&s);
    sim_answer(call, &s.base);
    protobuf_c_message_free_unpacked((ProtobufCMessage *)s.error, NULL);
}

static bool serve_start_export(struct sim_call *call)
{
    const Decant__V1alpha1__StartExportRequest *req = (const void *)call->request;
    struct job *j = find_job(call->pod, req->export_id);

    if (j && req->generation < j->generation) {
        (void)dc_fail(&call->err, DC_FENCED, 0, "generation %d is over", (int)req->generation);
        return true;
    }
    if (!j || req->generation > j->generation || j->err.kind == DC_RESTARTED) {
        j = j ? j : find_place();
        begin_job(j, call, req);
    } else if (req->action_case == ACTION(SERVE)) {
        confirm_read(j, req->serve->confirmed_read);
    } else if (j->awaits_confirmation && is_attached(j) && req->push->is_confirmed) {
        j->awaits_confirmation = false;
        publish_push(j);
    }
    if (req->action_case == ACTION(SERVE))
        j->lease_end = req->serve->lease_ms > 0
                           ? DC_MAX(j->lease_end, sim_now() + req->serve->lease_ms)
                           : 0;
    answer_status(call, j);
    return true;
}

static bool serve_start_fill(struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *req = (const void *)call->request;

    sim_require(!strstr(req->claim, "/drill-") || req->source->exact->verify,
                "%s is not read back", req->claim);
    offer_source(req->source, req->checksum);
    return false;
}

static bool serve_cancel(struct sim_call *call)
{
    const Decant__V1alpha1__CancelFillRequest *req = (const void *)call->request;
    Decant__V1alpha1__FillStatus status = DECANT__V1ALPHA1__FILL_STATUS__INIT;
    struct job *j = find_job(call->pod, req->fill_id);

    if (!j)
        return false;
    if (req->generation < j->generation) {
        (void)dc_fail(&call->err, DC_FENCED, 0, "generation %d is over", (int)req->generation);
        return true;
    }
    sim_bucket_is.abandoned += req->abandons && j->url && is_attached(j);
    fail_job(j, DC_CANCELLED, "cancelled");
    status.fill_id = cast_away_const(j->id);
    status.generation = j->generation;
    status.phase = j->phase == PHASE(SUCCEEDED) ? DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED
                                                : DECANT__V1ALPHA1__FILL_PHASE__FAILED;
    sim_answer(call, &status.base);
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
        s->fill_id = cast_away_const(j->id);
        s->generation = j->generation;
    }
    sim_answer(call, &reply.base);
    return true;
}

static bool serve_probe(struct sim_call *call)
{
    const Decant__V1alpha1__ProbeSourceRequest *req = (const void *)call->request;

    if (req->source->kind_case == DECANT__V1ALPHA1__SOURCE__KIND_HTTP)
        offer_source(req->source, NULL);
    return false;
}

/* --- The neighbour --- */

static bool serve_call(struct sim_call *call)
{
    static const struct {
        const char *method;
        bool (*serve)(struct sim_call *call);
        bool is_new; /* Whether version 0.1 lacks the method. */
    } methods[] = {
        {"StartExport", serve_start_export, true}, {"StartFill", serve_start_fill, false},
        {"CancelFill", serve_cancel, false},       {"ListFills", serve_list, false},
        {"StoreObject", serve_store, false},       {"ProbeSource", serve_probe, false},
        {"ReserveFolder", serve_object, true},     {"SyncBackups", serve_sync, true},
        {"LoadObject", serve_object, true},        {"StoreLockedObject", serve_store, true},
        {"FindBackup", serve_object, true},        {"ExtendLocks", serve_extend, true}};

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
    for (size_t i = 0; change->kind == DC_KUBE_POD && !change->after && i < MOST; i++) {
        struct job *j = &world.jobs[i];

        if (is_same(j->pod, sim_uid(change->before)))
            fail_job(j, DC_RESTARTED, "the pod is gone");
        if (is_same(j->reader, sim_uid(change->before)) && is_attached(j)) {
            fail_job(j, DC_REMOTE, "");
            dc_err_clear(&j->err);
            sim_set_reader_lost(&j->err);
        }
    }
}

static void begin_run(void)
{
    memset(&world, 0, sizeof world);
    begin_objects();
    world.versions = sim_keep(json_object());
    world.pushed = sim_keep(json_array());
    sim_bucket_is = (struct sim_bucket){.push_ms = 5 * SIM_SECOND, .fill_ms = 3 * SIM_SECOND};
    sim_serve_calls(serve_call);
}

/* List this after sim_agent. */
const struct sim_neighbour sim_bucket = {
    .name = "bucket", .changed = note_change, .begin = begin_run};
