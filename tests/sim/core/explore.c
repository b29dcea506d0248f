// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/explore.c - performs the runs of a scenario, and notifies neighbours and checks of
 * changes. The order of the runs is:
 *
 *     calm -> crash-N, answer-N, request-N for each write N -> stale-KIND for each kind
 *          -> seed-N -> reads-KIND for each kind that is read without a cache
 *
 * Each scenario runs in a child process, so that no failure can stop the others. Tracing is off
 * at first, and a failed run is repeated with tracing.
 */
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/logging.h"
#include "sim/core/core.h"
#include "sim/core/generated.h"

#define SEEDS              4
#define FAULT_RUNS_MIN     2 /* For each scenario, unless SIM_RUNS asks for fewer. */
#define SEEDED_FAULTS      4 /* The limit for one run, so that it terminates. */
#define SEEDED_READ_FAULTS 4
#define RUNS_PER_READ_RUN  4 /* A sample has one run with failing reads for this many others. */
#define STALE_MS           (3 * SIM_SECOND)
#define NEIGHBOURS_MAX     32
#define RUN_MAX_S          300 /* In real time. Only a run that hangs reaches it. */
#define TRACE_LINES        120
#define NAME_SIZE          32

enum mode { CALM, CRASH, ANSWER, REQUEST, STALE, SEED, READS, MODES };
static const char *const mode_names[] = {"calm",  "crash", "answer", "request",
                                         "stale", "seed",  "reads"};

struct plan {
    enum mode mode;
    unsigned number; /* Identifies the write, the kind or the seed. */
};

struct actor {
    const struct sim_neighbour *neighbour;
    bool paused, due;
};

struct sim_run sim_run;

static struct state {
    struct plan plan;
    struct actor actors[NEIGHBOURS_MAX];
    size_t n_actors;
    uint64_t lags[SIM_KINDS];
    unsigned writes, faults;
    /* GETs and LISTs, minus one for each watch, which begins with a LIST. */
    int uncached_reads[SIM_KINDS];
    /* The set of reads that have failed in the present state of the cluster. */
    json_t *failed_reads;
    /* The read that failed last, or NULL once it has been sent again. */
    const char *awaited_retry;
    bool faults_allowed;
    bool checking; /* Whether the scenario's check() and serve() are called. */
} state;

/* What a child process reports to its parent. */
static struct progress {
    struct plan plan;
    unsigned runs, possible_runs;
    bool finished;
    bool quiet; /* the parent prints the failure */
    char failure[512];
} * progress;

static FILE *trace;
static unsigned long sample; /* the seed that picks the runs of a scenario with max_runs */

/* --- The trace --- */

void sim_note(const char *format, ...)
{
    if (!trace)
        return;
    SIM_FORMAT(text, format);
    uint64_t now = sim_now();
    (void)fprintf(trace, "%3" PRIu64 ":%02" PRIu64 ":%02" PRIu64 ".%03" PRIu64 " %s\n",
                  now / SIM_HOUR, now / SIM_MINUTE % 60, now / SIM_SECOND % 60, now % 1000,
                  text);
    (void)fflush(trace);
}

void sim_trace(const struct sim_request *r)
{
    if (trace)
        sim_note("%s: %s %s",
                 r->user && strcmp(r->user, SIM_CONTROLLER) == 0 ? "CONTROLLER" : sim_run.actor,
                 sim_describe(r), r->body ? sim_dump(r->body) : "");
}

void sim_trace_reply(const struct sim_reply *reply)
{
    if (reply->status >= 300)
        sim_note("    refused: %d %s", reply->status,
                 dc_json_text_or_empty(reply->body, "message"));
}

static void trace_log(void *arg, enum dc_log_level level, const char *text, size_t len)
{
    const char *rest = strchr(text, ' '); /* Skip the timestamp. */

    (void)arg, (void)level;
    sim_note("    log:%.*s", (int)(text + len - rest - 1), rest);
}

void sim_fail(const char *format, ...)
{
    SIM_FORMAT(text, format);

    if (progress && progress->quiet)
        (void)snprintf(progress->failure, sizeof progress->failure, "%s", text);
    else
        (void)fprintf(stderr, "FAILED: %s\n", text);
    sim_note("FAILED: %s", text);
    _exit(1);
}

/* --- Faults and lags --- */

bool sim_is_calm(void)
{
    return state.plan.mode == CALM;
}

