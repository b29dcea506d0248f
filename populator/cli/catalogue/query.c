// SPDX-License-Identifier: Apache-2.0
/* cli/catalogue/query.c - asks the controller about DataSources, through a temporary Clone. */
#include "cli/catalogue/query.h"

#include <inttypes.h>

#include "cli/common/manifests.h"
#include "cli/common/missing_kind.h"
#include "cli/common/wait.h"
#include "kube/object.h"

struct query {
    struct cli_session *session;
    const char *name;
    json_t *clone;
};

static const json_t *get_answer(const struct query *q)
{
    return json_object_get(json_object_get(q->clone, "status"), q->name);
}

static enum cli_progress check_answer(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct query *q = arg;
    const struct dc_kube_request get = {.ref = dc_ref_of(DC_KUBE_CLONE, q->clone)};
    json_t *clone = NULL;

    if (cli_send_request(q->session, &get, &clone, err) != DC_KUBE_DONE)
        return CLI_FAILED;
    json_decref(q->clone);
    q->clone = clone;
    if (!cli_should_give_up(q->session, get_answer(q) ? CLI_NO_OBSTACLE : CLI_NEEDS_PERSON)) {
        cli_describe_step(state, "waiting for the controller to list the DataSources");
        return get_answer(q) ? CLI_DONE : CLI_WAITS;
    }
    (void)dc_fail(err, DC_PRECONDITION, 0,
                  "the controller has not listed the DataSources. Ask an administrator to run "
                  "`kubectl decant doctor`");
    return CLI_FAILED;
}

/* Deletes the Clone even after Ctrl-C. */
static void delete_query(const struct query *q)
{
    struct cli_session *s = q->session;
    const bool was_interrupted = s->interrupted;
    struct dc_err err = {0};

    s->interrupted = false;
    /* Holds no data: a Clone that no PVC references. */
    if (cli_delete_object(s, DC_KUBE_CLONE, q->clone, &err) != 0)
        cli_notify(s, "warning: the temporary Clone %s was not deleted: %s", dc_name(q->clone),
                   err.msg);
    s->interrupted |= was_interrupted;
}

int cli_query_controller(struct cli_session *s, const char *ns, const char *query, json_t **ret,
                         struct dc_err *err)
{
    dc_autojson json_t *manifest = dc_assemble_object(
        DC_KUBE_CLONE,
        json_pack("{ss s{ss}}", "generateName", "decant-query-", "annotations",
                  DC_ANNOTATION_QUERY, query),
        json_pack("{s{ss ss}}", "source", "kind", "PersistentVolumeClaim", "name", "unused"));
    const struct dc_kube_request create = {
        .verb = DC_KUBE_CREATE, .ref = {.kind = DC_KUBE_CLONE, .ns = ns}, .body = manifest};
    struct query q = {.session = s, .name = query};

    if (cli_require_kind(s, DC_KUBE_DATASOURCE, err) != 0 ||
        cli_send_request(s, &create, &q.clone, err) != DC_KUBE_DONE)
        return -1;
    const enum cli_progress progress = cli_wait(s, check_answer, &q, 0, err);
    const int64_t omitted = dc_json_int(get_answer(&q), "omitted");

    delete_query(&q);
    if (omitted > 0)
        cli_notify(s, "warning: the list is too long, so %" PRId64 " DataSources are left out",
                   omitted);
    if (progress == CLI_DONE) {
        *ret = json_array();
        (void)json_array_extend(*ret, json_object_get(get_answer(&q), "items"));
    }
    json_decref(q.clone);
    return progress == CLI_DONE ? 0 : -1;
}
