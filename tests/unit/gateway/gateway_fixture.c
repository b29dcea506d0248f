// SPDX-License-Identifier: Apache-2.0
/* unit/gateway/gateway_fixture.c - see gateway_fixture.h. */
#include "gateway_fixture.h"

#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/rpc_certs.h"
#include "lib/server_fixture.h"
#include "rpc/rpc.h"

char stack_dir[FIXTURE_DIR];

char *stack_text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

const char *stack_path(const char *name)
{
    static char path[4][128];
    static unsigned turn;
    char *p = path[turn++ % DC_LEN(path)];

    (void)snprintf(p, sizeof path[0], "%s/%s", stack_dir, name);
    return p;
}

static void spawn_node(struct stack *s)
{
    const struct dc_rpc_tls tls = {.dir = stack_path("controller"), .peer_name = "decant-node"};
    char *argv[] = {stack_text(DECANT_NODE),
                    stack_text("--worker"),
                    stack_text("--volume"),
                    stack_text(stack_path("volume")),
                    stack_text("--listen"),
                    stack_text("127.0.0.1:0"),
                    stack_text("--tls-dir"),
                    stack_text(stack_path("node")),
                    stack_text("--state-dir"),
                    stack_text(stack_path("state")),
                    stack_text("--node-name"),
                    stack_text("n"),
                    NULL};
    struct dc_err err = {0};
    char target[32];

    s->node_port = spawn_server(argv, &s->node);
    assert_int_not_equal(s->node_port, 0);
    (void)snprintf(target, sizeof target, "127.0.0.1:%d", s->node_port);
    assert_int_equal(dc_rpc_client_new(target, &tls, &s->client, &err), 0);
}

/* If `kubeconfig` is NULL, the gateway uses no API server. */
void stack_gateway_to(struct stack *s, const char *agent, const char *kubeconfig)
{
    char *argv[] = {stack_text(DECANT_GATEWAY),
                    stack_text("--listen"),
                    stack_text("127.0.0.1:0"),
                    stack_text("--cert-dir"),
                    stack_text(stack_path("people")),
                    stack_text("--tls-dir"),
                    stack_text(stack_path("gateway")),
                    stack_text("--agent"),
                    stack_text(agent),
                    stack_text(kubeconfig ? "--kubeconfig" : "--no-reviews"),
                    stack_text(kubeconfig),
                    NULL};

    s->gateway_port = spawn_server(argv, &s->gateway);
    assert_int_not_equal(s->gateway_port, 0);
}

void stack_gateway(struct stack *s)
{
    char agent[32];

    (void)snprintf(agent, sizeof agent, "127.0.0.1:%d", s->node_port);
    stack_gateway_to(s, agent, NULL);
}

static void await_end(pid_t pid, int signal)
{
    int status;

    assert_int_equal(waitpid(pid, &status, 0), pid);
    /* Sanitizers exit with another code. An agent with an unfinished fill exits with 3. */
    bool ended = WIFEXITED(status) && (WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == 3);
    if (signal == SIGKILL || ended)
        return;
    show_server_log(pid);
    fail_msg("a server ended with the status %#x", (unsigned)status);
}

void stack_kill(pid_t pid, int signal)
{
    assert_int_equal(kill(pid, signal), 0);
    await_end(pid, signal);
}

/* CivetWeb takes up to two seconds to stop, so only the last test waits for these processes. */
static pid_t leaving[32];
static size_t n_leaving;

void stack_end_gateway(struct stack *s)
{
    assert_true(n_leaving < DC_LEN(leaving));
    assert_int_equal(kill(s->gateway, SIGTERM), 0);
    leaving[n_leaving++] = s->gateway;
}

void stack_gateways_end(void **state)
{
    (void)state;
    while (n_leaving > 0)
        await_end(leaving[--n_leaving], SIGTERM);
}

/* --- The controller's part --- */

Decant__V1alpha1__FillStatus *stack_start_fill(struct stack *s, const char *checksum)
{
    Decant__V1alpha1__StartFillRequest req = DECANT__V1ALPHA1__START_FILL_REQUEST__INIT;
    Decant__V1alpha1__Volume v = DECANT__V1ALPHA1__VOLUME__INIT;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__UploadSource upload = DECANT__V1ALPHA1__UPLOAD_SOURCE__INIT;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    v.mode = DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    v.capacity_bytes = s->capacity > 0 ? s->capacity : 64 << 20;
    upload.upload = stack_text(UPLOAD);
    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_UPLOAD;
    source.upload = &upload;
    req.fill_id = stack_text("fill-1");
    req.generation = 1;
    req.claim = stack_text("ns/claim");
    req.volume = &v;
    req.source = &source;
    req.content_type = s->content;
    req.checksum = stack_text(checksum);
    if (dc_rpc_call(s->client, &decant__v1alpha1__fills__descriptor, "StartFill", &req.base,
                    10000, &reply, NULL, &err) != 0)
        fail_msg("StartFill: %s", err.msg);
    return (Decant__V1alpha1__FillStatus *)(void *)reply;
}

bool stack_filled(struct stack *s, const char *checksum)
{
    for (int i = 0; i < 500; i++) {
        Decant__V1alpha1__FillStatus *status = stack_start_fill(s, checksum);
        int phase = (int)status->phase;

        decant__v1alpha1__fill_status__free_unpacked(status, NULL);
        assert_int_not_equal(phase, DECANT__V1ALPHA1__FILL_PHASE__FAILED);
        if (phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED)
            return true;
        (void)poll(NULL, 0, 10);
    }
    return false;
}

