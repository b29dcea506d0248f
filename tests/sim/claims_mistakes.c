// SPDX-License-Identifier: Apache-2.0
/* sim/claims_mistakes.c - ordinary mistakes of users, and what happens when they correct them. */
#include <string.h>

#include "base/err.h"
#include "rpc/fill_error.h"
#include "sim/claims_world.h"

#define CORRECTION "{data: {password: cmlnaHQ=}}" /* "right" */

static unsigned denials;

static bool deny_wrong_password(struct sim_call *call)
{
    const Decant__V1alpha1__ProbeSourceRequest *req = (const void *)call->request;
    Decant__V1alpha1__ProbeSourceResponse reply = DECANT__V1ALPHA1__PROBE_SOURCE_RESPONSE__INIT;
    struct dc_err err = {0};

    if (strcmp(call->method, "ProbeSource") != 0 ||
        strcmp(req->source->http->password, "right") == 0)
        return false;
    denials++;
    (void)dc_with_problem(&err, CREDENTIALS, dc_fail_http(&err, DC_DENIED, 401, "401"));
    reply.refusal = dc_fill_error_new(&err);
    sim_answer(call, &reply.base);
    protobuf_c_message_free_unpacked(&reply.refusal->base, NULL);
    return true;
}

static const json_t *create_wrong_secret(void)
{
    return sim_create("{kind: Secret, metadata: {namespace: app, name: web}, data: {username: "
                      "bWU=, password: d3Jvbmc=}}");
}

static const json_t *create_private_import(const char *name)
{
    return sim_create(
        "{kind: Import, metadata: {namespace: app, name: %s}, spec: {http: {url: '" URL
        "', secretRef: web}}}",
        name);
}

void retry_after_the_secret_is_corrected(void)
{
    sim_serve_calls(deny_wrong_password);
    const json_t *secret = create_wrong_secret(), *unused = create_private_import("unused");
    const json_t *claim = create_claim("disk", create_private_import("image"), "");

    sim_await(is_waiting_for(claim, "AccessDenied") &&
              dc_json_text_is(sim_latest(unused), "status.error.problem", "WrongCredentials"));
    sim_run_for(SIM_MINUTE);
    denials = 0;
    sim_run_for(3 * SIM_MINUTE);
    sim_require(!sim_is_calm() || denials == 0, "the wrong password was sent again");
    sim_patch(secret, CORRECTION);
    await_filled(claim, URL);
    sim_await(dc_json_has_condition(sim_latest(unused), "Probed"));
}

void retry_after_the_secret_is_corrected_during_a_restart(void)
{
    const json_t *secret = create_wrong_secret();
    const json_t *claim = create_claim("disk", create_private_import("image"), "");

    sim_await(is_filling(claim));
    sim_source(URL)->http_status = 403;
    sim_await(is_waiting_for(claim, "AccessDenied") &&
              dc_json_annotation(hidden_claim_of(claim), DC_ANNOTATION_FAILED));
    sim_stop_controller();
    sim_source(URL)->http_status = 0;
    sim_patch(secret, CORRECTION);
    sim_start_controller(NULL);
    await_filled(claim, URL);
}
