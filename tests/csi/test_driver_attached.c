// SPDX-License-Identifier: Apache-2.0
/*
 * csi/test_driver_attached.c - the driver with --attach-required and other optional behaviour.
 */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "driver_fixture.h"
#include "lib/test.h"

#define MODE(name) CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__##name

/* google.golang.org/grpc/codes */
enum {
    OK = 0,
    INVALID = 3,
    NOT_FOUND = 5,
    EXISTS = 6,
    EXHAUSTED = 8,
    PRECONDITION = 9,
    ABORTED = 10,
    UNIMPLEMENTED = 12
};

#define SIZE (16 * DC_MIB)

static const struct use block = {.block = true};
static const struct use readonly = {.block = true, .readonly = true};
static const struct use mounted = {.fs = "ext4"};
static const struct use mounted_ro = {.fs = "ext4", .readonly = true};
static const struct use shared = {.block = true, .mode = MODE(MULTI_NODE_MULTI_WRITER)};

struct fixture {
    struct driver d;
    char id[DRIVER_ID], stage[128], target[128], other[128];
};

static void open_with(struct fixture *b, const char *const *options)
{
    *b = (struct fixture){0};
    for (size_t i = 0; options[i]; i++)
        b->d.options[i] = options[i];
    driver_open_as(&b->d, "node-a");
    assert_int_equal(driver_create(&b->d, "volume", SIZE, b->id), OK);
    (void)snprintf(b->stage, sizeof b->stage, "%s/stage", b->d.dir);
    (void)snprintf(b->target, sizeof b->target, "%s/target", b->d.dir);
    (void)snprintf(b->other, sizeof b->other, "%s/other", b->d.dir);
    assert_int_equal(mkdir(b->stage, 0750), 0);
}

static int open_attached(void **state)
{
    static const char *const options[] = {
        "--attach-required", "--other-node", "node-b", "--max-volumes", "2", NULL};
    static struct fixture b;

    open_with(&b, options);
    *state = &b;
    return 0;
}

static int open_unstaged(void **state)
{
    static const char *const options[] = {"--no-stage", NULL};
    static struct fixture b;

    open_with(&b, options);
    *state = &b;
    return 0;
}

static int fixture_close(void **state)
{
    struct fixture *b = *state;
    bool stages = strcmp(b->d.options[0], "--no-stage") != 0;
    bool attaches = strcmp(b->d.options[0], "--attach-required") == 0;

    /* Try every step, so that a failed test leaves no mount behind. */
    int bad = driver_unpublish(&b->d, b->id, b->target);
    bad |= driver_unpublish(&b->d, b->id, b->other);
    bad |= stages ? driver_unstage(&b->d, b->id, b->stage) : 0;
    bad |= attaches ? driver_detach(&b->d, b->id, "") : 0;
    bad |= driver_delete(&b->d, b->id);
    driver_close(&b->d);
    return bad;
}

TEST_WITH(staging_requires_the_current_publish_context, open_attached, fixture_close)
{
    struct fixture *b = *state;
    char old[sizeof b->d.token];

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), INVALID);
    (void)snprintf(b->d.token, sizeof b->d.token, "made-up");
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), PRECONDITION);
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", block), OK);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, block), OK);
    memcpy(old, b->d.token, sizeof old);

    /* A volume that is in use can be neither detached nor deleted. */
    assert_int_equal(driver_detach(&b->d, b->id, "node-a"), PRECONDITION);
    assert_int_equal(driver_detach(&b->d, b->id, ""), PRECONDITION);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);
    assert_int_equal(driver_unstage(&b->d, b->id, b->stage), OK);
    assert_int_equal(driver_delete(&b->d, b->id), PRECONDITION);
    assert_non_null(strstr(b->d.why, "attached to node node-a"));

    /* The publish context of an earlier attachment is rejected. */
    assert_int_equal(driver_detach(&b->d, b->id, "node-a"), OK);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), PRECONDITION);
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", block), OK);
    assert_string_not_equal(old, b->d.token);
    memcpy(b->d.token, old, sizeof old);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), PRECONDITION);
}

