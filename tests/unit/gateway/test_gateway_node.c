// SPDX-License-Identifier: Apache-2.0
/* unit/gateway/test_gateway_node.c - an upload goes to the node that the controller names, and to no other. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gateway_fixture.h"
#include "lib/http_server.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "rpc/rpc.h"

/* --- Which agent is asked --- */

/*
 * A decoy server that counts its connections, and an API server that reports the fill's node.
 */
struct elsewhere {
    struct t_server *decoy, *api;
    char target[32], body[512];
    struct t_reply reply;
};

static const char *target_of(struct t_server *server)
{
    return t_server_url(server, "") + strlen("http://");
}

/*
 * Restarts the gateway, with agent names that resolve to the decoy, and with this Upload
 * status. If `node` is NULL, the status lacks that field.
 */
static void begin_elsewhere(struct stack *s, struct elsewhere *e, const char *node, int port)
{
    static const struct t_reply nothing = {.status = 404};
    char kubeconfig[128], member[64] = "";

    if (node)
        (void)snprintf(member, sizeof member, "\"node\":\"%s\",", node);
    (void)snprintf(kubeconfig, sizeof kubeconfig, "%s/kubeconfig", stack_dir);
    (void)snprintf(
        e->body, sizeof e->body,
        "{\"metadata\":{\"namespace\":\"ns\",\"name\":\"up\"},\"status\":{%s"
        "\"agent\":\"127.0.0.1:%d\",\"tokenSecret\":\"upload-1\",\"conditions\":[{\"type\":"
        "\"Ready\",\"status\":\"True\"}]}}",
        member, port);
    e->reply = (struct t_reply){.headers = "Content-Type: application/json\r\n",
                                .body = e->body,
                                .len = strlen(e->body)};
    e->decoy = t_server_start(&nothing, 1);
    e->api = t_server_start(&e->reply, 1);
    FILE *f = fopen(kubeconfig, "we");
    assert_non_null(f);
    (void)fprintf(
        f,
        "{\"clusters\":[{\"name\":\"c\",\"cluster\":{\"server\":\"%s\"}}],"
        "\"users\":[{\"name\":\"u\",\"user\":{}}],\"current-context\":\"c\","
        "\"contexts\":[{\"name\":\"c\",\"context\":{\"cluster\":\"c\",\"user\":\"u\"}}]}",
        t_server_url(e->api, ""));
    assert_int_equal(fclose(f), 0);
    stack_end_gateway(s);
    (void)snprintf(e->target, sizeof e->target, "%s", target_of(e->decoy));
    stack_gateway_to(s, e->target, kubeconfig);
}

static void end_elsewhere(struct elsewhere *e)
{
    t_server_stop(e->decoy);
    t_server_stop(e->api);
}

static void node_token(struct stack *s, const char *node, int port)
{
    char place[96];

    (void)snprintf(place, sizeof place, ",\"node\":\"%s\",\"agent\":\"127.0.0.1:%d\"", node,
                   port);
    stack_token_for(s, UPLOAD, "fill-1", 600, place);
}

TEST_WITH(upload_goes_only_to_the_agent_in_the_token, stack_begin, stack_end)
{
    struct stack *s = *state;
    struct elsewhere e;
    char arguments[256];

    begin_elsewhere(s, &e, "n", s->node_port);
    node_token(s, "n", s->node_port);
    stack_await(s, "");
    (void)snprintf(arguments, sizeof arguments, "-T %s", stack_path("image"));
    stack_expect(s, arguments, UPLOAD_PATH, 200, "is populated");
    assert_int_equal(t_server_connections(e.decoy), 0);
    assert_int_equal(t_server_requests(e.api), 0);
    assert_true(stack_holds_image());
    end_elsewhere(&e);
}

/* This applies to tokens without a node, and after the agent was restarted. */
TEST_WITH(agent_is_otherwise_found_through_the_status, stack_begin, stack_end)
{
    struct stack *s = *state;
    struct elsewhere e;

    begin_elsewhere(s, &e, "n", s->node_port);
    stack_await(s, "");
    node_token(s, "n", (int)strtol(strrchr(e.target, ':') + 1, NULL, 10));
    stack_expect(s, "-I", UPLOAD_PATH, 200, "Upload-Offset: 0");
    size_t before = t_server_connections(e.decoy); /* of the old address */
    stack_token(s, UPLOAD, "fill-1", 600);
    stack_expect(s, "-I", UPLOAD_PATH, 200, "Upload-Offset: 0");
    assert_int_equal(t_server_connections(e.decoy), before);
    end_elsewhere(&e);
}

TEST_WITH(upload_without_a_node_reaches_no_agent, stack_begin, stack_end)
{
    struct stack *s = *state;
    struct elsewhere e;

    begin_elsewhere(s, &e, NULL, s->node_port);
    stack_token(s, UPLOAD, "fill-1", 600);
    stack_expect(s, "", UPLOAD_PATH, 404, "no PVC is waiting for Upload");
    assert_int_equal(t_server_connections(e.decoy), 0);
    end_elsewhere(&e);
}

TEST_WITH(token_for_a_former_node_is_refused, stack_begin, stack_end)
{
    struct stack *s = *state;
    struct elsewhere e;

    begin_elsewhere(s, &e, "other", s->node_port);
    node_token(s, "n", s->node_port);
    stack_expect(s, "", UPLOAD_PATH, 401,
                 "has moved to node other, but this token is for node n");
    assert_non_null(strstr(s->said, "Secret upload-1"));
    assert_non_null(strstr(s->said, "error=\"invalid_token\""));
    assert_int_equal(t_server_connections(e.decoy), 0);
    end_elsewhere(&e);
}

ADD_TEST(cmocka_unit_test(stack_gateways_end));

int main(void)
{
    t_require_program("curl");
    (void)signal(SIGPIPE, SIG_IGN);
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