void sim_allow_faults(bool allowed)
{
    state.faults_allowed = allowed;
}

static bool draw_trouble(uint32_t one_in)
{
    if (state.plan.mode != SEED || !state.faults_allowed || state.faults == SEEDED_FAULTS ||
        sim_random(one_in) != 0)
        return false;
    state.faults++;
    return true;
}

enum sim_fault sim_draw_fault(const char *what)
{
    static const enum sim_fault faults[MODES] = {
        [CRASH] = SIM_CRASH, [ANSWER] = SIM_ANSWER_LOST, [REQUEST] = SIM_REQUEST_LOST};
    static const char *const told[] = {[SIM_CRASH] = "the controller crashes after",
                                       [SIM_ANSWER_LOST] = "the answer is lost to",
                                       [SIM_REQUEST_LOST] = "lost on its way is"};
    enum sim_fault fault = SIM_NO_FAULT;

    if (state.faults_allowed && ++state.writes == state.plan.number)
        fault = faults[state.plan.mode];
    if (draw_trouble(10))
        fault = faults[CRASH + sim_random(3)];
    if (fault != SIM_NO_FAULT)
        sim_note("FAULT: %s %s", told[fault], what);
    if (fault == SIM_CRASH)
        sim_crash_soon(state.plan.mode == SEED ? sim_random(20 * SIM_SECOND) : 2 * SIM_SECOND);
    return fault;
}

/*
 * Fails each read once in each state of the cluster, so that one run tests every step of an
 * operation. Changes before the retry do not count, because they may only report the failure.
 */
static bool fail_first_attempt(const char *read)
{
    if (!json_object_get(state.failed_reads, read)) {
        state.awaited_retry = read;
        return dc_json_put(state.failed_reads, read, json_true());
    }
    if (state.awaited_retry && strcmp(state.awaited_retry, read) == 0)
        state.awaited_retry = NULL;
    return false;
}

/* Every controller checks its CRDs and permissions when it starts. */
static bool is_startup_check(const struct sim_request *r)
{
    return r->kind == DC_KUBE_CRD || r->limit == 1;
}

bool sim_draw_read_fault(const struct sim_request *r, bool is_watch)
{
    bool fails = false;

    if (!state.faults_allowed)
        return false;
    if (!is_startup_check(r))
        state.uncached_reads[r->kind] += is_watch ? -1 : 1;
    if (state.plan.mode == SEED)
        fails = sim_run.read_faults < SEEDED_READ_FAULTS && sim_random(40) == 0;
    else if (state.plan.mode == READS && r->kind == (int)state.plan.number)
        fails = !is_watch && !is_startup_check(r) && fail_first_attempt(sim_describe(r));
    if (fails)
        sim_note("FAULT: %s%s fails", sim_describe(r), is_watch ? " (watch)" : "");
    sim_run.read_faults += fails;
    return fails;
}

bool sim_breaks_watch(void)
{
    return draw_trouble(100);
}

/* Returns a delay that is usually short, and occasionally a hundred times as long. */
static uint64_t draw_delay(uint32_t calm_ms)
{
    if (state.plan.mode != SEED)
        return calm_ms;
    return 1 + sim_random(calm_ms * (sim_random(16) == 0 ? 400 : 20));
}

uint64_t sim_latency(void)
{
    return draw_delay(1);
}

uint64_t sim_lag(int kind)
{
    return state.lags[kind];
}

static void choose_lags(void)
{
    static const uint64_t lags[] = {0, 0, 5, 50, 500, STALE_MS};

    for (unsigned kind = 0; kind < SIM_KINDS; kind++)
        state.lags[kind] = state.plan.mode == SEED ? lags[sim_random(6)] : 2;
    if (state.plan.mode == STALE)
        state.lags[state.plan.number] = STALE_MS;
}

/* --- Neighbours --- */

static void call_as(const struct sim_neighbour *neighbour, void (*function)(void))
{
    const char *before = sim_run.actor;

    sim_run.actor = neighbour->name;
    if (function)
        function();
    sim_run.actor = before;
}

static void run_neighbour(void *arg)
{
    struct actor *actor = arg;

    actor->due = false;
    if (!actor->paused)
        call_as(actor->neighbour, actor->neighbour->act);
}

static void wake_actor(struct actor *actor)
{
    if (actor->due || !actor->neighbour->act)
        return;
    actor->due = true;
    sim_after(draw_delay(10), run_neighbour, actor);
}

