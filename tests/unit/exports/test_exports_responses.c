// SPDX-License-Identifier: Apache-2.0
/*
 * test_exports_responses.c - a failed call or read never completes a backup, extends a lock, or
 * decides a test restore. The scene's key `agent` is OK or the kind of the agent's error. Without
 * it, the call was not sent.
 */
#include "lib/scene_server.h"
#include "lib/test.h"

#include <string.h>

#include "exports/backups/bucket_sync.h"
#include "exports/backups/lock_renewal.h"
#include "exports/drills/drill.h"
#include "exports/manifests/related_objects.h"
#include "rpc/msg.h"
#include "shared/agent_client/agent_calls.h"

static struct dc_agent_answer agent_answer;

__typeof__(dc_agent_answer) __wrap_dc_agent_answer;
const struct dc_agent_answer *__wrap_dc_agent_answer(const struct dc_view *view)
{
    (void)view;
    return agent_answer.reply || agent_answer.err.kind != DC_OK ? &agent_answer : NULL;
}

static char *get_text(const struct scene *s, const char *key)
{
    return dc_ex_cast_away_const(dc_json_text_or_empty(s->objects, key));
}

static void answer_call(struct scene *s, int step, const ProtobufCMessage *reply)
{
    const char *kind = get_text(s, "agent");

    agent_answer = (struct dc_agent_answer){.reply = strcmp(kind, "OK") == 0 ? reply : NULL};
    while (kind[0] && strcmp(dc_err_name(agent_answer.err.kind), kind) != 0)
        assert_true(++agent_answer.err.kind <= DC_TIMEOUT);
    s->view->step = dc_json_bool(s->objects, "otherStep") ? DC_EX_STEP_CHILD : step;
}

static void add_failure(struct scene *s, const struct dc_ex_failure *failure)
{
    scene_add(s, failure->reason[0], "%s", failure->reason);
}

/* --- Locks --- */

static void renew_lock(struct scene *s)
{
    struct dc_ex_renewal r = {.asked = {"backup", 9}};
    struct dc_ex_bucket bucket = {0};
    static const ProtobufCMessage reply;

    answer_call(s,
                dc_json_bool(s->objects, "credentials") ? DC_EX_STEP_LOCK_CREDENTIALS
                                                        : DC_EX_STEP_LOCK,
                &reply);
    scene_add(s, !dc_ex_renewal_handle_response(s->view, scene_get(s, "e"), &r, &bucket),
              "ignored");
    scene_add(s, r.done.until_s == 9, "extended");
    scene_add(s, r.problem[0], "reported");
    SCENE_FLAG(s, bucket, has_credentials);
}

static const struct scene_case a_lock_is_extended_only_if_the_agent_confirms_it[] = {
    {"it succeeds", "agent=OK", "extended"},
    {"it is denied", "agent=DENIED", "reported"},
    {"it times out", "agent=TIMEOUT", "reported"},
    {"the backup is missing", "agent=NOT_FOUND", "reported"},
    {"the agent is too old", "agent=UNSUPPORTED", "reported"},
    {"the call was interrupted", "", ""},
    {"only the credentials were read", "agent=OK credentials=true", "has_credentials"},
    {"another call has succeeded", "agent=OK otherStep=true", "ignored"},
};

/* --- The list of backups --- */

static void sync_bucket(struct scene *s)
{
    Decant__V1alpha1__SyncBackupsResponse reply = DECANT__V1ALPHA1__SYNC_BACKUPS_RESPONSE__INIT;
    Decant__V1alpha1__FillError refusal = DECANT__V1ALPHA1__FILL_ERROR__INIT;
    DC_AUTO(dc_ex_sync_done)
    struct dc_ex_sync y = {.answer = dc_msg_copy(&reply.base),
                           .asked = json_object(),
                           .failure.reason = "Earlier"};
    struct dc_ex_bucket bucket = {0};

    refusal.reason = get_text(s, "refusal");
    reply.failure = refusal.reason[0] ? &refusal : NULL;
    answer_call(s, DC_EX_STEP_SYNC, &reply.base);
    assert_true(dc_ex_sync_handle_response(s->view, scene_get(s, "e"), &y, &bucket, &s->out));
    scene_add(s, y.answer, "listed");
    scene_add(s, !y.answered && y.due_s == 0, "still-due");
    add_failure(s, &y.failure);
}

static const struct scene_case a_failed_listing_is_not_an_empty_bucket[] = {
    {"it succeeds", "agent=OK", "listed"},
    {"a deletion was refused", "agent=OK refusal=AccessDenied", "listed AccessDenied"},
    {"it is denied", "agent=DENIED", "still-due AccessDenied"},
    {"the bucket is missing", "agent=NOT_FOUND", "still-due DestinationNotFound"},
    {"the call was interrupted", "", "still-due Earlier"},
};

/* --- Test restores --- */

