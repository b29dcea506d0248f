// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/bucket_calls.c - the calls about marks, manifests and folders. The agent's own
 * code answers them, on the store in memory; this file only watches it.
 */
#include <string.h>

#include "chain/backup_names.h"
#include "node/service/service.h"
#include "node/tasks/tasks.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/bucket.h"
#include "sim/neighbours/bucket_objects.h"

/* Of the RemoveBackup that runs. */
static struct removal {
    const char *folder; /* NULL: none does, or it is of a hold */
    const char *ns;     /* of the export that asks; NULL: that is gone */
    bool has_begun;
} removal;

static void watch_delete(const char *url)
{
    const char *writer = dc_json_str(find_object(url), "writer");

    sim_require(!removal.ns || !writer || is_same(removal.ns, writer),
                "I15: %s deletes what %s has stored in %s", removal.ns, writer, removal.folder);
    if (!removal.has_begun && sim_bucket_is.removing)
        sim_bucket_is.removing(removal.folder, false);
    removal.has_begun = true;
}

static int admit_call(const struct dc_store_call *c, const char *url, struct dc_err *err)
{
    if (sim_bucket_is.denies || (sim_bucket_is.denies_deletes && c->op == DC_STORE_DELETE))
        return dc_fail(err, DC_DENIED, 0, "the store denies access");
    if (sim_bucket_is.hides && c->op == DC_STORE_READ)
        return dc_fail(err, DC_NOT_FOUND, 0, "the store answers 404");
    if (c->op == DC_STORE_DELETE && removal.folder)
        watch_delete(url);
    return 0;
}

static bool is_never_stopped(void *arg)
{
    (void)arg;
    return false;
}

/* The reply, which is the caller's to free; NULL: the call has failed. */
static void *run_agent(struct sim_call *call)
{
    const Decant__V1alpha1__HttpSource *object = dc_objects_source(call->request)->http;
    const struct dc_source_spec spec = {.url = url_of(object), .key = key_of(object)};
    struct memory_bucket *bucket = get_bucket(lock_of(object));
    const struct dc_store_access access = {
        .spec = &spec, .stopped = is_never_stopped, .arg = bucket};
    DC_AUTO(dc_store_close) struct dc_store *store = NULL;
    ProtobufCMessage *reply = NULL;

    bucket->admit = admit_call;
    assert_int_equal(dc_store_open_as(&memory_store, &access, &store, &call->err), 0);
    if (dc_objects_serve(store, call->request, &reply, &call->err) == 0) {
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
        describe_object(url, json_pack("{ss so ss*}", "content", text, "documents",
                                       parse_documents(text), "key", key_of(req->to->http)));
    return true;
}

bool serve_remove(struct sim_call *call)
{
    const Decant__V1alpha1__RemoveBackupRequest *req = (const void *)call->request;
    const char *url = url_of(req->mark->http);

    removal =
        (struct removal){.folder = dc_ends_with(url, DC_BACKUP_HOLD) ? NULL : folder_of(url)};
    sim_each (export, DC_KUBE_VOLUMEEXPORT, NULL)
        removal.ns = is_same(sim_uid(export), req->owner) ? sim_namespace(export) : removal.ns;
    Decant__V1alpha1__RemoveBackupResponse *reply = run_agent(call);
    sim_bucket_is.locked_removals += reply && reply->locked_until > 0;
    protobuf_c_message_free_unpacked((ProtobufCMessage *)reply, NULL);
    if (removal.has_begun)
        sim_note("  the bucket has lost %s", removal.folder);
    if (removal.has_begun && sim_bucket_is.removing)
        sim_bucket_is.removing(removal.folder, true);
    return true;
}
