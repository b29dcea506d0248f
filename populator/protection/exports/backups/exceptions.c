// SPDX-License-Identifier: Apache-2.0
/* exports/backups/exceptions.c - tests a schedule's destination, and reports its exceptions. */
#include "exports/backups/exceptions.h"

#include <stdio.h>

#include "base/num.h"
#include "exports/backups/backup_list.h"
#include "shared/network/network.h"
#include "shared/volumes/upgrade_exception.h"

/* How soon the alert ends after a NetworkPolicy has allowed the destination. */
#define TEST_INTERVAL_S 300

bool dc_ex_test_destination(struct dc_view *v, const json_t *export,
                            struct dc_ex_destination_test *test, struct dc_ex_bucket *bucket,
                            struct dc_outcome *out)
{
    const int64_t due_s = DC_MAX(test->next_s, test->failure.retry_s);

    if (!dc_json_str(out->status, "upgradeExceptions.destination") || out->n_requests > 0 ||
        out->job)
        return false;
    if (dc_ex_now(v) < due_s) {
        dc_ex_wake_at(out, v, due_s);
        return false;
    }
    if (bucket->has_credentials)
        dc_ex_load_object(v, export, bucket, DC_EX_STEP_TEST_DESTINATION,
                          DC_NETWORK_TEST_OBJECT, &test->failure, out);
    else
        dc_ex_read_credentials(v, export, bucket, &test->failure, out);
    if (out->step == DC_EX_STEP_CREDENTIALS)
        out->step = DC_EX_STEP_TEST_CREDENTIALS;
    return true;
}

static void record_result(struct dc_view *v, const json_t *export,
                          struct dc_ex_destination_test *test, struct dc_ex_bucket *bucket)
{
    const struct dc_ex_context *c = v->context;
    const struct dc_agent_answer *answer = dc_agent_answer(v);
    const enum dc_err_kind error = answer ? answer->err.kind : DC_UNAVAILABLE;
    const char *peer = dc_network_get_denied_peer(dc_work_runtime(c->work), export);

    /*
     * Even the object store's refusal shows that it can be reached. But after a denial,
     * DC_DENIED may be the agent's own refusal of the host's next address.
     */
    if ((answer && answer->reply) || error == DC_NOT_FOUND || (error == DC_DENIED && !peer)) {
        test->has_succeeded = true;
    } else if ((error == DC_NETWORK_DENIED || error == DC_DENIED) && peer) {
        (void)snprintf(test->denied_peer, sizeof test->denied_peer, "%s", peer);
        (void)snprintf(test->denial, sizeof test->denial, "%s", answer->err.msg);
        dc_ex_forget_failure(&test->failure);
        test->next_s = dc_ex_now(v) + TEST_INTERVAL_S;
    } else {
        (void)dc_ex_get_agent_reply(v, bucket, &test->failure);
    }
}

bool dc_ex_handle_destination_test(struct dc_view *v, const json_t *export,
                                   struct dc_ex_destination_test *test,
                                   struct dc_ex_bucket *bucket)
{
    if (v->step == DC_EX_STEP_TEST_CREDENTIALS)
        dc_ex_handle_credentials_response(v, export, bucket, &test->failure);
    else if (v->step == DC_EX_STEP_TEST_DESTINATION)
        record_result(v, export, test, bucket);
    else
        return false;
    return true;
}

void dc_ex_report_exceptions(struct dc_view *v, const json_t *export, const json_t *child,
                             const struct dc_ex_destination_test *test, struct dc_outcome *out)
{
    const json_t *stored = dc_ex_has_stored(child) ? child : NULL;
    const struct dc_exception_findings findings = {
        .volumes = dc_json_at(stored, "status.servers"),
        .run =
            json_array_size(dc_json_at(stored, "status.push.missingVolumes")) ? NULL : stored,
        .is_destination_allowed = test->has_succeeded,
        .denied_peer = test->denied_peer[0] ? test->denied_peer : NULL,
        .denial = test->denial};

    dc_report_upgrade_exceptions(v, export, &findings, out);
}
