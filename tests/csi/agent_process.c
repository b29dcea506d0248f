// SPDX-License-Identifier: Apache-2.0
/*
 * csi/agent_process.c - runs a node agent in a child process, and calls it as a controller
 * does.
 */
#include "agent_process.h"

#include <assert.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "attach/attach.h"

#define NAP_MS 5

static void sleep_briefly(void)
{
    const struct timespec t = {.tv_nsec = NAP_MS * 1000 * 1000};

    (void)nanosleep(&t, NULL);
}

static char *drop_const(const char *s)
{
    return (char *)(uintptr_t)s; /* Protobuf fields are not const, but they are only read. */
}

static int call(struct agent *a, const char *method, const ProtobufCMessage *req,
                ProtobufCMessage **ret)
{
    struct dc_err err = {0};
    int status = -1;

    (void)dc_rpc_call(a->client, &decant__v1alpha1__fills__descriptor, method, req, 20000, ret,
                      &status, &err);
    return status;
}

static Decant__V1alpha1__ListFillsResponse *list(struct agent *a)
{
    Decant__V1alpha1__ListFillsRequest req = DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;

    (void)call(a, "ListFills", &req.base, &reply);
    return (Decant__V1alpha1__ListFillsResponse *)reply;
}

/* Uses a new client, because one that has failed to connect backs off before it retries. */
static bool is_responding(struct agent *a)
{
    struct dc_err err = {0};

    dc_rpc_client_free(a->client);
    a->client = NULL;
    assert_int_equal(dc_rpc_client_new(a->endpoint, NULL, &a->client, &err), 0);
    Decant__V1alpha1__ListFillsResponse *r = list(a);
    if (r)
        decant__v1alpha1__list_fills_response__free_unpacked(r, NULL);
    return r != NULL;
}

static void wait_until_responding(struct agent *a)
{
    char path[160];
    bool up = false;

    (void)snprintf(path, sizeof path, "%s/agent.sock", a->dir);
    for (int i = 0; i < 10000 / NAP_MS && !up; i++) {
        sleep_briefly();
        up = access(path, F_OK) == 0 && is_responding(a);
    }
    assert_true(up);
}

void agent_run(struct agent *a, const char *point, pid_t pid)
{
    char *program = getenv("DYING_AGENT"), victim[24], log[160], path[160];
    posix_spawn_file_actions_t files;

    assert(program); /* ctest sets it */
    (void)snprintf(a->endpoint, sizeof a->endpoint, "unix://%s/agent.sock", a->dir);
    (void)snprintf(a->state, sizeof a->state, "%s/agent", a->dir);
    (void)snprintf(log, sizeof log, "%s/agent.log", a->dir);
    (void)snprintf(path, sizeof path, "%s/agent.sock", a->dir);
    (void)snprintf(victim, sizeof victim, "%d", (int)pid);
    (void)unlink(path); /* A killed agent's socket must not be mistaken for the new one's. */
    char *argv[] = {program,  a->endpoint,       drop_const(a->kubelet),
                    a->state, drop_const(point), pid > 0 ? victim : NULL,
                    NULL};
    assert_int_equal(posix_spawn_file_actions_init(&files), 0);
    assert_int_equal(
        posix_spawn_file_actions_addopen(&files, 2, log, O_WRONLY | O_CREAT | O_APPEND, 0600),
        0);
    assert_int_equal(posix_spawn_file_actions_adddup2(&files, 2, 1), 0);
    assert_int_equal(posix_spawn(&a->pid, program, &files, NULL, argv, environ), 0);
    (void)posix_spawn_file_actions_destroy(&files);
    wait_until_responding(a);
}

static int wait_for_exit(struct agent *a)
{
    int status = 0;
    pid_t got = 0;

    for (int i = 0; i < 20000 / NAP_MS && got == 0; i++) {
        got = waitpid(a->pid, &status, WNOHANG);
        if (got == 0)
            sleep_briefly();
    }
    dc_rpc_client_free(a->client);
    a->client = NULL;
    if (got != a->pid) {
        (void)kill(a->pid, SIGKILL);
        fail_msg("the agent does not end");
    }
    return status;
}

void agent_assert_killed(struct agent *a)
{
    int status = wait_for_exit(a);

    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), SIGKILL);
}