#define MANIFESTS                                                   \
    "manifests='---\\nkind: Import\\nmetadata: {name: data}\\n"     \
    "spec: {s3: {url: s3://b/x/data.zst}, checksum: sum}\\n"        \
    "---\\nkind: PersistentVolumeClaim\\nmetadata: {name: data}\\n" \
    "spec: {dataSourceRef: {name: data}, resources: {requests: {storage: 1Gi}}}\\n' "

static void load_backup(struct scene *s)
{
    Decant__V1alpha1__FindBackupResponse reply = DECANT__V1ALPHA1__FIND_BACKUP_RESPONSE__INIT;
    DC_AUTO(dc_ex_drill_memory_done)
    struct dc_ex_drill_memory m = {.failure.reason = "Earlier"};
    struct dc_ex_bucket bucket = {0};

    reply.manifests = get_text(s, "manifests");
    reply.obstacle = get_text(s, "obstacle");
    reply.is_damage = dc_json_bool(s->objects, "damage");
    answer_call(s, DC_EX_STEP_DRILL_LOAD, &reply.base);
    assert_true(dc_ex_drill_handle_response(s->view, scene_get(s, "e"), &m, &bucket));
    scene_add(s, m.volumes,
              dc_json_bool(json_array_get(m.volumes, 0), "spec.exact.verify")
                  ? "verifies"
                  : "only-restores");
    scene_add(s, m.is_damage, "damaged");
    scene_add(s, m.obstacle[0], "(%s)", m.obstacle);
    add_failure(s, &m.failure);
}

static const struct scene_case only_the_backup_itself_can_fail_a_test_restore[] = {
    {"its manifests are intact", "agent=OK", "verifies"},
    {"they are empty", "agent=OK manifests=null", "damaged (its manifests are not text)"},
    {"the agent has found damage", "agent=OK obstacle=torn damage=true", "damaged (torn)"},
    {"the key is missing", "agent=OK obstacle=key", "(key)"},
    {"the call times out", "agent=TIMEOUT", "Timeout"},
    {"the call was interrupted", "", "Earlier"},
};

static void schedule_test_restore(struct scene *s)
{
    struct dc_ex_drill_memory memory = {0};
    dc_autojson json_t *backups = json_array();
    DC_AUTO(dc_ex_drill_done)
    struct dc_ex_drill d = {
        .view = s->view, .export = scene_get(s, "e"), .memory = &memory, .list = backups};

    dc_ex_drill_advance(&d, &s->out);
    assert_false(s->out.incomplete);
    scene_add(s, true, d.invalid.kind == DC_OK && d.cron.timed ? "valid" : "invalid");
}

static const struct scene_case a_lack_of_memory_is_not_an_invalid_schedule[] = {
    {"a valid schedule", "e.spec.drill.schedule=@daily", "valid"},
    {"an invalid one", "e.spec.drill.schedule=sometimes", "invalid"},
};

/* --- Completing a backup --- */

static void accept_manifests(struct scene *s)
{
    DC_AUTO(dc_ex_application_done) struct dc_ex_application a = {.unnamed = 1};
    const struct dc_buf text = {.data = get_text(s, "manifests"),
                                .len = strlen(get_text(s, "manifests"))};
    const bool is_ours = dc_ex_accept_manifests(scene_get(s, "e"), &text, &a);

    assert_int_equal(a.left_out && a.unnamed == 0, is_ours);
    scene_add(s, is_ours, "ours");
}

static const struct scene_case existing_manifests_count_only_with_our_checksums[] = {
    {"they match", "", "ours"},
    {"a checksum differs", "e.status.push.volumes.0.digest=other", ""},
    {"they have another volume", "e.status.push.volumes=[]", ""},
    {"they cannot be parsed", "e.status.push.volumes=[] manifests=junk", ""},
};

/* Gives the reconciler the response about the manifests, once all volumes are stored. */
static void finish_backup(struct scene *s)
{
    const struct dc_reconciler *r = &dc_ex_push_reconciler;
    static const ProtobufCMessage stored;
    static const struct dc_agent_settings settings;
    struct dc_ex_context context = {.settings = &settings};
    dc_autofree void *state = calloc(1, r->state_size);

    s->view->context = &context;
    r->reconcile(s->view, scene_get(s, "e"), state, &s->out);
    dc_outcome_done(&s->out);
    answer_call(s,
                dc_json_bool(s->objects, "rereads") ? DC_EX_STEP_FOUND_MANIFESTS
                                                    : DC_EX_STEP_MANIFESTS,
                &stored);
    r->reconcile(s->view, scene_get(s, "e"), state, &s->out);
    assert_non_null(s->out.status);
    scene_add(s, dc_json_str(s->out.status, "push.completionTime"), "complete");
    r->clear(&context, state);
    s->view->context = NULL;
}

