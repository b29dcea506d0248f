// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/reader_pod.c - reads a volume through a reader pod, which mounts the PVC in
 * its own namespace. See shared/reader_pod/reader_request.h.
 *
 * The worker's placeholder PVC is the anchor. The worker pod has no volume, and starts at the
 * same time as the reader. Each generation gets its own client certificate.
 */
#include <stdio.h>
#include <string.h>

#include "base/problem.h"
#include "exports/reader/route.h"
#include "runtime/certs/certs.h"
#include "runtime/process/runtime.h"

/* After this many failures in a row, the worker is assumed to have no way to its reader. */
#define CONNECTIONS_MAX 3u

/* --- The request --- */

/* A request never gives up what an earlier failure has shown to be necessary. */
static struct dc_reader_request make_request(struct dc_view *v,
                                             const struct dc_ex_volume *volume)
{
    struct dc_reader_request before;

    (void)dc_reader_get_request(v, volume->worker.claim, &before);
    return (struct dc_reader_request){
        .ns = dc_namespace(volume->claim),
        .claim = dc_name(volume->claim),
        .claim_uid = dc_uid(volume->claim),
        .transfer_id = volume->id,
        .selinux_level = volume->selinux_level,
        .needs_root = before.needs_root || volume->memory->reader.needs_root,
        .replays_journal = before.replays_journal || dc_ex_needs_journal_replay(volume)};
}

void dc_ex_request_reader(struct dc_view *v, const struct dc_ex_volume *volume,
                          struct dc_outcome *out)
{
    const struct dc_reader_request request = make_request(v, volume);

    dc_reader_set_request(out, volume->worker.claim, &request);
}

void dc_ex_observe_reader(struct dc_view *v, struct dc_ex_volume *volume)
{
    const struct dc_ex_reader_memory *m = &volume->memory->reader;
    const struct dc_reader_report *report = &volume->reader;
    struct dc_ex_observed *o = &volume->observed;

    o->reader = (struct dc_ex_reader){.wanted = volume->route == DC_EX_BY_READER,
                                      .state = report->state,
                                      .message = report->message};
    if (!o->reader.wanted || !o->bound)
        return;
    const struct dc_reader_request request = make_request(v, volume);

    o->reader.is_requested = dc_reader_is_requested(volume->worker.claim, &request);
    o->reader.is_replaced =
        m->generation == o->generation && strcmp(m->pod_uid, dc_uid(report->endpoint.pod)) != 0;
    if (!o->user[0])
        o->user = dc_name(dc_reader_find_blocked_pod(v, volume->claim));
}

/* --- The worker's connection --- */

bool dc_ex_prepare_connection(const struct dc_view *v, struct dc_ex_volume *volume,
                              struct dc_outcome *out)
{
    struct dc_ex_reader_memory *m = &volume->memory->reader;

    if (m->certificate && m->generation == volume->plan.generation)
        return true;
    dc_copy_certificate_free(dc_steal(m->certificate));
    m->generation = volume->plan.generation;
    m->is_root = volume->reader.is_root;
    (void)snprintf(m->pod_uid, sizeof m->pod_uid, "%s", dc_uid(volume->reader.endpoint.pod));
    out->step = DC_EX_STEP_CLIENT_CERTIFICATE;
    dc_read(out, DC_KUBE_SECRET, v->config->ns, DC_CA_SECRET);
    return false;
}

/* The certificate outlasts the worker, which is replaced before its own one expires. */
void dc_ex_issue_client_certificate(const struct dc_view *v, const char *id,
                                    struct dc_ex_memory *m)
{
    const struct dc_answer *a = v->answers;
    struct dc_err err = {0};

    if ((a->answer != DC_KUBE_DONE && !dc_ex_find_refusal(v)) ||
        dc_copy_certificate_issue(v, a->answer == DC_KUBE_DONE ? a->body : NULL, id,
                                  m->reader.generation, v->config->lifetimes.leaf_s,
                                  &m->reader.certificate, &err) == 0)
        return;
    m->generation = m->reader.generation;
    m->served = DC_EX_STOPPED;
    dc_ex_record_failure(&m->failure, v, "WorkerRefused", err.msg);
}

/* --- Failures --- */

static void record_unreachable_reader(const struct dc_view *v, const char *message,
                                      struct dc_ex_memory *m)
{
    const bool is_blocked = ++m->reader.failed_connections >= CONNECTIONS_MAX;
    char text[sizeof m->failure.text];

    (void)snprintf(text, sizeof text,
                   "the worker pod cannot reach the reader pod (%.200s). If a NetworkPolicy "
                   "selects the reader pod, allow its port 9443 from namespace %s",
                   message, v->config->volumes_ns);
    dc_ex_record_failure(&m->failure, v, is_blocked ? "ReaderBlocked" : "ReaderUnreachable",
                         text);
    if (is_blocked)
        (void)snprintf(m->reader.problem, sizeof m->reader.problem, "%s", text);
}

static void record_denied_reader(const struct dc_view *v, const char *message,
                                 struct dc_ex_memory *m)
{
    char text[sizeof m->failure.text];

    if (!m->reader.is_root && !m->reader.needs_root) {
        m->reader.needs_root = true;
        return;
    }
    (void)snprintf(
        text, sizeof text,
        "%.300s. Even root may not read it, so change its permissions on the storage "
        "server",
        message);
    dc_ex_record_failure(&m->failure, v, "ReaderDenied", text);
    (void)snprintf(m->reader.problem, sizeof m->reader.problem, "%s", text);
}

bool dc_ex_handle_reader_failure(const struct dc_view *v, const struct dc_err *err,
                                 struct dc_ex_memory *m)
{
    if (dc_err_problem(err) == DC_PROBLEM_READER_UNREACHABLE)
        record_unreachable_reader(v, err->msg, m);
    else if (dc_err_problem(err) == DC_PROBLEM_READER_DENIED)
        record_denied_reader(v, err->msg, m);
    else
        return false;
    return true;
}