void agent_kill(struct agent *a)
{
    assert_int_equal(kill(a->pid, SIGKILL), 0);
    agent_assert_killed(a);
}

void agent_end(struct agent *a)
{
    assert_int_equal(kill(a->pid, SIGTERM), 0);
    assert_int_equal(wait_for_exit(a), 0);
}

int agent_fill(struct agent *a, const char *fill, int64_t generation,
               const struct fill_request *o)
{
    Decant__V1alpha1__StartFillRequest req = DECANT__V1ALPHA1__START_FILL_REQUEST__INIT;
    Decant__V1alpha1__Volume volume = DECANT__V1ALPHA1__VOLUME__INIT;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__HttpSource http = DECANT__V1ALPHA1__HTTP_SOURCE__INIT;
    ProtobufCMessage *reply = NULL;

    http.url = drop_const(o->url);
    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
    source.http = &http;
    volume.driver = drop_const(o->driver);
    volume.volume_handle = drop_const(o->volume_id);
    volume.pv_name = drop_const("pv-1");
    volume.access_mode = drop_const("ReadWriteOnce");
    volume.capacity_bytes = o->capacity;
    volume.mode = o->block ? DECANT__V1ALPHA1__VOLUME_MODE__BLOCK
                           : DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    if (o->fs)
        volume.fs_type = drop_const(o->fs);
    req.fill_id = drop_const(fill);
    req.generation = generation;
    req.claim = drop_const("ns/claim");
    req.volume = &volume;
    req.source = &source;
    int status = call(a, "StartFill", &req.base, &reply);
    if (reply)
        protobuf_c_message_free_unpacked(reply, NULL);
    return status;
}

/* Returns the fill's phase, or FAILED if the agent does not know the fill. */
static Decant__V1alpha1__FillPhase phase_of(struct agent *a, const char *fill)
{
    Decant__V1alpha1__FillPhase phase = DECANT__V1ALPHA1__FILL_PHASE__FAILED;
    Decant__V1alpha1__ListFillsResponse *r = list(a);

    for (size_t i = 0; r && i < r->n_fills; i++) {
        if (strcmp(r->fills[i]->fill_id, fill) != 0)
            continue;
        phase = r->fills[i]->phase;
        if (r->fills[i]->error)
            print_message("%s: %s\n", fill, r->fills[i]->error->message);
    }
    if (r)
        decant__v1alpha1__list_fills_response__free_unpacked(r, NULL);
    return phase;
}

bool agent_wait(struct agent *a, const char *fill)
{
    Decant__V1alpha1__ReleaseFillRequest req = DECANT__V1ALPHA1__RELEASE_FILL_REQUEST__INIT;
    Decant__V1alpha1__FillPhase phase = DECANT__V1ALPHA1__FILL_PHASE__ATTACHING;
    ProtobufCMessage *reply = NULL;

    for (int i = 0; i < 30000 / NAP_MS; i++) {
        phase = phase_of(a, fill);
        if (phase >= DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED)
            break;
        sleep_briefly();
    }
    assert_true(phase >= DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED);
    req.fill_id = drop_const(fill);
    assert_int_equal(call(a, "ReleaseFill", &req.base, &reply), 0);
    protobuf_c_message_free_unpacked(reply, NULL);
    return phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED;
}

const char *agent_step(const struct agent *a, const char *fill)
{
    char path[192], record[4096], want[64];

    (void)snprintf(path, sizeof path, "%s/%s.json", a->state, fill);
    FILE *f = fopen(path, "re");
    if (!f)
        return "none";
    size_t n = fread(record, 1, sizeof record - 1, f);
    (void)fclose(f);
    record[n] = '\0';
    for (int s = DC_CSI_OPENED; s <= DC_CSI_UNSTAGED; s++) {
        const char *name = dc_csi_step_name((enum dc_csi_step)s);
        (void)snprintf(want, sizeof want, "\"%s\"", name);
        if (strstr(record, "\"step\"") && strstr(strstr(record, "\"step\""), want))
            return name;
    }
    return "unknown";
}

void agent_wait_gone(const struct agent *a, const char *fill)
{
    for (int i = 0; i < 20000 / NAP_MS && strcmp(agent_step(a, fill), "none") != 0; i++)
        sleep_briefly();
    assert_string_equal(agent_step(a, fill), "none");
}