static struct actor *find_actor(const struct sim_neighbour *neighbour)
{
    for (size_t i = 0; i < state.n_actors; i++)
        if (state.actors[i].neighbour == neighbour)
            return &state.actors[i];
    sim_fail("%s is no neighbour in this scenario", neighbour->name);
}

void sim_pause(const struct sim_neighbour *neighbour, bool paused)
{
    find_actor(neighbour)->paused = paused;
    wake_actor(find_actor(neighbour));
}

void sim_wake(const struct sim_neighbour *neighbour, uint64_t ms)
{
    sim_after(ms, run_neighbour, find_actor(neighbour));
}

void sim_tell_change(const struct sim_change *change)
{
    if (change->kind == DC_KUBE_LEASE)
        return;
    sim_run.active_at = sim_now();
    if (change->kind != DC_KUBE_EVENT && !state.awaited_retry)
        (void)json_object_clear(state.failed_reads);
    if (!change->after)
        sim_note("    gone: %s %s", sim_kind_info(change->kind)->name,
                 sim_name(change->before));
    for (size_t i = 0; i < state.n_actors; i++) {
        if (state.actors[i].neighbour->changed)
            state.actors[i].neighbour->changed(change);
        if (change->kind != DC_KUBE_EVENT)
            wake_actor(&state.actors[i]);
    }
    if (state.checking)
        sim_follow_user_data(change);
    if (state.checking && sim_run.scenario->check)
        sim_run.scenario->check(change);
}

bool sim_ask_neighbours(const struct sim_request *request, struct sim_reply *ret)
{
    if (state.checking && sim_run.scenario->serve && sim_run.scenario->serve(request, ret))
        return true;
    for (size_t i = 0; i < state.n_actors; i++)
        if (state.actors[i].neighbour->serve && state.actors[i].neighbour->serve(request, ret))
            return true;
    return false;
}

static void add_neighbours(const struct sim_neighbour *const *neighbours)
{
    for (; neighbours && *neighbours; neighbours++) {
        sim_require(state.n_actors < NEIGHBOURS_MAX, "too many neighbours");
        call_as(*neighbours, (*neighbours)->begin);
        state.actors[state.n_actors] = (struct actor){.neighbour = *neighbours};
        wake_actor(&state.actors[state.n_actors++]);
    }
}

/* --- Waiting --- */

void sim_run_for(uint64_t ms)
{
    for (uint64_t end = sim_now() + ms; sim_advance(end);)
        continue;
}

void sim_settle(void)
{
    uint64_t end = sim_now() + SIM_HOUR;

    sim_run.active_at = sim_now();
    while (sim_advance(sim_run.active_at + SIM_MINUTE))
        sim_require(sim_now() < end, "it has not settled within an hour");
}

uint64_t sim_deadline(uint64_t ms)
{
    return sim_now() + ms + (sim_is_calm() ? 0 : 15 * SIM_MINUTE);
}

void sim_step(uint64_t deadline, const char *awaited, const char *file, int line)
{
    sim_require(sim_advance(deadline), "%s:%d: this has not come in time: %s", file, line,
                awaited);
}

/* --- One run --- */

static void begin_run(const struct sim_scenario *scenario, struct plan plan)
{
    sim_run = (struct sim_run){.scenario = scenario, .actor = "test"};
    state = (struct state){
        .plan = plan, .faults_allowed = true, .failed_reads = sim_keep(json_object())};
    sim_time_begin(plan.mode == SEED ? (uint64_t)plan.number << 32 : 1);
    sim_store_restore();
    sim_server_begin();
    sim_wire_begin();
    sim_invariants_begin();
    sim_contents_begin();
    sim_user_data_begin();
    choose_lags();
    add_neighbours(
        (const struct sim_neighbour *const[]){&sim_collector, &sim_protection, NULL});
    add_neighbours(scenario->neighbours);
}

/*
 * Resumes whatever the scenario has paused, and disables its invariants for the final deletion.
 */
static void take_down(void)
{
    state.checking = false;
    for (int kind = 0; kind < SIM_KINDS; kind++)
        sim_hold_watches(kind, false);
    for (size_t i = 0; i < state.n_actors; i++)
        sim_pause(state.actors[i].neighbour, false);
    if (!sim_runtime())
        sim_start_controller(NULL);
    sim_check_leftovers();
}

