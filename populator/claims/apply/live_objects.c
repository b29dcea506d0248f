// SPDX-License-Identifier: Apache-2.0
/* claims/apply/live_objects.c - reads objects from the API server, as a step of an action. */
#include "claims/apply/live_objects.h"

#include <stdio.h>

/*
 * Reads one object. Sources and grants are listed by name, because RBAC always allows list for
 * them, but not always get.
 */
static void read_live_object(const struct dc_rebind_check *c, struct dc_outcome *out)
{
    char selector[sizeof "metadata.name=" + 256];

    if (c->expects != DC_EXPECT_UNCHANGED) {
        dc_read(out, c->ref.kind, c->ref.ns, c->ref.name);
        return;
    }
    (void)snprintf(selector, sizeof selector, "metadata.name=%s", c->ref.name);
    dc_add_request(out,
                   &(struct dc_kube_request){.verb = DC_KUBE_LIST,
                                             .ref = {c->ref.kind, c->ref.ns, NULL, NULL},
                                             .field_selector = selector},
                   NULL);
}

bool dc_verify_live_objects(struct dc_action_run *run, const struct dc_rebind_check *checks,
                            size_t n)
{
    if (run->step != DC_STEP_CHECKS) {
        for (size_t i = 0; i < n; i++)
            read_live_object(&checks[i], run->out);
        run->out->step = DC_STEP_CHECKS;
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        if (i < run->view->n_answers &&
            dc_rebind_check_passes(&checks[i], &run->view->answers[i], dc_name(run->s->volume)))
            continue;
        (void)dc_fail(&run->out->failure, DC_BUSY, 0,
                      "the controller's cached copy of %s is out of date", checks[i].ref.name);
        return false;
    }
    return true;
}
