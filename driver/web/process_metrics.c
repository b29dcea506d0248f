// SPDX-License-Identifier: Apache-2.0
/* web/process_metrics.c - the standard Prometheus process_ metrics. */
#include "web/process_metrics.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "base/time/clock.h"
#include "decant/cleanup.h"

static const struct dc_metric cpu = {
    .name = "process_cpu_seconds_total",
    .help = "CPU time of the process, user and system, in seconds.",
    .kind = DC_METRIC_COUNTER,
    .decimals = 9,
};
static const struct dc_metric memory = {
    .name = "process_resident_memory_bytes",
    .help = "Resident memory of the process in bytes.",
    .kind = DC_METRIC_GAUGE,
};
static const struct dc_metric virtual_memory = {
    .name = "process_virtual_memory_bytes",
    .help = "Address space of the process in bytes.",
    .kind = DC_METRIC_GAUGE,
};
static const struct dc_metric fds = {
    .name = "process_open_fds",
    .help = "Open file descriptors.",
    .kind = DC_METRIC_GAUGE,
};
static const struct dc_metric max_fds = {
    .name = "process_max_fds",
    .help = "Maximum number of open file descriptors.",
    .kind = DC_METRIC_GAUGE,
};
static const struct dc_metric threads = {
    .name = "process_threads",
    .help = "Threads of the process.",
    .kind = DC_METRIC_GAUGE,
};
static const struct dc_metric start = {
    .name = "process_start_time_seconds",
    .help = "When the process was started, in seconds since 1970.",
    .kind = DC_METRIC_GAUGE,
    .decimals = 3,
};

/* --- /proc/self --- */

static bool read_file(const char *path, char *ret, size_t size)
{
    FILE *f = fopen(path, "re");

    if (!f)
        return false;
    size_t n = fread(ret, 1, size - 1, f);
    (void)fclose(f); /* Errors do not matter for a read-only file. */
    ret[n] = '\0';
    return n > 0;
}

/* Skips `n` space-separated fields and parses the next as a number. */
static bool parse_nth_field(const char *s, unsigned n, uint64_t *ret)
{
    for (; n > 0; n--) {
        s += strspn(s, " ");
        s += strcspn(s, " ");
    }
    s += strspn(s, " ");
    if (*s < '0' || *s > '9')
        return false;
    *ret = strtoull(s, NULL, 10);
    return true;
}

static void update_memory(const struct dc_process_metrics *p)
{
    uint64_t page = (uint64_t)sysconf(_SC_PAGESIZE), size, resident;
    char text[256];

    if (!read_file("/proc/self/statm", text, sizeof text) || !parse_nth_field(text, 0, &size) ||
        !parse_nth_field(text, 1, &resident))
        return;
    dc_series_set(dc_series_of(p->virtual_memory), size * page);
    dc_series_set(dc_series_of(p->memory), resident * page);
}

static void update_fds(const struct dc_process_metrics *p)
{
    struct rlimit limit;
    uint64_t n = 0;
    DIR *dir = opendir("/proc/self/fd");

    if (dir) {
        while (readdir(dir))
            n++;
        (void)closedir(dir);
        /* Exclude ".", ".." and the descriptor of `dir`. */
        dc_series_set(dc_series_of(p->fds), n > 3 ? n - 3 : 0);
    }
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        dc_series_set(dc_series_of(p->max_fds), limit.rlim_cur);
}

/*
 * Reads the thread count (field 20) and the start time in ticks since boot (field 22). Parsing
 * starts after the last ')', because the name in field 2 may contain any character.
 */
static bool read_stat(uint64_t *ret_threads, uint64_t *ret_start)
{
    char text[1024];

    if (!read_file("/proc/self/stat", text, sizeof text))
        return false;
    const char *rest = strrchr(text, ')');
    return rest && parse_nth_field(rest + 1, 20 - 3, ret_threads) &&
           parse_nth_field(rest + 1, 22 - 3, ret_start);
}

static void update_threads(const struct dc_process_metrics *p)
{
    uint64_t n, begun;

    if (read_stat(&n, &begun))
        dc_series_set(dc_series_of(p->threads), n);
}

/* Call only once. The result jitters, and a changing start time would look like a restart. */
static void update_start(const struct dc_process_metrics *p)
{
    uint64_t ticks_s = (uint64_t)sysconf(_SC_CLK_TCK), n, begun;
    struct timespec up;

    if (!read_stat(&n, &begun) || clock_gettime(CLOCK_BOOTTIME, &up) != 0)
        return;
    uint64_t up_ms = (uint64_t)up.tv_sec * 1000 + (uint64_t)up.tv_nsec / DC_NS_PER_MS;
    uint64_t age_ms = up_ms - begun * 1000 / ticks_s;
    dc_series_set(dc_series_of(p->start), (uint64_t)dc_clock_wall_ms() - age_ms);
}

static void update_cpu(struct dc_process_metrics *p)
{
    struct timespec used;

    if (clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used) != 0)
        return;
    uint64_t ns = (uint64_t)used.tv_sec * DC_NS_PER_S + (uint64_t)used.tv_nsec;
    dc_series_add(dc_series_of(p->cpu), ns - p->cpu_reported_ns);
    p->cpu_reported_ns = ns;
}

/* --- Public functions --- */

int dc_process_metrics_add(struct dc_metrics *m, struct dc_process_metrics *ret,
                           struct dc_err *err)
{
    struct dc_process_metrics p = {0};

    if (dc_metrics_add(m, &cpu, &p.cpu, err) != 0 ||
        dc_metrics_add(m, &memory, &p.memory, err) != 0 ||
        dc_metrics_add(m, &virtual_memory, &p.virtual_memory, err) != 0 ||
        dc_metrics_add(m, &fds, &p.fds, err) != 0 ||
        dc_metrics_add(m, &max_fds, &p.max_fds, err) != 0 ||
        dc_metrics_add(m, &threads, &p.threads, err) != 0 ||
        dc_metrics_add(m, &start, &p.start, err) != 0)
        return -1;
    update_start(&p);
    *ret = p;
    return 0;
}

static const struct dc_metric build = {
    .name = "decant_build_info",
    .help = "Always 1; the version is in the label.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"version"},
};

static void free_at(struct dc_metrics **m)
{
    dc_metrics_free(*m);
}

int dc_program_metrics_new(const struct dc_metric *what, size_t n,
                           struct dc_family **ret_family,
                           struct dc_process_metrics *ret_process, struct dc_metrics **ret,
                           struct dc_err *err)
{
    DC_AUTO(free_at) struct dc_metrics *m = NULL;
    struct dc_family *version;

    if (dc_metrics_new(&m, err) != 0 || dc_metrics_add_all(m, what, n, ret_family, err) != 0 ||
        dc_metrics_add(m, &build, &version, err) != 0 ||
        dc_process_metrics_add(m, ret_process, err) != 0)
        return -1;
    dc_series_set(dc_series_of(version, DECANT_VERSION), 1);
    *ret = dc_steal(m);
    return 0;
}

void dc_process_metrics_update(struct dc_process_metrics *p)
{
    update_cpu(p);
    update_memory(p);
    update_fds(p);
    update_threads(p);
}
