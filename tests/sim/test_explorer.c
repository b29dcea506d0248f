// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_explorer.c - tests that the simulation finds bugs. A small controller keeps a
 * temporary PVC for each PVC, and has one flaw at a time. Each flaw must be reported with the
 * right reason, in the right kind of run.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/dir_fixture.h"
#include "lib/test.h"
#include "runtime/frame/reconciler.h"
#include "sim/neighbours/neighbours.h"
#include "sim/sim.h"

#define HIDDEN_NS "decant-volumes"
#define FINALIZER "example.org/hidden"
#define SPEC      "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}"

static enum flaw {
    NO_FLAW,
    TRUSTS_MEMORY, /* Deletes only what this process has created. */
    NEVER_RETRIES, /* Assumes that every request succeeds. */
    TRUSTS_CACHE,  /* Assumes that a PV which is not in its cache does not exist. */
    IGNORES_GET_ERROR,
    IGNORES_LIST_ERROR,
    DELETES_BLINDLY,
    OVERSTEPS,
    WRITES_NONSENSE,
    SPINS,
    POLLS,
    GIVES_EMPTY_VOLUME,
    LOSES_DATA,
} flaw;

struct state {
    bool sent, seen_absent, read_as_absent;
};

static bool is_of_user(const struct dc_runtime_config *config, const json_t *claim)
{
    (void)config;
    return dc_json_text_is(claim, "metadata.namespace", "app");
}

static void clean_up(const json_t *hidden, const struct state *state, struct dc_outcome *out)
{
    const struct dc_kube_request blind = {.verb = DC_KUBE_DELETE,
                                          .ref = {DC_KUBE_PVC, HIDDEN_NS, "data", NULL}};

    if (!hidden || dc_json_is_deleting(hidden) || (flaw == TRUSTS_MEMORY && !state->sent))
        out->finalizer = DC_FINALIZER_REMOVE;
    else if (flaw == DELETES_BLINDLY)
        dc_add_request(out, &blind, NULL);
    else
        dc_delete(out, DC_KUBE_PVC, hidden);
}

static void misbehave(struct dc_view *view, const json_t *claim, struct dc_outcome *out)
{
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST, .ref.kind = DC_KUBE_PV};

    if (flaw == GIVES_EMPTY_VOLUME)
        dc_merge(out, DC_KUBE_PV, dc_view_get(view, DC_KUBE_PV, NULL, "volume"),
                 json_incref(sim_yaml("{spec: {claimRef: {namespace: app, uid: '%s'}}}",
                                      sim_uid(claim))));
    if (flaw == OVERSTEPS)
        dc_create(out, DC_KUBE_NODE, json_incref(sim_yaml("{metadata: {name: n}}")));
    if (flaw == SPINS || (flaw == POLLS && view->step == 0)) {
        dc_add_request(out, &list, NULL);
        out->step = 1;
    }
    dc_wake_in(out, SIM_MINUTE);
}

/* Returns true once the API server has shown whether the PV exists. */
static bool read_volume(const struct dc_view *view, struct state *state, struct dc_outcome *out)
{
    enum { READING = 2 };
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST, .ref.kind = DC_KUBE_PV};

    if (view->step == READING) {
        state->read_as_absent = view->answers[0].answer != DC_KUBE_DONE;
        if (!state->read_as_absent || flaw == IGNORES_GET_ERROR || flaw == IGNORES_LIST_ERROR)
            return true;
    }
    if (flaw == IGNORES_LIST_ERROR)
        dc_add_request(out, &list, NULL);
    else
        dc_read(out, DC_KUBE_PV, NULL, "volume");
    out->step = READING;
    return false;
}

static void reconcile(struct dc_view *view, const json_t *claim, void *arg,
                      struct dc_outcome *out)
{
    const json_t *hidden = dc_view_get(view, DC_KUBE_PVC, HIDDEN_NS, "data");
    struct state *state = arg;

    if (dc_json_is_deleting(claim)) {
        clean_up(hidden, state, out);
        return;
    }
    if (!sim_has_finalizer(claim, FINALIZER)) {
        out->finalizer = DC_FINALIZER_ADD;
        state->seen_absent |= !dc_view_get(view, DC_KUBE_PV, NULL, "volume");
    } else if (hidden) {
        misbehave(view, claim, out);
    } else if (!(flaw == NEVER_RETRIES && state->sent) && read_volume(view, state, out)) {
        const bool is_wrong =
            state->read_as_absent || (flaw == TRUSTS_CACHE && state->seen_absent);

        dc_create(out, DC_KUBE_PVC,
                  json_incref(sim_yaml("{metadata: {namespace: " HIDDEN_NS
                                       ", name: data, labels: {mode: %s}}, " SPEC "}",
                                       flaw == WRITES_NONSENSE ? "a b"
                                       : is_wrong              ? "wrong"
                                                               : "right")));
        state->sent = true;
    }
}

static void run(void)
{
    /* Each crash cancels the lists and watches that are in flight. */
    for (uint64_t ms = 1; ms <= 8; ms++) {
        sim_run_for(ms);
        sim_stop_controller();
        sim_start_controller(NULL);
    }
    sim_settle();
    sim_create("{kind: PersistentVolume, metadata: {name: volume}, "
               "spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, "
               "hostPath: {path: /disk}, claimRef: {namespace: " HIDDEN_NS ", name: data}}}");
    sim_set_content_at("/disk", flaw == GIVES_EMPTY_VOLUME ? "" : "thesis");
    sim_run_for(SIM_SECOND);
    sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: app, name: data}, " SPEC
               "}");
    sim_await(sim_get(DC_KUBE_PVC, HIDDEN_NS, "data"));
    if (flaw == LOSES_DATA) {
        const json_t *claim = sim_get(DC_KUBE_PVC, "app", "data");

        sim_patch(claim, "{spec: {volumeName: volume}}");
        sim_patch_status(claim, "{phase: Bound}");
        sim_set_content_at("/disk", NULL);
    }
}