/* `place` contains further claims of the token, each preceded by a comma. */
void stack_token_for(struct stack *s, const char *upload, const char *fill, long expires_s,
                     const char *place)
{
    struct dc_err err = {0};
    char claims[512], *pass;

    (void)snprintf(claims, sizeof claims,
                   "{\"use\":\"upload\",\"upload\":\"%s\",\"fill\":\"%s\",\"expires\":%ld%s}",
                   upload, fill, (long)(dc_clock_wall_ms() / 1000) + expires_s, place);
    assert_int_equal(
        dc_signed_token_create_from_dir(stack_path("controller"), claims, &pass, &err), 0);
    (void)snprintf(s->token, sizeof s->token, "%s", pass);
    free(pass);
}

/* Signs a token without a node, as version 0.1.0 did. */
void stack_token(struct stack *s, const char *upload, const char *fill, long expires_s)
{
    stack_token_for(s, upload, fill, expires_s, "");
}

/* --- The user's part --- */

/* Runs curl with these arguments. Returns the HTTP status, and stores the output in s->said. */
int stack_curl(struct stack *s, const char *arguments, const char *path)
{
    char command[DC_SIGNED_TOKEN_MAX + 1024];
    size_t n;

    (void)snprintf(
        command, sizeof command,
        "curl -sS --max-time 300 -i --cacert %s/people/tls.crt -w '\\n%%{http_code}' "
        "-H 'Authorization: Bearer %s' %s 'https://localhost:%d%s' 2>&1",
        stack_dir, s->token, arguments, s->gateway_port, path);
    FILE *out = popen(command, "re"); /* NOLINT(cert-env33-c): the test's own words */
    assert_non_null(out);
    n = fread(s->said, 1, sizeof s->said - 1, out);
    s->said[n] = '\0';
    (void)pclose(out);
    const char *last = strrchr(s->said, '\n');
    return last ? (int)strtol(last + 1, NULL, 10) : 0;
}

void stack_expect(struct stack *s, const char *arguments, const char *path, int status,
                  const char *what)
{
    int got = stack_curl(s, arguments, path);

    if (got != status || !strstr(s->said, what))
        fail_msg("curl %s %s: expected %d with '%s', got %d: %s", arguments, path, status, what,
                 got, s->said);
}

static void write_image(const char *path)
{
    FILE *f = fopen(path, "we");

    assert_non_null(f);
    for (uint32_t i = 0; i < IMAGE / 4; i++) {
        uint32_t word = i * 2654435761u;

        assert_int_equal(fwrite(&word, sizeof word, 1, f), 1);
    }
    assert_int_equal(fclose(f), 0);
}

bool stack_holds_image(void)
{
    char command[512];

    (void)snprintf(command, sizeof command, "cmp -n %u %s/image %s/volume/disk.img >&2", IMAGE,
                   stack_dir, stack_dir);
    FILE *out = popen(command, "re"); /* NOLINT(cert-env33-c): the test's own words */
    return pclose(out) == 0;
}

/* --- The stack --- */

static void make_certs(void)
{
    static const struct {
        const char *folder;
        struct cert cert;
    } rows[] = {
        {"node",
         {.cn = "decant-node",
          .dns = "decant-node",
          .from_s = -60,
          .until_s = 3600,
          .usage = "serverAuth"}},
        {"controller",
         {.cn = "decant-controller", .from_s = -60, .until_s = 3600, .usage = "clientAuth"}},
        {"gateway",
         {.cn = "decant-gateway", .from_s = -60, .until_s = 3600, .usage = "clientAuth"}},
    };
    static const struct cert people = {.cn = "gateway",
                                       .dns = "localhost",
                                       .from_s = -60,
                                       .until_s = 3600,
                                       .usage = "serverAuth"};
    struct authority *ca = authority_new("ca"), *public = authority_new("public");
    const struct authority *trusted[] = {ca, NULL}, *seen[] = {public, NULL};
    char command[256];

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        assert_int_equal(mkdir(stack_path(rows[i].folder), 0700), 0);
        cert_write(stack_path(rows[i].folder), &rows[i].cert, ca, trusted);
    }
    assert_int_equal(mkdir(stack_path("people"), 0700), 0);
    cert_write(stack_path("people"), &people, public, seen);
    /* curl has to trust the CA. */
    (void)snprintf(command, sizeof command, "cat %s/people/ca.crt >>%s/people/tls.crt",
                   stack_dir, stack_dir);
    FILE *out = popen(command, "re"); /* NOLINT(cert-env33-c): the test's own words */
    assert_int_equal(pclose(out), 0);
    authority_free(ca);
    authority_free(public);
}

int stack_begin(void **state)
{
    static struct stack s;

    s = (struct stack){0};
    fixture_dir(stack_dir);
    assert_int_equal(mkdir(stack_path("volume"), 0700), 0);
    make_certs();
    write_image(stack_path("image"));
    spawn_node(&s);
    stack_gateway(&s);
    stack_token(&s, UPLOAD, "fill-1", 600);
    *state = &s;
    return 0;
}

int stack_end(void **state)
{
    struct stack *s = *state;

    dc_rpc_client_free(s->client);
    stack_end_gateway(s);
    stack_kill(s->node, SIGTERM);
    fixture_remove(stack_dir);
    return 0;
}

void stack_await(struct stack *s, const char *checksum)
{
    decant__v1alpha1__fill_status__free_unpacked(stack_start_fill(s, checksum), NULL);
    stack_expect(s, "-I", UPLOAD_PATH, 200, "Upload-Offset: 0");
}
