// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/test_plan_world.c - explores every order of events for one PVC, with stale caches,
 * faults, and a controller crash after every step.
 *
 * Each reachable state of the model is visited once. The invariants must hold in it, and it
 * must lead to a good end without further faults. A violation is printed with the steps that
 * lead to it. Arguments select models by words in their names.
 */
#include "lib/test.h"
#include "plan_uploads.h"

#include <stdio.h>
#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define MAX_STATES (1u << 21)

/* --- All states --- */

struct states {
    struct world *world;
    uint32_t *from; /* The index of the previous state, and the step taken from it. */
    uint8_t *step;
    bool *good;
    uint32_t *table; /* index + 1; 0: free */
    size_t n;
};

static uint32_t *slot_of(struct states *all, const struct world *w)
{
    size_t at = XXH3_64bits(w, sizeof *w) % (2 * MAX_STATES);

    for (;; at = (at + 1) % (2 * MAX_STATES))
        if (!all->table[at] || memcmp(&all->world[all->table[at] - 1], w, sizeof *w) == 0)
            return &all->table[at];
}

static void print_state(const struct world *w)
{
    const struct objects *a = &w->api;

    print_message("U %d%d%d%d P %d phase %d node %d generation %d %d%d%d V %d%d%d A %d%d%d%d "
                  "W %d%d%d%d%d agents %d%d %d%d view %d%d\n",
                  a->u.exists, a->u.deleting, a->u.finalizer, a->u.bound, a->p.exists,
                  a->p.phase, a->p.node, a->p.generation, a->p.deleting, a->p.populated,
                  a->p.failed, a->v.exists, a->v.owner, a->v.complete, a->a.exists, a->a.node,
                  a->a.deleting, a->a.attached, a->w.exists, a->w.epoch, a->w.generation,
                  a->w.deleting, a->w.state, w->agent[0].epoch, w->agent[0].state,
                  w->agent[1].epoch, w->agent[1].state, w->mind[0].fill.generation,
                  w->mind[0].fill.state);
}

/* Prints the steps that lead to state i. */
static void print_path(const struct states *all, size_t i)
{
    size_t steps[256], n = 0;

    for (; i > 0 && n < DC_LEN(steps); i = all->from[i])
        steps[n++] = i;
    while (n-- > 0) {
        print_message("%-24s ", world_steps[all->step[steps[n]]].name);
        print_state(&all->world[steps[n]]);
    }
}

/* Returns the invariant that this state violates, or NULL. */
static const char *broken(const struct world *w)
{
    const struct volume_state *v = &w->api.v;
    static const char *const wrongs[WRONGS] = {
        [UNRECORDED] = "I2: an agent was asked for what is not on P",
        [GENERATION] = "I2: a generation that does not rise",
        [UNDER_WRITER] = "I3: a volume was taken away under its writer",
        [OUTDATED] = "I11: given what an earlier version of the source asked for",
        [TOO_MANY] = "more hidden claims than faults account for",
        [FILLED_DISCARDED] = "I3: a filled volume was discarded",
    };
    bool one[2] = {false, false};

    if (w->wrong)
        return wrongs[w->wrong];
    for (size_t i = 0; i < 2; i++)
        one[i] = uploads_holds(&w->agent[i]) && w->agent[i].epoch == v->epoch;
    if (v->exists && one[0] && one[1])
        return "I2: two agents write";
    if (v->exists && v->owner == USER && !v->complete)
        return "I1: the user has a volume that is not filled";
    if (v->exists && v->owner == USER && (one[0] || one[1]))
        return "I1: the user's volume is written";
    if (v->exists && v->owner == USER && w->api.a.exists && !w->late)
        return "I4: still attached when given away";
    if (v->exists && v->owner == USER && w->api.w.exists && !w->late)
        return "I4: its pod is there when given away";
    if (w->api.u.bound && (!v->exists || v->owner != USER))
        return "bound to nothing";
    if (w->writes > (w->late ? 4 : 2)) /* A former leader's late write is undone. */
        return "I12: a third write of the claim";
    if (w->api.u.exists && w->api.u.uid != 1 && (w->api.u.finalizer || w->api.u.bound))
        return "another claim of the same name was touched";
    /*
     * Temporary objects require the finalizer on the PVC, so that it cannot disappear before
     * them.
     */
    if (w->api.p.exists && w->api.u.exists && w->api.u.uid == 1 && !w->api.u.bound &&
        !w->api.u.finalizer)
        return "I5: a hidden claim without our mark on the claim";
    return NULL;
}

static void visit(struct states *all, const struct world *w, size_t from, size_t step)
{
    uint32_t *slot = slot_of(all, w);

    if (*slot)
        return;
    assert_true(all->n < MAX_STATES);
    size_t i = all->n++;
    all->world[i] = *w;
    all->from[i] = (uint32_t)from;
    all->step[i] = (uint8_t)step;
    *slot = (uint32_t)i + 1;
    const char *why = broken(w);
    if (why) {
        print_path(all, i);
        fail_msg("%s", why);
    }
}