static void check(const struct sim_change *change)
{
    sim_require(!dc_json_text_is(change->after, "metadata.labels.mode", "wrong"),
                "a wrong decision");
}

static int explore(char *program)
{
    static const struct dc_reconciler reconciler = {.kind = DC_KUBE_PVC,
                                                    .selects = is_of_user,
                                                    .finalizer = FINALIZER,
                                                    .log_key = "claim",
                                                    .state_size = sizeof(struct state),
                                                    .reconcile = reconcile};
    static const struct dc_reconciler *const reconcilers[] = {&reconciler};
    static const struct dc_watch watches[] = {{.kind = DC_KUBE_PV}};
    static const struct dc_controller controller = {.name = "flawed",
                                                    .reconcilers = reconcilers,
                                                    .n_reconcilers = 1,
                                                    .watches = watches,
                                                    .n_watches = 1};
    static const struct dc_controller_entry controllers[] = {{&controller, NULL}, {0}};
    static const struct sim_scenario scenario = {
        .name = "flawed", .controllers = controllers, .run = run, .check = check};

    return sim_main(&scenario, 1, 1, &program);
}

/* If `failed_run` is NULL, all runs have to pass. */
static void expect(enum flaw which, const char *failed_run, const char *reason)
{
    static char said[256 * 1024];
    FILE *output = tmpfile();
    int status = -1;

    assert_non_null(output);
    (void)fflush(NULL);
    pid_t child = fork();
    if (child == 0) {
        flaw = which;
        if (dup2(fileno(output), STDOUT_FILENO) < 0 || dup2(fileno(output), STDERR_FILENO) < 0)
            _exit(3);
        status = explore((char[]){"sim"});
        (void)fflush(NULL);
        _exit(status);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(fseek(output, 0, SEEK_SET), 0);
    said[fread(said, 1, sizeof said - 1, output)] = '\0';
    (void)fclose(output);
    if (!WIFEXITED(status) || WEXITSTATUS(status) != (failed_run != NULL) ||
        !strstr(said, reason) || (failed_run && !strstr(said, failed_run)) ||
        strstr(said, "Alone this run passes")) {
        (void)fputs(said, stderr);
        fail_msg("expected %s with \"%s\"", failed_run ? failed_run : "success", reason);
    }
}

TEST(a_sound_controller_passes)
{
    expect(NO_FLAW, NULL, "ok     flawed");
}

TEST(flaws_that_take_a_fault_are_found)
{
    expect(TRUSTS_MEMORY, "SIM_REPLAY=flawed:crash-2 ", "this is left");
    expect(NEVER_RETRIES, "SIM_REPLAY=flawed:request-2 ", "has not come in time");
    expect(TRUSTS_CACHE, "SIM_REPLAY=flawed:stale-persistentvolumes ", "a wrong decision");
}

TEST(a_read_error_that_counts_as_absent_is_found)
{
    assert_int_equal(setenv("SIM_ONLY_READS", "1", 1), 0);
    expect(IGNORES_GET_ERROR, "SIM_REPLAY=flawed:reads-persistentvolumes ", "a wrong decision");
    expect(IGNORES_LIST_ERROR, "SIM_REPLAY=flawed:reads-persistentvolumes ",
           "a wrong decision");
    assert_int_equal(unsetenv("SIM_ONLY_READS"), 0);
    expect(IGNORES_GET_ERROR, "SIM_REPLAY=flawed:", "a wrong decision");
}

TEST(the_general_invariants_are_checked)
{
    expect(DELETES_BLINDLY, "SIM_REPLAY=flawed:calm ", "names no UID");
    expect(OVERSTEPS, "SIM_REPLAY=flawed:calm ", "roles do not allow: create nodes");
    expect(WRITES_NONSENSE, "SIM_REPLAY=flawed:calm ", "metadata.labels: invalid value");
    expect(GIVES_EMPTY_VOLUME, "SIM_REPLAY=flawed:calm ", "wrong content");
    expect(LOSES_DATA, "SIM_REPLAY=flawed:calm ", "data lost");
    expect(SPINS, "SIM_REPLAY=flawed:calm ", "a hot loop");
    expect(POLLS, "SIM_REPLAY=flawed:calm ", "repeats: list persistentvolumes");
}

TEST(exploration_goes_on_where_it_stopped)
{
    char folder[FIXTURE_DIR];

    fixture_dir(folder);
    assert_int_equal(setenv("SIM_PROGRESS", folder, 1), 0);
    for (int i = 0; i < 2; i++) /* The failed run is tried again. */
        expect(NEVER_RETRIES, "SIM_REPLAY=flawed:request-2 ", "has not come in time");
    expect(NO_FLAW, NULL, "ok     flawed");
    /* No remaining run has a crash that would show the flaw. */
    expect(TRUSTS_MEMORY, NULL, "ok     flawed");
    assert_int_equal(unsetenv("SIM_PROGRESS"), 0);
    fixture_remove(folder);
}

int main(void)
{
    (void)unsetenv("SIM_REPLAY");
    (void)unsetenv("SIM_RUNS");
    (void)unsetenv("SIM_ONLY_READS");
    (void)unsetenv("SIM_PROGRESS");
    return t_run_tests(NULL, NULL);
}
