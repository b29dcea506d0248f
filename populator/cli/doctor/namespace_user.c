// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/namespace_user.c - decant doctor for users who may not inspect Decant itself. */
#include "cli/doctor/namespace_user.h"

#include "base/system/required_memory.h"
#include "cli/common/find_installation.h"
#include "cli/common/missing_kind.h"
#include "cli/common/preflight.h"
#include "kube/object.h"

#define ASK_ADMIN     "ask an administrator to run kubectl decant doctor"
#define ASK_DISCOVERY "ask an administrator for the ClusterRole decant-discovery"

bool cli_is_namespace_user(struct cli_session *session)
{
    struct dc_kube_request list = {.ref.kind = DC_KUBE_POD,
                                   .label_selector = CLI_CONTROLLER_SELECTOR};
    const struct dc_kube_request nodes = {.ref.kind = DC_KUBE_NODE, .metadata_only = true};
    dc_autojson json_t *everywhere = NULL, *here = NULL, *all_nodes = NULL;

    if (cli_list(session, &list, &everywhere, &(struct dc_err){0}) != DC_KUBE_DENIED)
        return false;
    list.ref = (struct dc_kube_ref){.kind = DC_KUBE_DEPLOYMENT,
                                    .ns = session->settings->ns ? session->settings->ns
                                                                : "decant-system"};
    if (cli_list(session, &list, &here, &(struct dc_err){0}) == DC_KUBE_DONE)
        return json_array_size(here) == 0;
    /* Someone who may list nodes can still run the checks of the storage drivers. */
    return cli_list(session, &nodes, &all_nodes, &(struct dc_err){0}) == DC_KUBE_DENIED;
}

static void list_objects(struct cli_session *session, enum dc_kube_kind kind,
                         struct cli_api_call *q)
{
    const struct dc_kube_request list = {.ref = {.kind = kind, .ns = session->ns}};

    q->answer = cli_list(session, &list, &q->body, &q->err);
}

static void check_controller(const struct cli_observation *s, struct cli_findings *f)
{
    const struct cli_api_call *lease = &s->object[CLI_LEASE];

    if (cli_is_controller_stopped(lease, s->now_ms))
        cli_add_finding(f, CLI_WRONG, "controller", ASK_ADMIN, "no controller is running");
    else if (lease->answer == DC_KUBE_DENIED)
        cli_add_finding(f, CLI_SKIPPED, "controller", ASK_DISCOVERY,
                        "you may not check whether it is running");
    else if (cli_check_response(lease, "controller", "its Lease", NULL, f))
        cli_add_finding(f, CLI_OK, "controller", NULL, "it is running in namespace %s",
                        dc_namespace(lease->body));
}

static void check_role(struct cli_session *session, const char *topic, const char *role,
                       enum dc_kube_kind created, struct cli_findings *f)
{
    char command[CLI_GRANT_COMMAND_SIZE] = "";
    const enum cli_grant grant = cli_check_role(session, role, "create", created, command);
    dc_autofree char *advice = dc_xasprintf("ask an administrator to run: %s", command);

    if (grant == CLI_GRANT_PRESENT)
        cli_add_finding(f, CLI_OK, topic, NULL, "namespace %s is prepared for them",
                        session->ns);
    else if (grant == CLI_GRANT_MISSING)
        cli_add_finding(f, CLI_NOTE, topic, advice, "namespace %s is not prepared for them",
                        session->ns);
    else
        cli_add_finding(f, CLI_SKIPPED, topic, NULL,
                        "cannot check whether Decant has the role %s", role);
}

static void check_port_forward(struct cli_session *session, const char *system_ns,
                               struct cli_findings *f)
{
    DC_AUTO(cli_api_call_done)
    struct cli_api_call q = {
        .request.ref = {DC_KUBE_SERVICE, system_ns, "decant-gateway", NULL}};

    cli_send_requests(session, &q, 1);
    if (q.answer == DC_KUBE_DENIED)
        cli_add_finding(f, CLI_NOTE, "gateways",
                        "otherwise, ask an administrator for the Role decant-port-forward",
                        "your uploads and downloads work only if the gateway is exposed");
}

static void check_own_objects(struct cli_session *session, struct cli_observation *s,
                              struct cli_findings *f)
{
    list_objects(session, DC_KUBE_POPULATION, &s->list[CLI_POPULATIONS]);
    for (size_t i = 0; i < DC_ACTIVE_KINDS; i++)
        list_objects(session, dc_active_kinds[i], &s->active_objects[i]);
    if (!cli_is_group_missing(session, DC_PROTECTION_GROUP)) {
        check_role(session, "backups", "decant-exports", DC_KUBE_VOLUMEEXPORT, f);
        check_role(session, "restores", "decant-restores", DC_KUBE_STATEFULSET, f);
        cli_check_own_kept_volumes(session, f);
    }
    if (cli_has_leader(s))
        check_port_forward(session, dc_namespace(s->object[CLI_LEASE].body), f);
    cli_check_claims(s, f);
    cli_check_stuck_objects(s, f);
}

void cli_check_user_namespace(struct cli_session *session, struct cli_observation *s,
                              struct cli_findings *f)
{
    if (cli_is_group_missing(session, DC_KUBE_GROUP)) {
        cli_add_finding(
            f, CLI_WRONG, "install", NULL,
            "Decant is not installed on this cluster. Ask an administrator to install it");
        return;
    }
    cli_find_controller_lease(session, &s->object[CLI_LEASE]);
    check_controller(s, f);
    list_objects(session, DC_KUBE_PVC, &s->list[CLI_CLAIMS]);
    if (cli_check_response(&s->list[CLI_CLAIMS], "claims", "PVCs", NULL, f))
        check_own_objects(session, s, f);
    cli_add_finding(
        f, CLI_SKIPPED, "install", NULL,
        "only an administrator can check the node agents, drivers and certificates");
}
