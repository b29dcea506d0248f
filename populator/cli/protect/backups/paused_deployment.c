// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/paused_deployment.c - pauses a recovered Deployment once it has its
 * ReplicaSet.
 */
#include "cli/protect/backups/paused_deployment.h"

#include "cli/common/manifests.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "runtime/names.h"

bool backups_unpause_manifest(json_t *documents)
{
    json_t *spec = json_object_get(dc_json_find(documents, "kind", "Deployment"), "spec");

    return dc_json_bool(spec, "paused") && json_object_del(spec, "paused") == 0;
}

struct pausing {
    struct cli_session *session;
    const char *name;
};

static enum cli_progress pause_if_observed(void *arg, struct dc_buf *state, struct dc_err *err)
{
    const struct pausing *p = arg;
    dc_autojson json_t *deployment = NULL;

    if (cli_get(p->session, DC_KUBE_DEPLOYMENT, p->name, &deployment, err) != DC_KUBE_DONE)
        return CLI_FAILED;
    if (dc_json_int(deployment, "status.observedGeneration") == 0) {
        cli_describe_step(state, "waiting for Kubernetes to create the ReplicaSet");
        return CLI_WAITS;
    }
    return cli_patch_object(p->session, DC_KUBE_DEPLOYMENT, p->name,
                            json_pack("{s{sb}}", "spec", "paused", true), err) == 0
               ? CLI_DONE
               : CLI_FAILED;
}

/* Kubernetes raises the generation too, when it annotates the Deployment with its revision. */
int backups_pause_deployment(struct cli_session *s, const json_t *deployment,
                             struct dc_err *err)
{
    struct pausing p = {s, dc_name(deployment)};

    if (!dc_json_annotation(deployment, DC_ANNOTATION_RECOVERED_FROM) ||
        dc_json_int(deployment, "metadata.generation") > 2 ||
        cli_wait(s, pause_if_observed, &p, 0, err) == CLI_DONE)
        return 0;
    return dc_wrap(err, "Deployment %s could not be paused; run the same command to continue",
                   p.name);
}
