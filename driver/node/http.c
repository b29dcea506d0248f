// SPDX-License-Identifier: Apache-2.0
/*
 * node/http.c - the agent's HTTP endpoints for metrics, health checks and decant doctor.
 *
 * Health checks never block, so that they still respond when the agent hangs.
 */
#include "node/http.h"

#include <glob.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/json.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "web/http_server.h"
#include "web/metrics.h"

#define HANG_MS 1000u /* No event loop callback or job table operation should take this long. */

enum { OK = 200, UNAVAILABLE = 503 };

struct dc_node_http {
    const char *kubelet_dir;
    struct dc_table *table;
    struct dc_loop_threads *writers;
    struct dc_node_metrics *metrics;
    struct dc_web *web;
    enum dc_sandboxing sandboxing;
    _Atomic bool ready;
    /* Since when every check has found the job table locked, or 0 if it was last free. */
    _Atomic uint64_t locked_since_ns;
    struct dc_web_route routes[6];
};

static int answer_health(struct dc_buf *ret)
{
    if (ret->len > 0)
        return UNAVAILABLE;
    dc_buf_adds(ret, "ok\n");
    return OK;
}

/*
 * Returns true if every check for HANG_MS found the table locked. Brief contention is normal.
 */
static bool is_table_stuck(struct dc_node_http *h)
{
    uint64_t now = dc_clock_ns(), since = 0;

    if (pthread_mutex_trylock(&h->table->monitor.mutex) == 0) {
        dc_monitor_unlock(&h->table->monitor);
        h->locked_since_ns = 0;
        return false;
    }
    if (atomic_compare_exchange_strong(&h->locked_since_ns, &since, now))
        return false;
    return now > since && now - since >= HANG_MS * DC_NS_PER_MS;
}

static int answer_metrics(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    struct dc_node_http *h = arg;

    return dc_node_metrics_write(h->metrics, h->table, ret, err) == 0 ? OK : -1;
}

static int answer_healthz(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    struct dc_node_http *h = arg;
    struct dc_loop_threads_hang hang = dc_loop_threads_find_hang(h->writers, HANG_MS);

    (void)err;
    if (hang.n_blocked > 0)
        dc_buf_addf(ret, "%u of %u writer threads are not responding, one for %llu s\n",
                    hang.n_blocked, hang.n, (unsigned long long)(hang.longest_ms / 1000));
    if (is_table_stuck(h))
        dc_buf_adds(ret, "the job table is not responding\n");
    return answer_health(ret);
}

static int answer_readyz(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    struct dc_node_http *h = arg;

    (void)err;
    if (h->table->stopping)
        dc_buf_adds(ret, "the agent is stopping\n");
    else if (!h->ready)
        dc_buf_adds(ret, "the agent is starting\n");
    else if (is_table_stuck(h))
        dc_buf_adds(ret, "the job table is not responding\n");
    return answer_health(ret);
}

/* Reports the sandbox mode and missing features to `decant doctor`. */
static int answer_sandboxing(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    static const char *const modes[] = {[DC_SANDBOXING_AUTO] = "auto",
                                        [DC_SANDBOXING_REQUIRED] = "required",
                                        [DC_SANDBOXING_OFF] = "off",
                                        [DC_SANDBOXING_ESSENTIAL] = "auto"};
    const struct dc_node_http *h = arg;
    const unsigned missing = dc_sandbox_get_missing();
    const bool refuses = h->sandboxing != DC_SANDBOXING_OFF &&
                         h->sandboxing != DC_SANDBOXING_AUTO &&
                         (missing & DC_SANDBOX_ESSENTIAL_PARTS);
    char parts[DC_SANDBOX_PARTS_TEXT];

    (void)err;
    dc_buf_addf(ret, "{\"mode\": \"%s\", \"missing\": \"%s\"%s}\n", modes[h->sandboxing],
                dc_sandbox_format_features(missing, parts),
                refuses ? ", \"refuses\": true" : "");
    return OK;
}

/* Appends the paths that match `pattern`, relative to a subdirectory of kubelet's directory. */
static void list_sockets(const char *kubelet_dir, const char *subdirectory, const char *pattern,
                         json_t *names)
{
    dc_autofree char *path = dc_asprintf("%s/%s/%s", kubelet_dir, subdirectory, pattern);
    glob_t found = {0};

    if (path && glob(path, GLOB_NOESCAPE, NULL, &found) == 0)
        for (size_t i = 0; i < found.gl_pathc; i++)
            (void)json_array_append_new(
                names, json_string(found.gl_pathv[i] +
                                   strnlen(found.gl_pathv[i], strlen(path) - strlen(pattern))));
    globfree(&found);
}

/* Reports the sockets of CSI drivers, so that `decant doctor` can detect a wrong directory. */
static int answer_drivers(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    const struct dc_node_http *h = arg;
    dc_autojson json_t *page = json_pack("{ss s[]}", "kubeletDir", h->kubelet_dir, "sockets");

    (void)err;
    list_sockets(h->kubelet_dir, "plugins_registry", "*", json_object_get(page, "sockets"));
    list_sockets(h->kubelet_dir, "plugins", "*/csi.sock", json_object_get(page, "sockets"));
    dc_autofree char *text = page ? dc_json_text(page) : NULL;
    dc_buf_addf(ret, "%s\n", text ? text : "{}");
    return text ? OK : UNAVAILABLE;
}

int dc_node_http_start(const char *endpoint, const char *kubelet_dir, struct dc_table *table,
                       struct dc_loop_threads *writers, struct dc_node_metrics *m,
                       enum dc_sandboxing sandboxing, struct dc_node_http **ret,
                       struct dc_err *err)
{
    dc_autofree struct dc_node_http *h = calloc(1, sizeof *h);

    if (!h)
        return dc_fail(err, DC_NO_MEMORY, 0, "HTTP endpoint");
    *h = (struct dc_node_http){
        .kubelet_dir = kubelet_dir,
        .table = table,
        .writers = writers,
        .metrics = m,
        .sandboxing = sandboxing,
        .routes = {{"/metrics", "Prometheus metrics", DC_METRICS_TYPE, answer_metrics, h,
                    .may_block = true},
                   {"/healthz", "200 unless a restart would help", NULL, answer_healthz, h,
                    false},
                   {"/readyz", "200 while the agent accepts fills", NULL, answer_readyz, h,
                    false},
                   {"/confinement", "the sandbox features that are unavailable",
                    "application/json", answer_sandboxing, h, false},
                   {"/drivers", "the CSI sockets in kubelet's directory", "application/json",
                    answer_drivers, h, .may_block = true},
                   {0}},
    };
    if (dc_web_start(endpoint, h->routes, &h->web, err) != 0)
        return -1;
    *ret = dc_steal(h);
    return 0;
}

void dc_node_http_ready(struct dc_node_http *h)
{
    if (h)
        h->ready = true;
}

int dc_node_http_port(const struct dc_node_http *h)
{
    return h ? dc_web_port(h->web) : 0;
}

void dc_node_http_stop(struct dc_node_http *h)
{
    if (!h)
        return;
    dc_web_stop(h->web);
    free(h);
}