static void explore(struct states *all, const struct world *first)
{
    visit(all, first, 0, 0);
    for (size_t i = 0; i < all->n; i++)
        for (size_t k = 0; k < world_step_count; k++) {
            struct world next = all->world[i];

            if (world_steps[k].run(&next))
                visit(all, &next, i, k);
        }
}

/* --- From each of them to an end --- */

/* Whether a state in which nothing can happen is an acceptable end. */
static bool good_end(const struct world *w)
{
    const struct objects *a = &w->api;
    bool user = a->u.exists && a->u.uid == 1;

    if (a->a.exists || a->w.exists || a->t.claim || a->t.volume)
        return false;
    if (a->p.exists) /* The failure is permanent, and was reported. */
        return a->p.failed && user && !a->u.deleting && !a->u.bound;
    if (!user)
        return !a->v.exists;
    return a->u.bound && a->v.complete && !a->u.finalizer;
}

static bool go_on(struct world *w)
{
    struct world before = *w;

    for (size_t k = 0; k < world_fair; k++)
        if (world_steps[k].run(w) && memcmp(w, &before, sizeof before) != 0)
            return true;
    return false;
}

/* I13: every state leads to a good end without further faults. */
static void all_end_well(struct states *all)
{
    for (size_t i = 0; i < all->n; i++) {
        struct world w = all->world[i];
        unsigned hops = 0;

        while (!all->good[*slot_of(all, &w) - 1] && hops < 200 && go_on(&w))
            hops++;
        if (!all->good[*slot_of(all, &w) - 1] && !good_end(&w)) {
            print_path(all, i);
            print_message("and from there on without faults:\n");
            print_state(&w);
            fail_msg("I13: state %zu comes to no good end after %u steps", i, hops);
        }
        all->good[i] = true;
    }
}

static size_t look_at(const struct world *begin)
{
    struct states all = {
        .world = calloc(MAX_STATES, sizeof *all.world),
        .from = calloc(MAX_STATES, sizeof *all.from),
        .step = calloc(MAX_STATES, sizeof *all.step),
        .good = calloc(MAX_STATES, sizeof *all.good),
        .table = calloc((size_t)2 * MAX_STATES, sizeof *all.table),
    };
    struct world first = *begin;

    first.api.u.exists = first.api.u.uid = first.api.source = 1;
    first.mind[0].observed = first.api;
    explore(&all, &first);
    all_end_well(&all);
    free(all.world);
    free(all.from);
    free(all.step);
    free(all.good);
    free(all.table);
    return all.n;
}

/* --- The worlds --- */