static void run_once(const struct sim_scenario *scenario, struct plan plan)
{
    progress->plan = plan;
    progress->runs++;
    alarm(RUN_MAX_S);
    begin_run(scenario, plan);
    sim_start_controller(NULL);
    state.checking = true;
    scenario->run();
    state.faults_allowed = false;
    if (!(scenario->allows & SIM_POLLING) && (plan.mode == CALM || plan.mode == SEED))
        sim_check_idle();
    else
        sim_run_for(30 * SIM_SECOND);
    sim_check_user_data();
    if (!(scenario->allows & SIM_LEFTOVERS))
        take_down();
    sim_stop_controller();
    for (size_t i = 0; i < state.n_actors; i++)
        call_as(state.actors[i].neighbour, state.actors[i].neighbour->end);
    sim_wire_end();
    sim_forget_run();
}

/* --- All runs --- */

/* The choice depends only on the seed and the scenario. The next seed picks the next run. */
static size_t pick_between(const struct sim_scenario *scenario, size_t from, size_t to)
{
    size_t hash = from;

    for (const char *c = scenario->name; *c; c++)
        hash = hash * 31 + (unsigned char)*c;
    return from + (hash + sample) % (to - from);
}

static bool is_for_one_kind(enum mode mode)
{
    return mode == STALE || mode == READS;
}

static const char *name_plan(struct plan plan, char ret[2 * NAME_SIZE])
{
    if (is_for_one_kind(plan.mode))
        (void)snprintf(ret, 2 * NAME_SIZE, "%s-%s", mode_names[plan.mode],
                       sim_kind_info((int)plan.number)->plural);
    else
        (void)snprintf(ret, 2 * NAME_SIZE, "%s-%u", mode_names[plan.mode], plan.number);
    return plan.mode == CALM ? "calm" : ret;
}

/*
 * With SIM_PROGRESS, opens the list of runs that have passed, so that a long search can resume.
 */
static FILE *open_passed(const struct sim_scenario *scenario, size_t *ret_count)
{
    const char *folder = getenv("SIM_PROGRESS");

    *ret_count = 0;
    if (!folder || !folder[0])
        return NULL;
    const char *path =
        sim_text("%s/%s.%s", folder, program_invocation_short_name, scenario->name);
    FILE *file = fopen(path, "a+e");
    sim_require(file, "SIM_PROGRESS: cannot open %s", path);
    for (int c = fgetc(file); c != EOF; c = fgetc(file))
        *ret_count += c == '\n';
    return file;
}

/* The runs that follow the calm one. */
struct selection {
    unsigned seeds;
    bool is_sample;
    size_t limit; /* from SIM_RUNS */
    struct plan *plans;
    size_t n;
};

static size_t count_sampled_runs(const struct sim_scenario *scenario)
{
    return DC_MAX(scenario->max_runs, 1u + FAULT_RUNS_MIN) - 1;
}

static void select_write_faults_and_lags(const struct sim_scenario *scenario,
                                         struct selection *s)
{
    const size_t writes = state.writes;
    dc_autofree struct plan *plans = calloc(3 * writes + SIM_KINDS + s->seeds, sizeof *plans);
    size_t n = 0;

    sim_require(plans, "out of memory");
    for (enum mode mode = CRASH; mode <= REQUEST; mode++)
        for (unsigned write = 1; write <= writes; write++)
            plans[n++] = (struct plan){mode, write};
    for (unsigned kind = 0; kind < SIM_KINDS; kind++)
        if (sim_run.watched[kind])
            plans[n++] = (struct plan){STALE, kind};
    for (unsigned seed = 1; seed <= s->seeds; seed++)
        plans[n++] = (struct plan){SEED, seed};
    progress->possible_runs += (unsigned)n;
    const size_t runs = s->is_sample ? DC_MIN(n, count_sampled_runs(scenario)) : n;
    /* SIM_RUNS takes a part of the same sample. */
    const size_t taken = DC_MIN(runs, s->limit);
    for (size_t k = 1; k <= taken; k++) {
        const size_t i = k * runs / taken - 1;
        /* Start with a crash, because a stale cache or a seeded run may have no effect. */
        const size_t end = (i + 1) * n / runs;

        s->plans[s->n++] = plans[pick_between(
            scenario, i * n / runs, i == 0 && writes > 0 ? DC_MIN(end, writes) : end)];
    }
}

