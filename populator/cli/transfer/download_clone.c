// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/download_clone.c - the temporary clone that decant download --snapshot exports.
 */
#include "cli/transfer/download_clone.h"

#include <string.h>

#include "base/time/clock.h"
#include "cli/common/new_pvc.h"
#include "cli/common/pvc_status.h"
#include "cli/common/storage_warnings.h"
#include "cli/common/wait.h"
#include "kube/object.h"

struct clone_wait {
    struct cli_session *session;
    const char *name, *source;
};

/* Create an object that belongs to the export. Takes ownership of `object`. */
static int create_temporary(struct cli_session *s, enum dc_kube_kind kind, json_t *object,
                            const json_t *export, struct dc_err *err)
{
    dc_autojson json_t *body = object, *created = NULL;
    const struct dc_kube_request create = {
        .verb = DC_KUBE_CREATE, .ref = {.kind = kind, .ns = s->ns}, .body = body};

    (void)json_object_update_new(json_object_get(body, "metadata"),
                                 json_pack("{s[o] s{ss ss}}", "ownerReferences",
                                           dc_owner_ref(DC_KUBE_VOLUMEEXPORT, export, false),
                                           "labels", DC_LABEL_TEMPORARY, "true",
                                           DC_LABEL_NO_BACKUP, "true"));
    if (cli_send_request(s, &create, &created, err) == DC_KUBE_EXISTS)
        dc_err_clear(err);
    return err->kind == DC_OK ? 0 : -1;
}

static enum cli_progress check_clone(void *arg, struct dc_buf *state, struct dc_err *err)
{
    const struct clone_wait *w = arg;
    dc_autojson json_t *claim = NULL, *population = NULL;
    struct cli_claim c;

    if (cli_get(w->session, DC_KUBE_PVC, w->name, &claim, err) != DC_KUBE_DONE ||
        cli_get_optional(w->session, DC_KUBE_POPULATION, w->name, &population, err) != 0)
        return CLI_FAILED;
    if (!cli_claim_read(claim, population, dc_clock_wall_ms(), &c) ||
        cli_claim_has_failed(&c)) {
        (void)dc_fail(err, DC_PRECONDITION, 0, "cannot clone the PVC: %s",
                      c.message ? c.message : "the clone's name is taken");
        return CLI_FAILED;
    }
    if (strcmp(c.reason, "CloneSourceInUse") == 0) {
        cli_print_state(w->session, c.message);
        cli_advise_stopped_copy(w->session, &(struct cli_copy_advice){.claim = w->source});
        (void)dc_fail(
            err, DC_PRECONDITION, 0,
            "nothing was downloaded, because this storage cannot copy a PVC that is in use");
        return CLI_FAILED;
    }
    cli_describe_claim(w->session, &c, state);
    /* Bound alone does not show that the PV has the data. */
    return strcmp(c.phase, "Succeeded") == 0 ? CLI_DONE : CLI_WAITS;
}

int cli_provide_download_clone(struct cli_session *s, const char *claim, const json_t *export,
                               struct dc_err *err)
{
    const char *name = dc_json_text_or_empty(export, "spec.source.name");
    struct cli_new_pvc pvc = {.source_kind = DC_KUBE_CLONE};
    dc_autojson json_t *source = NULL;

    if (cli_get(s, DC_KUBE_PVC, claim, &source, err) != DC_KUBE_DONE)
        return -1;
    const char *class = dc_json_text_or_empty(source, "spec.storageClassName");
    if (cli_plan_pvc(s, class[0] ? class : NULL, &pvc, err) != 0)
        return -1;
    pvc.block = dc_json_text_is(source, "spec.volumeMode", "Block");
    pvc.bytes = dc_json_quantity(source, "status.capacity.storage");
    if (pvc.bytes == 0)
        return dc_fail(err, DC_PRECONDITION, 0, "PVC %s is not Bound, so it has no data yet",
                       claim);
    json_t *clone = dc_object_new(DC_KUBE_CLONE, s->ns, name,
                                  json_pack("{s{s{ss ss}}}", "spec", "source", "kind",
                                            "PersistentVolumeClaim", "name", claim));
    if (create_temporary(s, DC_KUBE_CLONE, clone, export, err) != 0 ||
        create_temporary(s, DC_KUBE_PVC,
                         cli_make_pvc(&(struct cli_settings){.claim = name}, s->ns, &pvc),
                         export, err) != 0)
        return -1;
    return cli_wait(s, check_clone, &(struct clone_wait){s, name, claim}, 0, err) == CLI_DONE
               ? 0
               : -1;
}
