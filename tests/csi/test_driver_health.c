// SPDX-License-Identifier: Apache-2.0
/* csi/test_driver_health.c - volume conditions, listing, capacity and kubelet registration. */
#include <fcntl.h>
#include <linux/loop.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "attach/paths.h"
#include "base/num.h"
#include "driver_fixture.h"
#include "lib/test.h"
#include "proto/pluginregistration.pb-c.h"

/* google.golang.org/grpc/codes */
enum { OK = 0, INVALID = 3, NOT_FOUND = 5, PRECONDITION = 9, ABORTED = 10, DATA_LOSS = 15 };

#define SIZE (16 * DC_MIB)
#define XFS  (300 * DC_MIB)

static const struct use block = {.block = true};
static const struct use ext4 = {.fs = "ext4"};

struct fixture {
    struct driver d;
    char id[DRIVER_ID], stage[128], target[128], image[256];
};

static void fixture_open(struct fixture *b, uint64_t size)
{
    *b = (struct fixture){0};
    driver_open_as(&b->d, "node-a");
    assert_int_equal(driver_create(&b->d, "volume", size, b->id), OK);
    (void)snprintf(b->stage, sizeof b->stage, "%s/stage", b->d.dir);
    (void)snprintf(b->target, sizeof b->target, "%s/target", b->d.dir);
    (void)snprintf(b->image, sizeof b->image, "%s/volumes/%s/image", b->d.data, b->id);
    assert_int_equal(mkdir(b->stage, 0750), 0);
}

static void fixture_close(struct fixture *b)
{
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);
    assert_int_equal(driver_unstage(&b->d, b->id, b->stage), OK);
    assert_int_equal(driver_delete(&b->d, b->id), OK);
    driver_close(&b->d);
}

static void stage_and_publish(struct fixture *b, struct use how)
{
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, how), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, how), OK);
}

/* Asserts that the controller and the node report this condition. NULL means healthy. */
static void assert_condition(struct fixture *b, const char *words)
{
    char nodes[256];
    int status;

    assert_int_equal(driver_get(&b->d, b->id, nodes), OK);
    assert_int_equal(b->d.abnormal, words != NULL);
    assert_true(b->d.why[0] != '\0');
    if (words && !strstr(b->d.why, words))
        fail_msg("'%s' is not in: %s", words, b->d.why);
    (void)driver_stats(&b->d, b->id, b->target, &status);
    assert_int_equal(status, OK);
    assert_int_equal(b->d.abnormal, words != NULL);
}

TEST(reports_healthy_volumes)
{
    struct fixture b;
    int status;

    fixture_open(&b, SIZE);
    stage_and_publish(&b, ext4);
    assert_condition(&b, NULL);
    assert_true(driver_stats(&b.d, b.id, b.stage, &status) > 0);
    assert_int_equal(driver_unpublish(&b.d, b.id, b.target), OK);
    (void)driver_stats(&b.d, b.id, b.target, &status);
    assert_int_equal(status, NOT_FOUND);
    assert_int_equal(driver_unstage(&b.d, b.id, b.stage), OK);

    stage_and_publish(&b, block); /* A staged Block volume has no mount. */
    assert_int_equal(driver_stats(&b.d, b.id, b.stage, &status), SIZE);
    assert_condition(&b, NULL);
    assert_int_equal(driver_unpublish(&b.d, b.id, b.target), OK);
    assert_int_equal(driver_unstage(&b.d, b.id, b.stage), OK);

    stage_and_publish(
        &b, (struct use){.fs = "ext4", .flag = "ro"}); /* Read-only on request is healthy. */
    assert_condition(&b, NULL);
    fixture_close(&b);
}

TEST(reports_a_truncated_image)
{
    struct fixture b;

    fixture_open(&b, SIZE);
    stage_and_publish(&b, block);
    assert_int_equal(truncate(b.image, SIZE / 2), 0);
    assert_condition(&b, "cut short");
    assert_int_equal(driver_unpublish(&b.d, b.id, b.target), OK);
    assert_int_equal(driver_unstage(&b.d, b.id, b.stage), OK);
    assert_int_equal(driver_stage(&b.d, b.id, b.stage, block), DATA_LOSS);
    assert_int_equal(driver_count_loops(&b.d), 0);
    assert_int_equal(truncate(b.image, SIZE), 0);
    assert_int_equal(driver_stage(&b.d, b.id, b.stage, block), OK);
    fixture_close(&b);
}

