// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/process.c - the virtual clock, the random numbers, and the controller's process.
 *
 * The real event loop runs one iteration at a time. When it would sleep, the clock jumps to the
 * end of that sleep or to the simulation's next timer, whichever comes first.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>

#include "base/crypto/pem.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "kube/lease.h"
#include "kube/watch.h"
#include "runtime/process/controllers.h"
#include "runtime/process/settings.h"
#include "sim/core/core.h"

#define START_WALL_MS INT64_C(1767571200000)
/* The start of the monotonic clock. Some code treats 0 as "never". */
#define START_MS     SIM_HOUR
#define TURNS_PER_MS 200 /* Iterations take time, so that a busy wait terminates. */
#define BUSY_MAX_MS  1000
#define ARGS_MAX     64

struct timer {
    struct timer *next;
    uint64_t id, at;
    void (*fire)(void *arg);
    void *arg;
};

static struct {
    uint64_t now, last_id, chance;
    /* Each read of the monotonic clock takes a nanosecond, so that no two are equal. */
    uint64_t reads;
    int64_t wall_shift;
    struct timer *timers; /* earliest first */
} world;

static struct process {
    struct dc_settings settings;
    struct dc_kube_config config;
    struct dc_loop *loop;
    struct dc_kube *kube;
    struct dc_runtime *runtime;
    struct dc_controllers *controllers;
    uint64_t wakes_at;
    unsigned turns; /* Loop iterations since the clock last advanced. */
    bool asleep, frozen, posted, ended;
    bool crashes;
    uint64_t down_ms;
} process;

static const char *const *process_args;
static uint64_t restart_timer;

/* --- Time and random numbers --- */

void sim_time_begin(uint64_t seed)
{
    while (world.timers)
        sim_cancel(world.timers->id);
    world.now = world.reads = 0;
    world.wall_shift = 0;
    world.chance = seed;
}

uint64_t sim_now(void)
{
    return world.now;
}

int64_t sim_wall_ms(void)
{
    return START_WALL_MS + (int64_t)world.now + world.wall_shift;
}

void sim_shift_wall_clock(int64_t ms)
{
    world.wall_shift += ms;
}

const char *sim_timestamp(void)
{
    char text[DC_RFC3339_SIZE];

    dc_clock_rfc3339(sim_wall_ms(), false, text);
    return sim_text("%s", text);
}

/* SplitMix64: Steele, Lea and Flood, 2014. */
uint32_t sim_random(uint32_t below)
{
    uint64_t z = world.chance += UINT64_C(0x9e3779b97f4a7c15);

    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return below ? (uint32_t)((z ^ (z >> 31)) % below) : 0;
}

uint64_t sim_after(uint64_t ms, void (*fire)(void *arg), void *arg)
{
    struct timer *timer = malloc(sizeof *timer), **at = &world.timers;

    sim_require(timer, "out of memory");
    while (*at && (*at)->at <= world.now + ms)
        at = &(*at)->next;
    *timer = (struct timer){*at, ++world.last_id, world.now + ms, fire, arg};
    *at = timer;
    return timer->id;
}

void sim_cancel(uint64_t id)
{
    struct timer **at = &world.timers;

    while (*at && (*at)->id != id)
        at = &(*at)->next;
    struct timer *timer = *at;
    if (timer)
        *at = timer->next;
    free(timer);
}

/* --- The process --- */

struct dc_runtime *sim_runtime(void)
{
    return process.runtime;
}

const char *sim_metrics(void)
{
    dc_autobuf struct dc_buf page = DC_BUF(DC_MIB);

    sim_await(process.runtime);
    dc_controllers_measure(process.controllers);
    dc_runtime_metrics_write(process.runtime->metrics, &page);
    dc_metrics_write_named(process.runtime->metrics->all, &page);
    return sim_text("%s", page.data);
}

void sim_stop_controller(void)
{
    sim_cancel(restart_timer);
    if (!process.loop)
        return;
    sim_note("the controller is down");
    dc_controllers_stop(process.controllers);
    dc_runtime_free(process.runtime);
    dc_kube_free(process.kube);
    dc_loop_free(process.loop);
    process = (struct process){0};
}