TEST_WITH(attaching_is_idempotent_across_restarts, open_attached, fixture_close)
{
    struct fixture *b = *state;
    char token[sizeof b->d.token];

    assert_int_equal(driver_attach(&b->d, b->id, "node-a", block), OK);
    memcpy(token, b->d.token, sizeof token);
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", block), OK);
    assert_string_equal(b->d.token, token);
    driver_crash(&b->d); /* Attachments survive a restart. */
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", block), OK);
    assert_string_equal(b->d.token, token);
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", readonly), EXISTS);
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", mounted), EXISTS);
    assert_int_equal(driver_attach(&b->d, b->id, "node-c", block), NOT_FOUND);
    assert_int_equal(driver_attach(&b->d, "vol-0", "node-a", block), NOT_FOUND);
    assert_int_equal(driver_attach(&b->d, b->id, "", block), INVALID);
}

TEST_WITH(only_shared_volumes_attach_to_two_nodes, open_attached, fixture_close)
{
    struct fixture *b = *state;
    char nodes[256];

    assert_int_equal(driver_attach(&b->d, b->id, "node-b", block), OK);
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", block), PRECONDITION);
    assert_non_null(strstr(b->d.why, "node-b"));
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", shared), PRECONDITION);
    /* The data is on this node, but the volume is attached to another. */
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), PRECONDITION);
    assert_int_equal(driver_detach(&b->d, b->id, "node-a"), OK); /* It is not attached there. */
    assert_int_equal(driver_get(&b->d, b->id, nodes), OK);
    assert_string_equal(nodes, "node-b ");

    assert_int_equal(driver_detach(&b->d, b->id, "node-b"), OK);
    assert_int_equal(driver_attach(&b->d, b->id, "node-b", shared), OK);
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", shared), OK);
    assert_int_equal(driver_get(&b->d, b->id, nodes), OK);
    assert_string_equal(nodes, "node-b node-a ");
    assert_int_equal(driver_detach(&b->d, b->id, ""), OK);
    assert_int_equal(driver_get(&b->d, b->id, nodes), OK);
    assert_string_equal(nodes, "");
    assert_int_equal(driver_detach(&b->d, b->id, "node-z"), OK);
    assert_int_equal(driver_detach(&b->d, "vol-0", "node-a"), OK);
}

TEST_WITH(limits_the_volumes_attached_to_a_node, open_attached, fixture_close)
{
    struct fixture *b = *state;
    char second[DRIVER_ID], third[DRIVER_ID];

    assert_int_equal(driver_create(&b->d, "second", SIZE, second), OK);
    assert_int_equal(driver_create(&b->d, "third", SIZE, third), OK);
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", block), OK);
    assert_int_equal(driver_attach(&b->d, second, "node-a", block), OK);
    assert_int_equal(driver_attach(&b->d, third, "node-a", block), EXHAUSTED);
    assert_int_equal(driver_attach(&b->d, second, "node-a", block), OK);
    assert_int_equal(driver_attach(&b->d, third, "node-b", block), OK);
    assert_int_equal(driver_detach(&b->d, second, ""), OK);
    assert_int_equal(driver_detach(&b->d, third, ""), OK);
    assert_int_equal(driver_delete(&b->d, second), OK);
    assert_int_equal(driver_delete(&b->d, third), OK);
}

TEST_WITH(read_only_attachment_prevents_writes, open_attached, fixture_close)
{
    struct fixture *b = *state;
    struct statvfs vfs;

    assert_int_equal(driver_attach(&b->d, b->id, "node-a", readonly), OK);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, block), OK);
    int fd = open(b->target, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, "x", 1, 0), -1);
    assert_int_equal(close(fd), 0);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);
    assert_int_equal(driver_unstage(&b->d, b->id, b->stage), OK);
    assert_int_equal(driver_detach(&b->d, b->id, "node-a"), OK);

    /* The volume has no file system yet, and a read-only attachment forbids creating one. */
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", mounted_ro), OK);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, mounted), PRECONDITION);
    assert_int_equal(driver_count_loops(&b->d), 0);
    assert_int_equal(driver_detach(&b->d, b->id, "node-a"), OK);
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", mounted), OK);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, mounted), OK);
    assert_int_equal(driver_unstage(&b->d, b->id, b->stage), OK);
    assert_int_equal(driver_detach(&b->d, b->id, "node-a"), OK);
    assert_int_equal(driver_attach(&b->d, b->id, "node-a", mounted_ro), OK);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, mounted), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, mounted), OK);
    assert_int_equal(statvfs(b->target, &vfs), 0);
    assert_true(vfs.f_flag & ST_RDONLY);
    assert_int_equal(statvfs(b->stage, &vfs), 0);
    assert_true(vfs.f_flag & ST_RDONLY);
}

