// SPDX-License-Identifier: Apache-2.0
/*
 * data/released_program.c - released_program IMAGE COPY DIRECTORY: a vendor's program, to be compiled
 * with the released headers. Each struct that it hands over ends where its memory ends.
 */
#include <decant/agent.h>
#include <decant/decant.h>
#include <decant/fill.h>
#include <decant/loop.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define AT_EDGE(type, ...) copy_to_edge(&(struct type){__VA_ARGS__}, sizeof(struct type))

static const void *copy_to_edge(const void *value, size_t size)
{
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    char *pages =
        mmap(NULL, 2 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (pages == MAP_FAILED || mprotect(pages + page, page, PROT_NONE) != 0)
        abort();
    return memcpy(pages + page - size, value, size);
}

static void on_probed(void *loop, const struct dc_source_info *info, const struct dc_err *err)
{
    printf("probe %s %s %" PRIu64 "\n", dc_err_name(err->kind), info->format,
           info->virtual_bytes);
    dc_loop_stop(loop);
}

static void on_filled(void *loop, const struct dc_fill_progress *p, const struct dc_err *err)
{
    printf("fill %s %s %" PRIu64 " %s\n", dc_err_name(err->kind), p->engine, p->verified,
           p->digest);
    dc_loop_stop(loop);
}

static int probe_and_fill(struct dc_loop *loop, char **argv, struct dc_err *err)
{
    struct dc_probe *probe;
    struct dc_fill *fill;

    if (dc_probe_start(loop, AT_EDGE(dc_source_spec, .kind = DC_SOURCE_FILE, .url = argv[1]),
                       AT_EDGE(dc_probe_events, .done = on_probed, .arg = loop), &probe,
                       err) != 0 ||
        dc_loop_run(loop, err) != 0)
        return -1;
    if (dc_fill_start(loop,
                      AT_EDGE(dc_fill_spec, .id = "old",
                              .source = {.kind = DC_SOURCE_FILE, .url = argv[1]},
                              .target = DC_TARGET_FILE, .target_path = argv[2],
                              .checksum = "sha256", .engine = DC_ENGINE_THREADS,
                              .verify = true),
                      AT_EDGE(dc_fill_events, .done = on_filled, .arg = loop), &fill, err) != 0)
        return -1;
    return dc_loop_run(loop, err);
}

static int run_agent(const char *directory, struct dc_err *err)
{
    struct dc_agent *agent;
    char endpoint[200];

    (void)snprintf(endpoint, sizeof endpoint, "unix://%s/agent.sock", directory);
    if (dc_agent_start(AT_EDGE(dc_agent_config, .node_name = "node-1", .endpoint = endpoint,
                               .state_dir = directory, .kubelet_dir = directory),
                       &agent, err) != 0)
        return -1;
    printf("agent %s\n", dc_agent_stop(agent) ? "stopped" : "hangs");
    return 0;
}

int main(int argc, char **argv)
{
    struct dc_err err = {0};
    struct dc_loop *loop;

    if (argc != 4)
        return 2;
    if (dc_init(&err) != 0 || dc_loop_new(&loop, &err) != 0 ||
        probe_and_fill(loop, argv, &err) != 0 || run_agent(argv[3], &err) != 0) {
        (void)fprintf(stderr, "%s\n", err.msg);
        return 1;
    }
    printf("library %s\n", dc_version());
    dc_loop_free(loop);
    dc_exit();
    return 0;
}