static void read_settings(void)
{
    const char *argv[ARGS_MAX] = {"decant-controller", "--instance=simulated"};
    int argc = 2;

    if (!sim_run.scenario->certificates)
        argv[argc++] = "--tls-dir=/nonexistent";
    for (const char *const *arg = process_args; arg && *arg && argc < ARGS_MAX - 1; arg++)
        argv[argc++] = *arg;
    sim_require(dc_settings_read(&process.settings, "", sim_run.scenario->controllers, argc,
                                 (char **)argv) == DC_OPTS_RUN,
                "the controller does not take its arguments");
    process.settings.config.server = process.config.server = (char *)SIM_SERVER;
}

void sim_start_controller(const char *const *args)
{
    struct process *p = &process;
    struct dc_err err = {0};

    sim_stop_controller();
    if (!sim_run.scenario->controllers)
        return;
    process_args = args ? args : sim_run.scenario->args;
    read_settings();
    sim_note("the controller starts");
    if (dc_loop_new(&p->loop, &err) != 0 ||
        dc_kube_new(p->loop, &p->config, "decant-controller", &p->kube, &err) != 0 ||
        dc_runtime_new(&p->settings.config, p->loop, p->kube, &p->runtime, &err) != 0 ||
        dc_controllers_start(p->runtime, sim_run.scenario->controllers, &p->settings.disabled,
                             &p->controllers, &err) != 0)
        sim_fail("the controller does not start: %s", err.msg);
}

static void restart(void *arg)
{
    (void)arg;
    sim_start_controller(process_args);
}

void sim_crash_soon(uint64_t down_ms)
{
    process.crashes = process.loop != NULL;
    process.down_ms = down_ms;
}

static void crash(void)
{
    uint64_t down_ms = process.down_ms;

    sim_stop_controller();
    restart_timer = sim_after(down_ms, restart, NULL);
}

/* A controller that exits with an error is restarted, like a pod. */
static void end_process(void)
{
    struct dc_err err = {0};

    if (dc_runtime_get_exit_error(process.runtime, &err) == 0) {
        sim_stop_controller();
        return;
    }
    sim_violate(SIM_EXIT, "the controller ends: %s", err.msg);
    sim_crash_soon(10 * SIM_SECOND);
}

static void turn_loop(void)
{
    struct dc_err err = {0};

    if (++process.turns % TURNS_PER_MS == 0)
        world.now++;
    sim_require(process.turns < TURNS_PER_MS * BUSY_MAX_MS,
                "the controller's loop never sleeps");
    process.asleep = false;
    sim_require(dc_loop_step(process.loop, -1, &err) == 0, "the loop fails: %s", err.msg);
    process.frozen = false;
}

static void fire_timer(void)
{
    struct timer timer = *world.timers;

    sim_cancel(timer.id);
    process.asleep = false; /* It may get new work. */
    timer.fire(timer.arg);
}

bool sim_advance(uint64_t limit)
{
    uint64_t timer_at = world.timers ? world.timers->at : UINT64_MAX;
    uint64_t loop_at = !process.loop ? UINT64_MAX : process.asleep ? process.wakes_at : 0;

    if (process.crashes) {
        crash();
    } else if (process.ended) {
        end_process();
    } else if (world.timers && timer_at <= world.now) {
        fire_timer();
    } else if (loop_at <= world.now) {
        turn_loop();
    } else if (world.now < limit) {
        world.now = DC_MIN(DC_MIN(timer_at, loop_at), limit);
        process.turns = 0;
    } else {
        return false;
    }
    return true;
}

/* --- Replacements for system functions --- */

SIM_WRAP(int, epoll_wait, int fd, struct epoll_event *events, int max, int timeout_ms)
{
    if (process.posted) {
        process.posted = false;
        return __real_epoll_wait(fd, events, max, 0);
    }
    /*
     * Freeze the clock for the rest of this iteration. If a timer fired, the timers that it
     * sets would be missing from this timeout.
     */
    process.frozen = process.asleep = timeout_ms != 0;
    process.wakes_at = timeout_ms < 0 ? UINT64_MAX : world.now + (uint64_t)timeout_ms;
    return 0;
}

SIM_WRAP(void, dc_loop_post, struct dc_loop *loop, struct dc_loop_work *work)
{
    process.posted = true;
    process.asleep = false;
    __real_dc_loop_post(loop, work);
}