/* One fault of each kind, in worlds small enough for seconds. */
static const struct {
    const char *name;
    struct world begin;
} worlds[] = {
    {"direct, a restart", {.left = {.failures = 1, .restarts = 1, .primes = 1}}},
    {"direct, a volume", {.left = {.restarts = 1, .volumes = 1}}},
    {"direct, failures", {.left = {.failures = 2, .volumes = 1}}},
    {"direct, deaf", {.left = {.failures = 1, .deaf = 1, .volumes = 1}}},
    {"direct, the source", {.left = {.finals = 1, .changes = 1, .edits = 1}}},
    {"direct, made again", {.left = {.recreations = 1, .failures = 1, .deaf = 1}}},
    {"direct, a node", {.left = {.nodes = 1, .failures = 1, .restarts = 1, .deaf = 1}}},
    {"direct, refused", {.left = {.refusals = 1, .restarts = 1, .primes = 1}}},
    {"direct, refused, deaf", {.left = {.refusals = 1, .failures = 1, .deaf = 1}}},
    {"direct, refused, a pod", {.left = {.refusals = 1, .pods = 1}}},
    {"attaching, refused", {.attaches = 1, .left = {.refusals = 1, .attachments = 1}}},
    {"direct, refused, two leaders", {.left = {.refusals = 1, .leaders = 1, .requests = 1}}},
    {"direct, an agent away", {.left = {.absences = 1, .restarts = 1}}},
    {"direct, away, then lost", {.left = {.absences = 1, .nodes = 1, .failures = 1}}},
    {"direct, a node with its volume", {.local = 1, .left = {.nodes = 1, .failures = 1}}},
    {"direct, two leaders", {.left = {.leaders = 1, .requests = 2, .restarts = 1}}},
    {"direct, two leaders, a node", {.left = {.leaders = 1, .requests = 2, .nodes = 1}}},
    {"direct, two leaders, made again",
     {.left = {.leaders = 1, .requests = 2, .recreations = 1}}},
    {"attaching, a failure", {.attaches = 1, .left = {.attachments = 1, .failures = 1}}},
    {"attaching, a restart", {.attaches = 1, .left = {.attachments = 1, .restarts = 1}}},
    {"attaching, a claim", {.attaches = 1, .left = {.attachments = 1, .primes = 1}}},
    {"attaching, a volume", {.attaches = 1, .left = {.attachments = 1, .volumes = 1}}},
    {"attaching, deaf", {.attaches = 1, .left = {.attachments = 1, .deaf = 1}}},
    {"attaching, a node", {.attaches = 1, .left = {.nodes = 1}}},
    {"attaching, a node with its volume", {.attaches = 1, .local = 1, .left = {.nodes = 1}}},
    {"attaching, two leaders", {.attaches = 1, .left = {.leaders = 1, .requests = 1}}},
    {"attaching, two leaders, deaf",
     {.attaches = 1, .left = {.leaders = 1, .requests = 1, .deaf = 1}}},
    {"upload, a pause", {.attaches = 1, .uploads = 1, .left = {.pauses = 1, .failures = 1}}},
    {"upload, a restart", {.attaches = 1, .uploads = 1, .left = {.pauses = 1, .restarts = 1}}},
    {"upload, deaf", {.attaches = 1, .uploads = 1, .left = {.pauses = 1, .deaf = 1}}},
    {"upload, an attachment", {.attaches = 1, .uploads = 1, .left = {.attachments = 1}}},
    {"upload, two leaders",
     {.attaches = 1, .uploads = 1, .left = {.leaders = 1, .requests = 1, .pauses = 1}}},
    {"upload, a node", {.uploads = 1, .left = {.nodes = 1, .deaf = 1}}},
    {"upload, a claim", {.uploads = 1, .left = {.primes = 1, .volumes = 1}}},
    {"upload, astray", {.uploads = 1, .strays = 1, .left = {.pauses = 1, .deaf = 1}}},
    {"upload, astray, two leaders",
     {.uploads = 1, .strays = 1, .left = {.leaders = 1, .requests = 1}}},
    {"upload by a pod, a pause", {.works = 1, .uploads = 1, .left = {.pauses = 1}}},
    {"upload by a pod, a pod", {.works = 1, .uploads = 1, .left = {.pauses = 1, .pods = 1}}},
    {"upload by a pod, deaf", {.works = 1, .uploads = 1, .left = {.deaf = 1}}},
    {"upload by a pod, a failure", {.works = 1, .uploads = 1, .left = {.failures = 1}}},
    {"upload by a pod, two leaders",
     {.works = 1, .uploads = 1, .left = {.leaders = 1, .requests = 1}}},
    {"worker, a restart", {.works = 1, .left = {.failures = 1, .restarts = 1}}},
    {"worker, a pod", {.works = 1, .left = {.pods = 1, .failures = 1}}},
    {"worker, a pod, deaf", {.works = 1, .left = {.pods = 1, .deaf = 1}}},
    {"worker, evicted", {.works = 1, .left = {.evictions = 2}}},
    {"worker, forced away", {.works = 1, .left = {.forced = 1, .restarts = 1}}},
    {"worker, a claim", {.works = 1, .left = {.pods = 1, .primes = 1}}},
    {"worker, a volume", {.works = 1, .left = {.evictions = 1, .volumes = 1}}},
    {"worker, the source", {.works = 1, .left = {.finals = 1, .changes = 1, .edits = 1}}},
    {"worker, made again", {.works = 1, .left = {.recreations = 1, .pods = 1}}},
    {"worker, two leaders", {.works = 1, .left = {.leaders = 1, .requests = 2}}},
    {"worker, two leaders, a pod",
     {.works = 1, .left = {.leaders = 1, .requests = 1, .pods = 1}}},
    {"copy, used", {.copies = 1, .left = {.uses = 1, .failures = 1}}},
    {"copy, used, a restart", {.copies = 1, .left = {.uses = 1, .restarts = 1, .deaf = 1}}},
    {"copy by a pod, used", {.copies = 1, .works = 1, .left = {.uses = 1}}},
    {"copy by a pod, a pod", {.copies = 1, .works = 1, .left = {.uses = 1, .pods = 1}}},
    {"copy by a pod, deaf", {.copies = 1, .works = 1, .left = {.uses = 1, .deaf = 1}}},
    {"copy by a pod, two leaders",
     {.copies = 1, .works = 1, .left = {.leaders = 1, .requests = 1}}},
};

static const char *only; /* The selection from the command line. */

TEST(every_order_of_events_keeps_the_invariants)
{
    size_t sum = 0;

    for (size_t i = 0; i < DC_LEN(worlds); i++) {
        if (only && !strstr(worlds[i].name, only))
            continue;
        print_message("%-34s", worlds[i].name);
        fflush(stdout);
        size_t n = look_at(&worlds[i].begin);
        print_message("%8zu states\n", n);
        sum += n;
    }
    print_message("%-34s%8zu states\n", "all", sum);
}

int main(int argc, char **argv)
{
    only = argc > 1 ? argv[1] : NULL;
    return t_run_tests(NULL, NULL);
}