/* --- A driver without STAGE_UNSTAGE_VOLUME --- */

TEST_WITH(publishes_without_staging, open_unstaged, fixture_close)
{
    const struct use many = {.fs = "ext4", .mode = MODE(SINGLE_NODE_MULTI_WRITER)};
    const struct use many_ro = {
        .fs = "ext4", .readonly = true, .mode = MODE(SINGLE_NODE_MULTI_WRITER)};
    struct fixture *b = *state;
    struct statvfs vfs;

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, mounted), UNIMPLEMENTED);
    assert_int_equal(driver_unstage(&b->d, b->id, b->stage), UNIMPLEMENTED);
    /* The kubelet still sends a staging path for Block volumes. */
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, many), OK);
    assert_int_equal(driver_publish(&b->d, b->id, "", b->target, many), OK);
    assert_int_equal(driver_publish(&b->d, b->id, "", b->other, block), PRECONDITION);
    assert_int_equal(driver_publish(&b->d, b->id, "", b->target, mounted), EXISTS);
    assert_int_equal(driver_publish(&b->d, b->id, "", b->other, many_ro), OK);
    assert_int_equal(statvfs(b->other, &vfs), 0);
    assert_true(vfs.f_flag & ST_RDONLY);
    assert_int_equal(driver_count_loops(&b->d), 1);
    assert_int_equal(driver_delete(&b->d, b->id), PRECONDITION);
    driver_crash(&b->d);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);
    assert_int_equal(driver_count_loops(&b->d), 1);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->other), OK);
    assert_int_equal(driver_count_loops(&b->d), 0);

    /* A failed publish undoes its own staging. */
    assert_int_equal(driver_publish(&b->d, b->id, "", driver_path(&b->d, "no/parent"), block),
                     PRECONDITION);
    assert_int_equal(driver_count_loops(&b->d), 0);
    assert_int_equal(driver_publish(&b->d, b->id, "", b->target, block), OK);
}

/* --- Other options --- */

TEST(no_block_option_refuses_block_volumes)
{
    static const char *const options[] = {"--no-block", NULL};
    struct fixture b = {0};
    char id[DRIVER_ID];

    b.d.options[0] = options[0];
    driver_open_as(&b.d, "node-a");
    assert_int_equal(driver_create(&b.d, "block", SIZE, id), INVALID);
    assert_non_null(strstr(b.d.why, "--no-block"));
    driver_close(&b.d);
}

struct slow {
    struct fixture *b;
    _Atomic bool enough;
    int status;
};

static void *stage_slowly(void *arg)
{
    struct slow *s = arg;

    do
        s->status = driver_stage(&s->b->d, s->b->id, s->b->stage, block);
    while (s->status == ABORTED /* The other call came first. */ || !s->enough);
    return NULL;
}

/* A slow call locks its own volume, but no others. */
TEST(slow_call_locks_only_its_volume)
{
    static const char *const options[] = {"--delay", "300", NULL};
    struct fixture b;
    struct slow s = {.b = &b};
    pthread_t thread;
    char second[DRIVER_ID];

    open_with(&b, options);
    assert_int_equal(pthread_create(&thread, NULL, stage_slowly, &s), 0);
    int status = OK;
    uint64_t since = dc_clock_ns();
    while (status != ABORTED && dc_clock_ns() - since < 60 * DC_NS_PER_S)
        status = driver_unstage(&b.d, b.id, driver_path(&b.d, "elsewhere"));
    assert_int_equal(status, ABORTED);
    assert_int_equal(driver_create(&b.d, "second", SIZE, second), OK);
    s.enough = true;
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(s.status, OK);
    since = dc_clock_ns();
    assert_int_equal(driver_unstage(&b.d, b.id, b.stage), OK);
    assert_true(dc_clock_ns() - since >= 300 * (DC_NS_PER_S / 1000));
    assert_int_equal(driver_delete(&b.d, second), OK);
    assert_int_equal(driver_delete(&b.d, b.id), OK);
    driver_close(&b.d);
}

int main(void)
{
    driver_require();
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