SIM_WRAP(void, dc_loop_stop, struct dc_loop *loop)
{
    (void)loop;
    process.ended = true;
}

SIM_WRAP(int, clock_gettime, clockid_t clock, struct timespec *ret)
{
    world.reads += !process.frozen;
    uint64_t ns = clock == CLOCK_REALTIME ? (uint64_t)sim_wall_ms() * DC_NS_PER_MS
                                          : (START_MS + world.now) * DC_NS_PER_MS + world.reads;

    *ret = (struct timespec){(time_t)(ns / DC_NS_PER_S), (long)(ns % DC_NS_PER_S)};
    return 0;
}

SIM_WRAP(uint32_t, arc4random, void)
{
    return sim_random(UINT32_MAX);
}

SIM_WRAP(uint32_t, arc4random_uniform, uint32_t below)
{
    return sim_random(below);
}

SIM_WRAP(ssize_t, getrandom, void *to, size_t len, unsigned flags)
{
    (void)flags;
    for (size_t i = 0; i < len; i++)
        ((uint8_t *)to)[i] = (uint8_t)sim_random(256);
    return (ssize_t)len;
}

SIM_WRAP(void, arc4random_buf, void *to, size_t len)
{
    (void)__wrap_getrandom(to, len, 0);
}

/* These two return memory to the system, which would take a fifth of a run's time. */
SIM_WRAP(void, dc_rpc_release_startup_memory, void)
{
}

SIM_WRAP(int, malloc_trim, size_t pad)
{
    (void)pad;
    return 0;
}

/* Skips the lock on the instance name, because simulations run in parallel. */
SIM_WRAP(int, bind, int fd, const struct sockaddr *address, socklen_t len)
{
    (void)fd, (void)address, (void)len;
    return 0;
}

/*
 * Makes Lease renewals and watch bookmarks rare: a simulated week would have 300,000 of each.
 * tests/unit/kube tests both.
 */
SIM_WRAP(struct dc_kube_lease *, dc_kube_lease_new, struct dc_kube *kube,
         const struct dc_kube_lease_spec *spec)
{
    struct dc_kube_lease_spec slow = *spec;

    slow.duration_ms = 24 * SIM_DAY;
    slow.retry_ms = 7 * SIM_DAY;
    return __real_dc_kube_lease_new(kube, sim_run.scenario->renews_leases ? spec : &slow);
}

SIM_WRAP(int, dc_kube_watch_start, struct dc_kube *kube, const struct dc_kube_watch_spec *spec,
         const struct dc_kube_watch_events *events, struct dc_kube_watch **ret,
         struct dc_err *err)
{
    struct dc_kube_watch_spec patient = *spec;

    patient.stall_ms = UINT32_MAX;
    return __real_dc_kube_watch_start(kube, &patient, events, ret, err);
}

/*
 * A cache of parsed certificates. The controller checks them every minute, and OpenSSL needs a
 * millisecond for each, which would be nine tenths of a run's time.
 */
static struct parsed_pem {
    char *text;
    X509 *cert;
    EVP_PKEY *key;
} parsed[32];

static struct parsed_pem *get_parsed(const char *pem)
{
    static size_t added;

    for (size_t i = 0; i < DC_LEN(parsed); i++)
        if (parsed[i].text && strcmp(parsed[i].text, pem) == 0)
            return &parsed[i];
    struct parsed_pem *oldest = &parsed[added++ % DC_LEN(parsed)];
    free(oldest->text);
    X509_free(oldest->cert);
    EVP_PKEY_free(oldest->key);
    *oldest = (struct parsed_pem){.text = strdup(pem)};
    return oldest;
}

SIM_WRAP(X509 *, dc_pem_read_cert, const char *pem)
{
    struct parsed_pem *p = get_parsed(pem ? pem : "");

    if (!p->cert)
        p->cert = __real_dc_pem_read_cert(pem);
    return p->cert && X509_up_ref(p->cert) ? p->cert : NULL;
}

SIM_WRAP(EVP_PKEY *, dc_pem_read_key, const char *pem)
{
    struct parsed_pem *p = get_parsed(pem ? pem : "");

    if (!p->key)
        p->key = __real_dc_pem_read_key(pem);
    return p->key && EVP_PKEY_up_ref(p->key) ? p->key : NULL;
}
