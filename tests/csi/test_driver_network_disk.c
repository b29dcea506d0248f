// SPDX-License-Identifier: Apache-2.0
/* csi/test_driver_network_disk.c - the reference driver with zones, delays and background restores. */
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/test.h"
#include "snap_calls.h"

/* google.golang.org/grpc/codes */
enum { OK = 0, INVALID = 3, NOT_FOUND = 5, PRECONDITION = 9, ABORTED = 10 };

#define LONG_MS "600000"

static const struct use block = {.block = true};
static const struct use many_readers = {
    .block = true,
    .mode = CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__MULTI_NODE_READER_ONLY};

static struct driver d;
static char volume[DRIVER_ID], snapshot[DRIVER_ID], restored[DRIVER_ID];

static void create_volume(const char *parameter, const char *value)
{
    d.parameter = (struct dc_kv){parameter, value};
    assert_int_equal(driver_create(&d, "volume", DC_MIB, volume), OK);
}

static int delete_volume(void **state)
{
    (void)state;
    return driver_detach(&d, volume, "") != OK || driver_delete(&d, volume) != OK;
}

TEST_WITH(attach_within_the_zone, NULL, delete_volume)
{
    create_volume(NULL, NULL);
    assert_int_equal(driver_attach(&d, volume, "far", block), INVALID);
    assert_int_equal(driver_attach(&d, volume, "near", block), OK);
    assert_int_equal(driver_stage(&d, volume, d.dir, block), PRECONDITION);
}

TEST_WITH(attach_slowly_and_once, NULL, delete_volume)
{
    char token[sizeof d.token];

    create_volume("attachMs", "300");
    const uint64_t begun_ms = dc_clock_ms();

    assert_int_equal(driver_attach(&d, volume, "here", block), OK);
    assert_true(dc_clock_ms() - begun_ms >= 300);
    memcpy(token, d.token, sizeof token);
    assert_int_equal(driver_attach(&d, volume, "here", many_readers), OK);
    assert_string_equal(d.token, token);
}

TEST_WITH(detach_slowly, NULL, delete_volume)
{
    create_volume("detachMs", "300");
    assert_int_equal(driver_attach(&d, volume, "here", block), OK);
    const uint64_t begun_ms = dc_clock_ms();

    assert_int_equal(driver_detach(&d, volume, "here"), OK);
    assert_true(dc_clock_ms() - begun_ms >= 300);
}

TEST_WITH(show_the_device_late, NULL, delete_volume)
{
    create_volume("deviceMs", LONG_MS);
    assert_int_equal(driver_attach(&d, volume, "here", block), OK);
    assert_int_equal(driver_stage(&d, volume, d.dir, block), NOT_FOUND);
}

TEST_WITH(refuse_many_nodes, NULL, delete_volume)
{
    create_volume("accessModes", "single-node");
    assert_int_equal(driver_attach(&d, volume, "here", block), OK);
    assert_int_equal(driver_attach(&d, volume, "here", many_readers), INVALID);
}

TEST_WITH(snapshot_slowly, NULL, delete_volume)
{
    Csi__V1__CreateSnapshotRequest request = CSI__V1__CREATE_SNAPSHOT_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;

    create_volume("snapshotMs", LONG_MS);
    request.name = request.source_volume_id = volume;
    assert_int_equal(driver_call(&d, &csi__v1__controller__descriptor, "CreateSnapshot",
                                 &request.base, &reply),
                     OK);
    const Csi__V1__Snapshot *s = ((Csi__V1__CreateSnapshotResponse *)reply)->snapshot;

    assert_false(s->ready_to_use);
    assert_int_equal(clone_create(&d, "restored", s->snapshot_id, 0, 0, restored),
                     PRECONDITION);
    assert_int_equal(snap_delete(&d, s->snapshot_id), OK);
    protobuf_c_message_free_unpacked(reply, NULL);
}

TEST_WITH(lose_snapshots_and_unfinished_restores, NULL, delete_volume)
{
    char finished[DRIVER_ID];

    create_volume("snapshotLifetime", "volume");
    assert_int_equal(snap_create(&d, "snapshot", volume, snapshot), OK);
    d.parameter = (struct dc_kv){"restoreMs", "1"};
    assert_int_equal(clone_create(&d, "finished", snapshot, 0, 0, finished), OK);
    nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
    d.parameter.value = LONG_MS;
    assert_int_equal(clone_create(&d, "restored", snapshot, 0, 0, restored), OK);
    assert_int_equal(driver_attach(&d, restored, "here", block), ABORTED);

    assert_int_equal(driver_delete(&d, volume), OK);
    assert_int_equal(driver_attach(&d, restored, "here", block), PRECONDITION);
    assert_int_equal(driver_delete(&d, restored), OK);
    assert_int_equal(clone_create(&d, "restored", snapshot, 0, 0, restored), NOT_FOUND);
    memcpy(volume, finished, sizeof volume);
    assert_int_equal(driver_attach(&d, volume, "here", block), OK);
}

static char peers[2][96];

static int start_driver(void **state)
{
    (void)state;
    (void)snprintf(peers[0], sizeof peers[0], "--zone-node=near,a,/tmp/dc-near-%d.sock",
                   getpid());
    (void)snprintf(peers[1], sizeof peers[1], "--zone-node=far,b,/tmp/dc-far-%d.sock",
                   getpid());
    d = (struct driver){.options = {"--attach-required", "--zone=a", peers[0], peers[1]}};
    driver_open_as(&d, "here");
    d.node_id = "a"; /* The fixture expects this as the topology of new volumes. */
    return 0;
}

static int stop_driver(void **state)
{
    (void)state;
    driver_close(&d);
    for (size_t i = 0; i < DC_LEN(peers); i++)
        (void)unlink(strchr(peers[i], '/'));
    return 0;
}

int main(void)
{
    driver_require();
    dc_rpc_init();
    int rc = t_run_tests(start_driver, stop_driver);
    dc_rpc_exit();
    return rc;
}