/* A volume without its image can still be unstaged and deleted. */
static void check_missing_image(struct use how)
{
    struct fixture b;
    int status;

    fixture_open(&b, SIZE);
    stage_and_publish(&b, how);
    assert_int_equal(unlink(b.image), 0);
    assert_condition(&b, "missing");
    if (how.block)
        assert_int_equal(driver_stats(&b.d, b.id, b.target, &status), -1);
    driver_crash(&b.d);
    assert_condition(&b, "missing");
    assert_int_equal(driver_stage(&b.d, b.id, b.stage, how), DATA_LOSS);
    fixture_close(&b);
}

TEST(reports_a_missing_image)
{
    check_missing_image(block);
    check_missing_image(ext4);
}

static void clear_loop(const char *target)
{
    char device[32];
    struct stat st;

    assert_int_equal(stat(target, &st), 0);
    (void)snprintf(device, sizeof device, "/dev/loop%u", minor(st.st_rdev));
    int fd = open(device, O_RDONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(ioctl(fd, LOOP_CLR_FD), 0);
    assert_int_equal(close(fd), 0);
}

TEST(reports_and_replaces_a_lost_loop_device)
{
    struct fixture b;

    fixture_open(&b, SIZE);
    stage_and_publish(&b, block);
    clear_loop(b.target);
    assert_int_equal(umount(b.target), 0);
    assert_condition(&b, "loop device");
    /* Staging and publishing again repairs it. */
    stage_and_publish(&b, block);
    assert_condition(&b, NULL);
    fixture_close(&b);
}

TEST(unpublishes_after_losing_the_loop_device)
{
    struct fixture b;

    fixture_open(&b, SIZE);
    stage_and_publish(&b, block);
    clear_loop(b.target);
    driver_crash(&b.d);
    assert_int_equal(driver_unpublish(&b.d, b.id, b.target), OK);
    assert_int_equal(access(b.target, F_OK), -1);
    fixture_close(&b);
}

TEST(leaves_another_volumes_target_alone)
{
    char other[DRIVER_ID];
    struct fixture b;
    int status;

    fixture_open(&b, SIZE);
    stage_and_publish(&b, block);
    assert_int_equal(driver_create(&b.d, "other", SIZE, other), OK);
    assert_int_equal(driver_stage(&b.d, other, b.stage, block), OK);
    assert_int_equal(driver_publish(&b.d, other, b.stage, b.target, block), PRECONDITION);
    assert_int_equal(driver_unpublish(&b.d, other, b.target), PRECONDITION);
    assert_int_equal(driver_stats(&b.d, b.id, b.target, &status), SIZE);
    assert_int_equal(driver_unstage(&b.d, other, b.stage), OK);
    assert_int_equal(driver_delete(&b.d, other), OK);
    fixture_close(&b);
}

TEST(reports_and_restores_a_lost_mount)
{
    struct fixture b;

    fixture_open(&b, SIZE);
    stage_and_publish(&b, ext4);
    assert_int_equal(umount(b.stage), 0);
    assert_condition(&b, "not mounted");
    stage_and_publish(&b, ext4);
    assert_condition(&b, NULL);
    fixture_close(&b);
}

/* fs/ext4/ext4.h and xfs_fs.h: EXT4_IOC_SHUTDOWN and XFS_IOC_GOINGDOWN are one number. */
#define SHUTDOWN     _IOR('X', 125, uint32_t)
#define WITHOUT_LOGS 2u

static void shut_down(const char *path)
{
    uint32_t how = WITHOUT_LOGS;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    assert_true(fd >= 0);
    assert_int_equal(ioctl(fd, SHUTDOWN, &how), 0);
    assert_int_equal(close(fd), 0);
}

TEST(reports_a_file_system_that_was_shut_down)
{
    struct fixture b;

    fixture_open(&b, SIZE);
    stage_and_publish(&b, ext4);
    shut_down(b.stage);
    assert_condition(&b, "file system");
    fixture_close(&b);

    fixture_open(&b, XFS);
    stage_and_publish(&b, (struct use){.fs = "xfs"});
    shut_down(b.stage);
    assert_condition(&b, "file system");
    fixture_close(&b);
}

/* ext4 records an error asynchronously. */
static void wait_abnormal(struct fixture *b)
{
    const struct timespec nap = {.tv_nsec = 20 * 1000 * 1000};
    char nodes[256];

    for (int i = 0; i < 250; i++) {
        assert_int_equal(driver_get(&b->d, b->id, nodes), OK);
        if (b->d.abnormal)
            return;
        (void)nanosleep(&nap, NULL);
    }
}

/* Documentation/ABI/testing/sysfs-fs-ext4, "trigger_fs_error". */
TEST(reports_ext4_errors)
{
    static const char *const flags[] = {"errors=continue", "errors=remount-ro"};
    struct fixture b;
    char path[96];
    struct stat st;

    for (size_t i = 0; i < DC_LEN(flags); i++) {
        fixture_open(&b, SIZE);
        stage_and_publish(&b, (struct use){.fs = "ext4", .flag = flags[i]});
        assert_int_equal(stat(b.stage, &st), 0);
        (void)snprintf(path, sizeof path, "/sys/fs/ext4/loop%u/trigger_fs_error",
                       minor(st.st_dev));
        int fd = open(path, O_WRONLY | O_CLOEXEC);
        assert_true(fd >= 0);
        assert_int_equal(write(fd, "test", 4), 4);
        assert_int_equal(close(fd), 0);
        wait_abnormal(&b);
        assert_condition(&b, i == 0 ? "errors" : "read-only");
        fixture_close(&b);
    }
}

/* --- Lists --- */

static size_t list_volumes(struct driver *d, int max, const char *token, char ret_next[64],
                           char ids[8][DRIVER_ID], int *ret_status)
{
    Csi__V1__ListVolumesRequest req = CSI__V1__LIST_VOLUMES_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;

    req.max_entries = max;
    req.starting_token = (char *)(uintptr_t)token;
    *ret_status =
        driver_call(d, &csi__v1__controller__descriptor, "ListVolumes", &req.base, &reply);
    if (*ret_status != OK || !reply)
        return 0;
    const Csi__V1__ListVolumesResponse *r = (const Csi__V1__ListVolumesResponse *)reply;
    size_t n = r->n_entries;
    assert_true(n <= 8);
    for (size_t i = 0; i < n; i++) {
        (void)snprintf(ids[i], DRIVER_ID, "%s", r->entries[i]->volume->volume_id);
        assert_false(r->entries[i]->status->volume_condition->abnormal);
        assert_int_equal(r->entries[i]->status->n_published_node_ids, 0);
    }
    (void)snprintf(ret_next, 64, "%s", r->next_token);
    protobuf_c_message_free_unpacked(reply, NULL);
    return n;
}

/* If a volume is deleted between two pages, no other one is skipped or repeated. */
TEST(lists_volumes_in_pages_despite_deletions)
{
    char made[5][DRIVER_ID], first[8][DRIVER_ID], rest[8][DRIVER_ID], next[64], name[8];
    struct driver d = {0};
    int status;

    driver_open_as(&d, "node-a");
    for (int i = 0; i < 5; i++) {
        (void)snprintf(name, sizeof name, "v%d", i);
        assert_int_equal(driver_create(&d, name, SIZE, made[i]), OK);
    }
    assert_int_equal(list_volumes(&d, 0, "", next, first, &status), 5);
    assert_string_equal(next, "");
    assert_int_equal(list_volumes(&d, 2, "", next, rest, &status), 2);
    assert_string_equal(next, first[2]);
    assert_int_equal(driver_delete(&d, next), OK);
    assert_int_equal(list_volumes(&d, 1, next, next, rest, &status), 1);
    assert_string_equal(rest[0], first[3]);
    assert_int_equal(list_volumes(&d, 9, next, next, rest, &status), 1);
    assert_string_equal(rest[0], first[4]);
    assert_string_equal(next, "");
    (void)list_volumes(&d, 0, "made-up", next, rest, &status);
    assert_int_equal(status, ABORTED);
    (void)list_volumes(&d, -1, "", next, rest, &status);
    assert_int_equal(status, INVALID);
    for (int i = 0; i < 5; i++)
        assert_int_equal(driver_delete(&d, made[i]), OK);
    driver_close(&d);
}

/* --- Capacity --- */

struct capacity {
    int64_t bytes, least;
};

static struct capacity get_capacity(struct driver *d, const char *fs, const char *parameter,
                                    const char *node)
{
    Csi__V1__GetCapacityRequest req = CSI__V1__GET_CAPACITY_REQUEST__INIT;
    Csi__V1__VolumeCapability cap = CSI__V1__VOLUME_CAPABILITY__INIT, *caps = &cap;
    Csi__V1__VolumeCapability__AccessMode mode = CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__INIT;
    Csi__V1__VolumeCapability__MountVolume mount =
        CSI__V1__VOLUME_CAPABILITY__MOUNT_VOLUME__INIT;
    Csi__V1__GetCapacityRequest__ParametersEntry
        entry = CSI__V1__GET_CAPACITY_REQUEST__PARAMETERS_ENTRY__INIT,
        *entries = &entry;
    Csi__V1__Topology here = CSI__V1__TOPOLOGY__INIT;
    Csi__V1__Topology__SegmentsEntry segment = CSI__V1__TOPOLOGY__SEGMENTS_ENTRY__INIT,
                                     *segments = &segment;
    ProtobufCMessage *reply = NULL;

    mode.mode = CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__SINGLE_NODE_WRITER;
    mount.fs_type = (char *)(uintptr_t)fs;
    cap.access_mode = &mode;
    cap.access_type_case = CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_MOUNT;
    cap.mount = &mount;
    req.volume_capabilities = &caps;
    req.n_volume_capabilities = 1;
    entry.key = (char *)(uintptr_t)parameter;
    entry.value = (char[]){"v"};
    req.parameters = &entries;
    req.n_parameters = parameter ? 1 : 0;
    segment.key = (char[]){"topology.csi.decant.dev/node"};
    segment.value = (char *)(uintptr_t)node;
    here.segments = &segments;
    here.n_segments = 1;
    req.accessible_topology = node ? &here : NULL;
    assert_int_equal(
        driver_call(d, &csi__v1__controller__descriptor, "GetCapacity", &req.base, &reply), OK);
    const Csi__V1__GetCapacityResponse *r = (const Csi__V1__GetCapacityResponse *)reply;
    struct capacity got = {r->available_capacity,
                           r->minimum_volume_size ? r->minimum_volume_size->value : 0};
    protobuf_c_message_free_unpacked(reply, NULL);
    return got;
}

/* The capacity is 0 for volumes that the driver could not create. */
TEST(reports_capacity_only_for_supported_volumes)
{
    struct driver d = {0};

    driver_open_as(&d, "node-a");
    assert_true(get_capacity(&d, "", NULL, NULL).bytes > 0);
    assert_int_equal(get_capacity(&d, "ext4", NULL, "node-a").least, 0);
    assert_true(get_capacity(&d, "xfs", NULL, "node-a").bytes > 0);
    assert_int_equal(get_capacity(&d, "xfs", NULL, "node-a").least, XFS);
    assert_int_equal(get_capacity(&d, "ext4", NULL, "node-b").bytes, 0);
    assert_int_equal(get_capacity(&d, "vfat", NULL, NULL).bytes, 0);
    assert_int_equal(get_capacity(&d, "ext4", "no-such", NULL).bytes, 0);
    assert_true(get_capacity(&d, "ext4", "csi.storage.k8s.io/pvc/name", NULL).bytes > 0);
    driver_close(&d);
}

/* --- Kubelet --- */

static bool log_contains(const struct driver *d, const char *words)
{
    char path[160], line[2048];
    bool found = false;

    (void)snprintf(path, sizeof path, "%s/log", d->dir);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    while (fgets(line, sizeof line, f))
        found = found || strstr(line, words);
    (void)fclose(f);
    return found;
}

/* The kubelet's reason appears in the driver's log, on one line. */
TEST(logs_why_the_kubelet_refused_registration)
{
    Pluginregistration__RegistrationStatus req = PLUGINREGISTRATION__REGISTRATION_STATUS__INIT;
    Pluginregistration__InfoRequest ask = PLUGINREGISTRATION__INFO_REQUEST__INIT;
    struct driver d = {0}, kubelet = {0};
    struct dc_err err = {0};
    ProtobufCMessage *reply = NULL;
    char target[256];

    driver_open_as(&d, "node-a");
    (void)snprintf(target, sizeof target, "unix://%s/plugins_registry/csi.decant.dev-reg.sock",
                   d.kubelet);
    assert_int_equal(dc_rpc_client_new(target, NULL, &kubelet.client, &err), 0);
    assert_int_equal(driver_call(&kubelet, &pluginregistration__registration__descriptor,
                                 "GetInfo", &ask.base, &reply),
                     OK);
    const Pluginregistration__PluginInfo *info = (const Pluginregistration__PluginInfo *)reply;
    assert_string_equal(info->type, "CSIPlugin");
    assert_string_equal(info->name, "csi.decant.dev");
    assert_string_equal(info->endpoint, d.socket);
    protobuf_c_message_free_unpacked(reply, NULL);

    req.error = (char[]){"node name\nis \"taken\""};
    assert_int_equal(driver_call(&kubelet, &pluginregistration__registration__descriptor,
                                 "NotifyRegistrationStatus", &req.base, NULL),
                     OK);
    assert_true(log_contains(&d, "kubelet refused the driver"));
    assert_true(log_contains(&d, "reason=\"node name\\nis \\\"taken\\\"\""));
    dc_rpc_client_free(kubelet.client);
    driver_close(&d);
}

int main(void)
{
    driver_require();
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