static void select_read_faults(const struct sim_scenario *scenario, struct selection *s)
{
    unsigned kinds[SIM_KINDS];
    size_t n = 0;

    for (unsigned kind = 0; kind < SIM_KINDS; kind++)
        if (state.uncached_reads[kind] > 0)
            kinds[n++] = kind;
    progress->possible_runs += (unsigned)n;
    const size_t runs =
        s->is_sample ? DC_MIN(n, 1 + count_sampled_runs(scenario) / RUNS_PER_READ_RUN) : n;
    for (size_t i = 0; i < runs && s->n < s->limit; i++)
        s->plans[s->n++] = (struct plan){
            READS, kinds[pick_between(scenario, i * n / runs, (i + 1) * n / runs)]};
}

static void explore(const struct sim_scenario *scenario)
{
    const char *seeds = getenv("SIM_SEEDS"), *limit = getenv("SIM_RUNS");
    struct selection s = {.seeds = seeds ? (unsigned)strtoul(seeds, NULL, 10) : SEEDS,
                          .is_sample = scenario->max_runs && !seeds,
                          .limit = limit ? strtoul(limit, NULL, 10) : SIZE_MAX};
    char name[2 * NAME_SIZE];
    size_t earlier;

    if (limit && scenario->max_runs)
        s.limit = DC_MIN(s.limit, scenario->max_runs - 1);
    if (scenario->calm_only)
        s.limit = 0;
    run_once(scenario, (struct plan){CALM, 0});
    dc_autofree struct plan *plans =
        calloc(3 * state.writes + 2 * SIM_KINDS + s.seeds, sizeof *plans);
    sim_require(plans, "out of memory");
    s.plans = plans;
    progress->possible_runs = 1;
    if (!getenv("SIM_ONLY_READS"))
        select_write_faults_and_lags(scenario, &s);
    else
        s.is_sample = false;
    select_read_faults(scenario, &s);

    FILE *passed = open_passed(scenario, &earlier);
    progress->runs += (unsigned)earlier;
    for (size_t i = earlier; i < s.n; i++) {
        run_once(scenario, plans[i]);
        if (passed)
            (void)dprintf(fileno(passed), "%s\n", name_plan(plans[i], name));
    }
    if (passed)
        (void)fclose(passed);
}

static struct plan read_plan(const char *name)
{
    const char *dash = strchr(name, '-');
    unsigned number = dash ? (unsigned)strtoul(dash + 1, NULL, 10) : 0;
    char known[2 * NAME_SIZE];

    for (enum mode mode = CALM; mode < MODES; mode++)
        for (unsigned kind = 0; kind < SIM_KINDS; kind++) {
            const struct plan plan = {mode, is_for_one_kind(mode) ? kind : number};

            if (strcmp(name_plan(plan, known), name) == 0)
                return plan;
        }
    sim_fail("%s is no run: expected calm, crash-N, answer-N, request-N, stale-PLURAL, "
             "reads-PLURAL or seed-N",
             name);
}

