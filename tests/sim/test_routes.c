// SPDX-License-Identifier: Apache-2.0
/* sim/test_routes.c - selects generated scenarios, runs each once, and reports the failures. */
#include <fnmatch.h>
#include <getopt.h>
#include <stdlib.h>

#include "base/num.h"
#include "sim/core/core.h"
#include "sim/routes.h"

#define SAMPLE_RUNS 360
/* With SIM_RUNS=N, the sample has N times as many runs as this. */
#define QUICK_RUNS 16

static const char usage[] =
    "usage: sim_routes [--all | --sample N] [--skip PATTERN] [--list | --trace] [PATTERN...]\n"
    "A combination is named SUPPLY/STORAGE/WRITER/SOURCE/MODE/POLICY/INCIDENT.\n"
    "Shell patterns select all combinations that match. Without any, a sample is run.\n"
    "SIM_SAMPLE=N replaces the seed in tests/seed, which picks the sample and the moments.\n";

/* Combinations in which data is most at risk. A sample takes these first. */
static const char *const hazards[] = {
    "@(tenant|front)/pvc-directory/worker/http/*/@(retry|edit-source)",
    "tenant/occupied-directory/*/@(http|upload)/*/Delete/delete-@(*pvc|temporary)",
    "provisioned/disk/@(agent|worker)/http/*/restore-etcd",
    "spare/*/agent/http/*/Delete/@(finish|restore-etcd)",
    "*/*-key/worker/@(pvc-in-use|export-pvc)/Block/Retain/finish",
    "provisioned/lazy-copies/driver-restore/pvc/Block/*/finish",
};

struct options {
    size_t runs;
    bool lists, traces;
    const char *skipped;
    char **patterns;
};

struct entry {
    struct combination combination;
    unsigned rank, lot;
};

static size_t choose_default_runs(const struct options *o)
{
    const char *quick = getenv("SIM_RUNS");

    if (o->patterns[0] || getenv("SIM_SEEDS"))
        return SIZE_MAX;
    return quick ? QUICK_RUNS * DC_MAX(strtoul(quick, NULL, 10), 1ul) : SAMPLE_RUNS;
}

static bool read_options(int argc, char **argv, struct options *ret)
{
    static const struct option known[] = {
        {"all", no_argument, NULL, 'a'},        {"sample", required_argument, NULL, 'n'},
        {"skip", required_argument, NULL, 's'}, {"list", no_argument, NULL, 'l'},
        {"trace", no_argument, NULL, 't'},      {0}};

    *ret = (struct options){.skipped = ""};
    for (int option; (option = getopt_long(argc, argv, "", known, NULL)) != -1;) {
        if (option == 'a' || option == 'n')
            ret->runs = option == 'a' ? SIZE_MAX : strtoul(optarg, NULL, 10);
        if (option == '?' || (option == 'n' && ret->runs == 0))
            return false;
        if (option == 's')
            ret->skipped = optarg;
        ret->lists |= option == 'l';
        ret->traces |= option == 't';
    }
    ret->patterns = argv + optind;
    if (ret->runs == 0)
        ret->runs = choose_default_runs(ret);
    return true;
}

static bool is_selected(const struct options *o, const char *name)
{
    bool matches = !o->patterns[0];

    for (char **pattern = o->patterns; *pattern; pattern++)
        matches |= fnmatch(*pattern, name, FNM_EXTMATCH) == 0;
    return matches && fnmatch(o->skipped, name, FNM_EXTMATCH) != 0;
}

static int compare_entries(const void *left, const void *right)
{
    const struct entry *a = left, *b = right;

    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    return (a->lot > b->lot) - (a->lot < b->lot);
}

static bool is_hazard(const char *name)
{
    for (size_t i = 0; i < DC_LEN(hazards); i++)
        if (fnmatch(hazards[i], name, FNM_EXTMATCH) == 0)
            return true;
    return false;
}

/* Every pair of a storage and an incident comes once before any pair comes twice. */
static void shuffle_entries(struct entry *entries, size_t n)
{
    for (struct entry *a = entries; a < entries + n; a++) {
        if (is_hazard(a->combination.name))
            continue;
        a->rank = 1;
        for (const struct entry *b = entries; b < entries + n; b++)
            a->rank += a->combination.storage == b->combination.storage &&
                       a->combination.incident == b->combination.incident && b->lot < a->lot;
    }
    qsort(entries, n, sizeof *entries, compare_entries);
}

/* One run in four also has lags, lost requests and crashes of the controller. */
static bool test_combination(const struct combination *c, unsigned long seed, bool traces,
                             const char *program, double *seconds)
{
    const unsigned faults = draw_number(c, seed, "has faults", 4) == 0
                                ? 1 + draw_number(c, seed, "faults", 1000000)
                                : 0;
    const char *failure =
        sim_try_run(generate_scenario(c, seed), faults, traces ? stdout : NULL, seconds);

    if (failure)
        printf("FAILED %s%s: %s\n       repeat: SIM_SAMPLE=%lu %s --trace %s\n", c->name,
               faults ? " (with faults)" : "", failure, seed, program, c->name);
    return !failure;
}

int main(int argc, char **argv)
{
    static struct entry entries[16384];
    struct combination c;
    struct options options;
    size_t n = 0, failed = 0;
    double seconds = 0;

    if (!read_options(argc, argv, &options)) {
        (void)fputs(usage, stderr);
        return 2;
    }
    const unsigned long seed = sim_prepare();
    for (size_t cursor = 0; get_next_combination(&cursor, &c);) {
        sim_require(n < DC_LEN(entries), "too many combinations");
        if (is_selected(&options, c.name))
            entries[n++] = (struct entry){c, 0, draw_number(&c, seed, "lot", UINT32_MAX)};
    }
    if (n == 0) {
        (void)fprintf(stderr, "No combination matches. To list them: %s --all --list\n",
                      argv[0]);
        return 2;
    }
    const size_t runs = DC_MIN(n, options.runs);
    if (runs < n)
        shuffle_entries(entries, n);
    for (size_t i = 0; i < runs; i++) {
        if (options.lists)
            puts(entries[i].combination.name);
        else
            failed += !test_combination(&entries[i].combination, seed, options.traces, argv[0],
                                        &seconds);
    }
    if (!options.lists)
        printf("%-6s routes: explored %zu of %zu runs, %.2f s; %zu failed\n",
               failed ? "FAILED" : "ok", runs, n, seconds, failed);
    return failed > 0;
}
