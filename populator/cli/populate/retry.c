// SPDX-License-Identifier: Apache-2.0
/* cli/populate/retry.c - decant retry: start a new attempt to populate a PVC. */
#include "cli/commands.h"
#include "cli/populate/populate.h"

static int retry_claim(struct cli_population *p, struct dc_err *err)
{
    const struct cli_settings *s = p->session.settings;
    dc_autojson json_t *claim = NULL;

    if (cli_get(&p->session, DC_KUBE_PVC, s->claim, &claim, err) != DC_KUBE_DONE)
        return -1;
    if (!dc_is_our_claim(claim))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "PVC %s does not reference an Import, Clone or Upload in the API "
                       "group " DC_KUBE_GROUP ", so there is nothing to retry",
                       s->claim);
    if (dc_json_text_is(claim, "status.phase", "Bound"))
        cli_notify(&p->session, "PVC %s is already Bound, and is left unchanged", s->claim);
    else if (cli_request_retry(p, err) != 0)
        return -1;
    else if (dc_takes_upload(claim))
        return cli_print_result(s->output, s->claim, "retry requested; upload the data again",
                                err);
    return cli_await_population(p, err);
}

enum copy_exit cli_retry(const struct cli_settings *s)
{
    struct cli_population p = {0};
    struct dc_err err = {0};

    if (cli_session_open(&p.session, s, &err) == 0)
        (void)retry_claim(&p, &err);
    return cli_finish(&p.session, p.code, &err);
}