/* Performs one run, or all if `plan` is NULL. *ret_seconds is the CPU time. */
static bool run_in_child(const struct sim_scenario *scenario, const struct plan *plan, FILE *to,
                         double *ret_seconds)
{
    struct rusage usage = {0};
    int status = -1;

    (void)fflush(NULL);
    *progress = (struct progress){0};
    pid_t child = fork();
    if (child == 0) {
        trace = to;
        progress->quiet = plan && !to;
        if (plan)
            run_once(scenario, *plan);
        else
            explore(scenario);
        progress->finished = true;
        exit(0); /* Lets a sanitizer check for leaks. */
    }
    sim_require(child > 0 && wait4(child, &status, 0, &usage) == child, "no child process");
    progress->quiet = false;
    *ret_seconds = (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
                   (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
    return status == 0;
}

const char *sim_try_run(const struct sim_scenario *scenario, unsigned seed, FILE *trace_to,
                        double *seconds)
{
    double spent;
    const bool passed =
        run_in_child(scenario, &(struct plan){seed ? SEED : CALM, seed}, trace_to, &spent);

    *seconds += spent;
    if (passed)
        return NULL;
    return progress->failure[0] ? progress->failure : "see the output above";
}

static void print_trace(const struct sim_scenario *scenario, struct plan plan)
{
    FILE *file = tmpfile();
    dc_autofree char *line = NULL;
    size_t size = 0, lines = 0;
    double seconds;

    sim_require(file, "no file for the trace");
    if (run_in_child(scenario, &plan, file, &seconds))
        printf(
            "Alone this run passes: an earlier one has left something in a static variable.\n");
    for (rewind(file); getline(&line, &size, file) > 0;)
        lines++;
    for (rewind(file); getline(&line, &size, file) > 0; lines--)
        if (lines <= TRACE_LINES)
            printf("%.*s\n", (int)DC_MIN(strcspn(line, "\n"), 400), line);
    (void)fclose(file);
}

static bool test_scenario(const struct sim_scenario *scenario, const char *program)
{
    char name[2 * NAME_SIZE];
    double seconds;

    if (run_in_child(scenario, NULL, NULL, &seconds)) {
        printf("ok     %s: explored %u of %u runs, %.2f s\n", scenario->name, progress->runs,
               progress->possible_runs, seconds);
        return true;
    }
    if (progress->finished) {
        printf("FAILED %s: at its exit\n", scenario->name);
        return false;
    }
    struct plan plan = progress->plan;
    print_trace(scenario, plan);
    printf("FAILED %s; all of its trace: SIM_REPLAY=%s:%s %s\n", scenario->name, scenario->name,
           name_plan(plan, name), program);
    return false;
}

static bool is_named(const char *name, int argc, char **argv)
{
    for (int i = 1; i < argc; i++)
        if (fnmatch(argv[i], name, 0) == 0)
            return true;
    return argc == 1;
}

static void read_sample(void)
{
    const char *asked = getenv("SIM_SAMPLE");
    FILE *file = fopen(DECANT_SOURCE_DIR "/tests/seed", "re");
    char kept[32] = "";

    sim_require(file && fgets(kept, sizeof kept, file), "cannot read tests/seed");
    (void)fclose(file);
    sample = strtoul(asked ? asked : kept, NULL, 10);
    printf("the seed of the sample is %lu\n", sample);
}

unsigned long sim_prepare(void)
{
    static const struct dc_log_writer log = {.line = trace_log};

    progress =
        mmap(NULL, sizeof *progress, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    sim_require(progress != MAP_FAILED, "out of memory");
    /* Otherwise cmocka prints nothing for an assertion outside a test. */
    (void)setenv("CMOCKA_TEST_ABORT", "1", 1);
    dc_log_to(&log);
    read_sample();
    sim_run.actor = "test";
    sim_install();
    sim_store_save();
    sim_keep_for_good();
    return sample;
}

struct tally {
    int ran, failed;
};

static void run_if_selected(const struct sim_scenario *s, int argc, char **argv,
                            struct tally *tally)
{
    const char *replay = getenv("SIM_REPLAY");
    const size_t len = strlen(s->name);

    if (replay && strncmp(replay, s->name, len) == 0 && replay[len] == ':') {
        trace = stdout; /* Run in this process, for a debugger. */
        run_once(s, read_plan(replay + len + 1));
        tally->ran = argc;
    } else if (!replay && is_named(s->name, argc, argv)) {
        tally->ran++;
        tally->failed += !test_scenario(s, argv[0]);
    }
}

static int get_exit_code(struct tally tally, int argc, char **argv)
{
    if (tally.ran == 0 || tally.ran < argc - 1) {
        (void)fprintf(stderr, "%s: there is no such scenario\n", argv[0]);
        return 2;
    }
    return tally.failed > 0;
}

int sim_main(const struct sim_scenario *scenarios, size_t n, int argc, char **argv)
{
    struct tally tally = {0};

    (void)sim_prepare();
    for (size_t i = 0; i < n; i++)
        run_if_selected(&scenarios[i], argc, argv, &tally);
    return get_exit_code(tally, argc, argv);
}

unsigned long sim_get_sample_seed(void)
{
    return sample;
}

int sim_main_generated(struct sim_scenario scenario,
                       bool (*generate)(size_t number, char name[SIM_NAME_SIZE]), size_t n,
                       int argc, char **argv)
{
    struct tally tally = {0};
    char name[SIM_NAME_SIZE];

    (void)sim_prepare();
    scenario.name = name;
    for (size_t i = 0; i < n; i++)
        if (generate(i, name))
            run_if_selected(&scenario, argc, argv, &tally);
    return get_exit_code(tally, argc, argv);
}
