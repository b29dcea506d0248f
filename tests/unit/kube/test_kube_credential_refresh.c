// SPDX-License-Identifier: Apache-2.0
/* unit/kube/test_kube_credential_refresh.c - expired or rejected credentials are refreshed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "kube/credential_refresh.h"
#include "lib/test.h"
#include "unit/kube/kube_fixture.h"

#define V1 "client.authentication.k8s.io/v1"
/* The token shows how often the plugin has run. */
#define SCRIPT                                                                                 \
    "echo >>runs; printf '{\"apiVersion\":\"" V1 "\",\"kind\":\"ExecCredential\",\"status\":{" \
    "\"token\":\"run-%d\",\"expirationTimestamp\":\"%s\"}}' $(wc -l <runs) "

static char dir[] = "/tmp/dc-plugin-XXXXXX";

static json_t *exec_of(const char *script, const char *mode)
{
    return json_pack("{ss ss s[ss] ss}", "apiVersion", V1, "command", "sh", "args", "-c",
                     script, "interactiveMode", mode);
}

static void on_reply(void *arg, const struct dc_kube_reply *reply)
{
    assert_int_equal(reply->answer, DC_KUBE_DONE);
    (*(unsigned *)arg)++;
}

/* Sends two requests, and stores their tokens in `tokens`. */
static void ask_twice(const char *until, const struct t_reply *script, size_t n,
                      const char *const *tokens, size_t n_tokens)
{
    dc_autofree char *command = dc_asprintf("%s%s", SCRIPT, until);
    dc_autojson json_t *exec = exec_of(command, "IfAvailable"), *cluster = json_object();
    const struct dc_kube_request request = {.verb = DC_KUBE_GET,
                                            .ref = {DC_KUBE_NODE, NULL, "n", NULL}};
    struct kube_fixture fx = {.server = t_server_start(script, n)};
    struct dc_err err = {0};
    unsigned answered = 0;

    (void)unlink("runs");
    assert_int_equal(dc_loop_new(&fx.loop, &err), 0);
    fx.config.server = strdup(t_server_url(fx.server, ""));
    assert_int_equal(dc_kube_plugin_new(".", exec, cluster, &fx.config, &err), 0);
    assert_int_equal(dc_kube_new(fx.loop, &fx.config, "test", &fx.kube, &err), 0);
    for (unsigned i = 1; i <= 2; i++) {
        assert_int_equal(dc_kube_start(fx.kube, &request, on_reply, &answered, NULL, &err), 0);
        assert_true(kube_reaches(&fx, &answered, i, 60000));
    }
    assert_int_equal(t_server_requests(fx.server), n_tokens);
    for (size_t i = 0; i < n_tokens; i++)
        if (!strstr(t_server_request(fx.server, i), tokens[i]))
            fail_msg("request %zu has not \"%s\": %s", i, tokens[i],
                     t_server_request(fx.server, i));
    kube_end(&fx);
}

static const struct t_reply fine = {.headers = "Content-Type: application/json\r\n",
                                    BODY("{}")};

TEST(expired_credentials_run_the_plugin_again)
{
    static const char *const tokens[] = {"Bearer run-2\r", "Bearer run-3\r"};

    ask_twice("2020-01-01T00:00:00Z", &fine, 1, tokens, DC_LEN(tokens));
}

TEST(valid_credentials_are_reused)
{
    static const char *const tokens[] = {"Bearer run-1\r", "Bearer run-1\r"};

    ask_twice("2999-01-01T00:00:00Z", &fine, 1, tokens, DC_LEN(tokens));
}

TEST(rejected_credentials_run_the_plugin_again)
{
    static const char *const tokens[] = {"Bearer run-1\r", "Bearer run-2\r", "Bearer run-2\r"};
    const struct t_reply script[] = {{.status = 401, BODY("{}")}, fine};

    ask_twice("2999-01-01T00:00:00Z", script, DC_LEN(script), tokens, DC_LEN(tokens));
}

/* There is no terminal in this test. */
TEST(a_plugin_gets_standard_input_only_if_it_is_interactive)
{
    static const struct {
        const char *mode;
        enum dc_err_kind kind;
        const char *says;
    } cases[] = {{"Never", DC_OK, ""},
                 {"IfAvailable", DC_OK, ""},
                 {"Always", DC_DENIED, "not a terminal"},
                 {"Sometimes", DC_BAD_INPUT, "expected Never, IfAvailable or Always"}};
    int fds[2], old = dup(STDIN_FILENO);

    assert_int_equal(pipe(fds), 0);
    assert_int_equal(write(fds[1], "ours", 4), 4);
    assert_int_equal(dup2(fds[0], STDIN_FILENO), STDIN_FILENO);
    (void)close(fds[1]);
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0};
        dc_autojson json_t *cluster = json_object();
        dc_autojson json_t *exec = exec_of("printf '{\"apiVersion\":\"" V1
                                           "\",\"kind\":\"ExecCredential\",\"status\":{"
                                           "\"token\":\"<%s>\"}}' \"$(cat)\"",
                                           cases[i].mode);
        struct dc_err err = {0};

        (void)dc_kube_plugin_new(".", exec, cluster, &c, &err);
        assert_int_equal(err.kind, cases[i].kind);
        assert_non_null(strstr(err.msg, cases[i].says));
        if (err.kind == DC_OK)
            assert_string_equal(c.token, "<>");
    }
    assert_int_equal(dup2(old, STDIN_FILENO), STDIN_FILENO);
    (void)close(old);
    (void)close(fds[0]);
}

static int make_dir(void **state)
{
    (void)state;
    return mkdtemp(dir) ? chdir(dir) : -1;
}

static int remove_dir(void **state)
{
    (void)state;
    (void)unlink("runs");
    return rmdir(dir);
}

int main(void)
{
    return t_run_tests(make_dir, remove_dir);
}
