// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/bucket_calls.c - the calls about markers, manifests and prefixes. The agent's
 * real code serves them from the store in memory, and this file checks what it does.
 */
#include <string.h>

#include "chain/backup_names.h"
#include "node/service/service.h"
#include "node/tasks/tasks.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/bucket.h"
#include "sim/neighbours/bucket_objects.h"

/* The state of the current call. */
static struct removal {
    const char *folder;     /* The prefix that is being deleted, or NULL. */
    const char *ns;         /* The namespace of the requesting export, or NULL if it is gone. */
    bool keeps_last_copies; /* The user has not allowed their deletion. */
} removal;

static void end_removal(void)
{
    const char *folder = dc_steal(removal.folder);

    if (folder)
        sim_note("  the bucket has lost %s", folder);
    if (folder && sim_bucket_is.removing)
        sim_bucket_is.removing(folder, true);
}

static int watch_delete(const char *url, struct dc_err *err)
{
    const char *writer = dc_json_str(find_object(url), "writer");

    sim_require(!removal.ns || !writer || is_same(removal.ns, writer),
                "I15: %s deletes %s, which %s has stored", removal.ns, url, writer);
    if (removal.keeps_last_copies)
        check_history_survives(url);
    if (!is_same(removal.folder, folder_of(url))) {
        end_removal();
        removal.folder = folder_of(url);
        if (sim_bucket_is.removing)
            sim_bucket_is.removing(removal.folder, false);
    }
    if (sim_bucket_is.deletes_left > 0 && --sim_bucket_is.deletes_left == 0)
        return dc_fail(err, DC_RESTARTED, 0, "it has crashed");
    return 0;
}

static int admit_call(const struct dc_store_call *c, const char *url, struct dc_err *err)
{
    if (sim_bucket_is.denies || (sim_bucket_is.denies_deletes && c->op == DC_STORE_DELETE) ||
        (sim_bucket_is.hides_holds && c->op == DC_STORE_GET_HOLD) ||
        is_same(url, sim_bucket_is.refused))
        return dc_fail(err, DC_DENIED, 0, "the store denies access");
    if (sim_bucket_is.hides && c->op == DC_STORE_READ)
        return dc_fail(err, DC_NOT_FOUND, 0, "the store answers 404");
    /* Holds and intents come and go while their backup stays. */
    if (c->op != DC_STORE_DELETE || strstr(url, DC_BACKUP_HOLD) ||
        strstr(url, DC_BACKUP_OWNER "_"))
        return 0;
    return watch_delete(url, err);
}

static bool is_never_stopped(void *arg)
{
    (void)arg;
    return false;
}

struct dc_store *open_watched_store(const struct dc_source_spec *spec, int64_t until_s)
{
    struct memory_bucket *bucket = get_bucket(until_s);
    const struct dc_store_access access = {
        .spec = spec, .stopped = is_never_stopped, .arg = bucket};
    struct dc_store *store = NULL;

    bucket->admit = admit_call;
    assert_int_equal(dc_store_open_as(&memory_store, &access, &store, &(struct dc_err){0}), 0);
    store->clock_skew_s = sim_bucket_is.ahead_s;
    return store;
}

void close_watched_store(struct dc_store *store)
{
    dc_store_close(&store);
    removal.ns = NULL;
    end_removal();
}

/* Returns the reply, which the caller frees, or NULL if the call has failed. */
static void *run_agent(struct sim_call *call)
{
    const Decant__V1alpha1__HttpSource *object = dc_objects_source(call->request)->http;
    const struct dc_source_spec spec = {.url = url_of(object), .key = key_of(object)};
    struct dc_store *store = open_watched_store(&spec, lock_of(object));
    ProtobufCMessage *reply = NULL;
    const int rc = dc_objects_serve(store, call->request, &reply, &call->err);

    close_watched_store(store);
    if (rc == 0) {
        sim_answer(call, reply);
        return reply;
    }
    (void)dc_fail_known_method(&call->err);
    protobuf_c_message_free_unpacked(reply, NULL);
    return NULL;
}

bool serve_object(struct sim_call *call)
{
    removal = (struct removal){0};
    protobuf_c_message_free_unpacked(run_agent(call), NULL);
    return true;
}

bool serve_extend(struct sim_call *call)
{
    sim_require(dc_objects_source(call->request)->http->lock,
                "a backup is to be locked without a mode");
    return serve_object(call);
}

static json_t *parse_documents(const char *text)
{
    json_t *documents = json_array();

    for (const char *at = strstr(text, "---\n"), *end; at; at = end) {
        at += strlen("---\n");
        end = strstr(at, "\n---\n");
        json_array_append(documents,
                          sim_yaml("%.*s", (int)(end ? (size_t)(end++ - at) : strlen(at)), at));
    }
    return documents;
}

bool serve_store(struct sim_call *call)
{
    const Decant__V1alpha1__StoreObjectRequest *req = (const void *)call->request;
    const char *url = url_of(req->to->http), *before = sim_bucket_read(url);
    const char *text = sim_text("%.*s", (int)req->data.len, (const char *)req->data.data);

    /* Version 0.1 knows neither create_only nor locks. */
    sim_require(!before || is_same(before, text) ||
                    (req->create_only && !sim_bucket_is.released),
                "I15: %s is replaced", url);
    sim_require(!req->to->http->lock || !sim_bucket_is.released,
                "an agent of version 0.1 is to lock %s", url);
    (void)serve_object(call);
    if (call->err.kind == DC_OK)
        record_complete_backup(sim_text("%s/", folder_of(url)));
    if (call->err.kind == DC_OK)
        describe_object(url, json_pack("{ss so ss*}", "content", text, "documents",
                                       parse_documents(text), "key", key_of(req->to->http)));
    return true;
}

bool serve_sync(struct sim_call *call)
{
    const Decant__V1alpha1__SyncBackupsRequest *req = (const void *)call->request;

    removal = (struct removal){0};
    sim_each (export, DC_KUBE_VOLUMEEXPORT, NULL)
        if (is_same(sim_uid(export), req->owner))
            removal = (struct removal){.ns = sim_namespace(export),
                                       .keeps_last_copies =
                                           !dc_json_at(export, "spec.volumesToForget") &&
                                           !dc_json_at(export, "spec.lastCopyTTLSeconds")};
    Decant__V1alpha1__SyncBackupsResponse *reply = run_agent(call);
    sim_bucket_is.locked_removals += reply && reply->locked;
    protobuf_c_message_free_unpacked((ProtobufCMessage *)reply, NULL);
    return true;
}