static const struct scene_case a_backup_is_complete_only_with_its_manifests[] = {
    {"they are stored", "agent=OK", "complete"},
    {"storing them times out", "agent=TIMEOUT", ""},
    {"storing them is denied", "agent=DENIED", ""},
    {"the store does not support it", "agent=UNSUPPORTED", ""},
    {"the call was interrupted", "", ""},
    {"other manifests exist", "agent=EXISTS", ""},
    {"those cannot be read", "agent=DENIED rereads=true", ""},
    {"those have vanished", "agent=NOT_FOUND rereads=true", ""},
};

/* --- The workload's other objects --- */

/* Handles one response about the object `wanted`, or about Services if there is the key `list`. */
static void gather_object(struct scene *s)
{
    DC_AUTO(dc_ex_application_done)
    struct dc_ex_application a = {.wanted =
                                      json_deep_copy(json_object_get(s->objects, "wanted")),
                                  .left_out = json_array(),
                                  .documents = DC_BUF(4096),
                                  .page = dc_json_bool(s->objects, "list") ? strdup("") : NULL};
    struct dc_ex_failure failure = {.reason = "Earlier"};
    const json_t *line;
    size_t i;

    assert_false(dc_ex_gather_application(s->view, scene_get(s, "e"), &a, &failure, &s->out));
    if (!dc_json_bool(s->objects, "unsent"))
        scene_answer_requests(s);
    s->view->failures = (unsigned)dc_json_int(s->objects, "failures");
    dc_ex_handle_object_response(s->view, scene_get(s, "e"), &a, &failure);
    assert_false(a.documents.failed);
    scene_add(s, a.documents.len > 0, "included");
    json_array_foreach (a.left_out, i, line)
        scene_add(s, true, "(%.*s)", (int)strcspn(json_string_value(line), ";"),
                  json_string_value(line));
    scene_add(s, a.page || json_array_size(a.wanted) > 0, "reads-on");
    scene_add(s, !a.wanted, "starts-over");
    add_failure(s, &failure);
}

#define WANTS_SECRET                                             \
    "e.spec.include=['Secrets','ServiceAccounts'] "              \
    "e.spec.destination.encryption.secretRef=key x.kind=Secret " \
    "wanted=[{'kind':'Secret','name':'x'}] "
#define SERVICES "list=true wanted=[] "

static const struct scene_case an_object_is_included_or_its_omission_is_reported[] = {
    {"it is read", "", "included"},
    {"it is missing", "x=null", "(Secret x: it does not exist)"},
    {"it is missing and optional", "x=null wanted.0.optional=true", ""},
    {"it is denied and optional", "read.secrets=denied wanted.0.optional=true",
     "(Secret x: Decant is not allowed to read it)"},
    {"it times out", "read.secrets=timeout", "reads-on Earlier"},
    {"it keeps timing out", "read.secrets=timeout failures=3", "reads-on Unavailable"},
    {"the request was not sent", "unsent=true", "reads-on Earlier"},
    {"it is a token", "x.type=kubernetes.io/service-account-token",
     "(Secret x: it is the token of a ServiceAccount)"},
    {"a ServiceAccount needs a Secret",
     "x.kind=ServiceAccount x.imagePullSecrets=[{'name':'y'}] wanted.0.kind=ServiceAccount",
     "included reads-on"},
    {"there are no Services", SERVICES, ""},
    {"the Services have another page", SERVICES "paged=services", "reads-on"},
    {"the Services time out", SERVICES "read.services=timeout", "reads-on Earlier"},
    {"the Services are denied", SERVICES "read.services=denied",
     "(Services: Decant is not allowed to list them)"},
    {"their page has expired", SERVICES "read.services=expired", "starts-over"},
};

// clang-format off
#define EXPORT \
    "e.kind=VolumeExport e.spec.source={'kind':'WorkloadSnapshot','name':'s'} " \
    "e.spec.destination.s3.url=s3://bucket/x e.status.sourceUID=s e.status.push.volumes=" \
    "[{'name':'data','digest':'sum','completionTime':'2026-01-01T00:00:00Z'}] " \
    "e.status.volumes=[{'name':'data'}] s.kind=WorkloadSnapshot s.status={'phase':'Succeeded'," \
    "'readyToUse':true,'volumes':[{'claimName':'data','volumeSnapshotName':'v'}]} "
// clang-format on

SCENE_TEST(a_lock_is_extended_only_if_the_agent_confirms_it, EXPORT, renew_lock);
SCENE_TEST(a_failed_listing_is_not_an_empty_bucket, EXPORT, sync_bucket);
SCENE_TEST(only_the_backup_itself_can_fail_a_test_restore, EXPORT MANIFESTS, load_backup);
SCENE_TEST(a_lack_of_memory_is_not_an_invalid_schedule, EXPORT, schedule_test_restore);
SCENE_TEST(existing_manifests_count_only_with_our_checksums, EXPORT MANIFESTS,
           accept_manifests);
SCENE_TEST(a_backup_is_complete_only_with_its_manifests, EXPORT, finish_backup);
SCENE_TEST(an_object_is_included_or_its_omission_is_reported, EXPORT WANTS_SECRET,
           gather_object);
