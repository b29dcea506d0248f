// SPDX-License-Identifier: Apache-2.0
/* exports/login.c - see login.h. */
#include "exports/login.h"

#include <stdio.h>

#include "exports/destination.h"
#include "exports/retry.h"
#include "runtime/cert_secrets.h"

static void read_next(struct dc_ex_entry *e, const json_t *export);

static void fail_login(struct dc_ex_entry *e, const char *text)
{
    dc_credentials_done(&e->login);
    dc_ex_fail_step(e, "SecretNotFound", text);
}

static void on_object(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;
    const json_t *export = dc_kube_cache_by_uid(e->control->context.exports, e->uid);
    struct dc_need needs[DC_MAX_NEEDS];
    struct dc_err err = {0};
    char text[512];

    e->call = NULL;
    if (!export || (reply->answer != DC_KUBE_DONE && reply->answer != DC_KUBE_NOT_FOUND)) {
        dc_ex_retry_later(e, &reply->err);
        return;
    }
    (void)dc_source_needs(dc_ex_destination(export), needs);
    const struct dc_need *need = &needs[e->login_step];
    if (reply->answer == DC_KUBE_NOT_FOUND) {
        (void)snprintf(text, sizeof text, "waiting for %s %s, which does not exist",
                       need->kind == DC_NEEDS_CA ? "ConfigMap" : "Secret", need->name);
        fail_login(e, text);
        return;
    }
    int rc = dc_credentials_take(&e->login, need, reply->body, &err);
    dc_secret_wipe(reply->body);
    if (rc != 0) {
        fail_login(e, err.msg);
        return;
    }
    e->login_step++;
    read_next(e, export);
}

static void read_next(struct dc_ex_entry *e, const json_t *export)
{
    struct dc_need needs[DC_MAX_NEEDS];
    size_t n = dc_source_needs(dc_ex_destination(export), needs), step = e->login_step;

    if (step == n) {
        for (unsigned i = 0; i < e->volumes.n; i++)
            e->volumes.all[i].memory.has_login = true;
        dc_queue_progress(&e->control->work.queue, &e->item);
        return;
    }
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET,
        .ref = {needs[step].kind == DC_NEEDS_CA ? DC_KUBE_CONFIGMAP : DC_KUBE_SECRET, e->ns,
                needs[step].name, NULL}};
    dc_ex_start_request(e, &request, on_object);
}

void dc_ex_read_login(struct dc_ex_entry *e, const json_t *export)
{
    const json_t *destination = dc_ex_destination(export);
    dc_autojson json_t *first = dc_ex_stores_workload(export) /* whose url may be a bucket */
                                    ? dc_ex_object_destination(destination, DC_EX_MANIFESTS)
                                    : NULL;
    struct dc_err err = {0};

    dc_credentials_done(&e->login);
    e->login_step = 0;
    if (dc_source_check("Import", first ? first : destination, false, &err) == 0) {
        read_next(e, export);
        return;
    }
    dc_ex_fail_step(e, "InvalidDestination", err.msg);
}
