// SPDX-License-Identifier: Apache-2.0
/*
 * csi/test_driver_changed_blocks.c - the SnapshotMetadata service, on a disk with reflinks and
 * on one without.
 */
#include <fcntl.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/test.h"
#include "snap_calls.h"

/* google.golang.org/grpc/codes */
enum { OK = 0, INVALID = 3, NOT_FOUND = 5, PRECONDITION = 9, OUT_OF_RANGE = 11, INTERNAL = 13 };

#define BLOCK  4096
#define BLOCKS 4096
#define SIZE   ((int64_t)BLOCKS * BLOCK)

struct fixture {
    struct driver d;
    char volume[DRIVER_ID], base[DRIVER_ID], target[DRIVER_ID];
    int image;
};

struct answer {
    int status;
    int64_t capacity, end;
    size_t messages, longest_message;
    bool is_malformed;
    char text[256];              /* "OFFSET+SIZE " of the first ranges. */
    uint8_t covered[2 * BLOCKS]; /* 1 for each block that a range touches. */
    sem_t done;
};

static void add_ranges(struct answer *a, int64_t capacity, size_t n,
                       Csi__V1__BlockMetadata *const *ranges)
{
    a->is_malformed |= a->messages++ > 0 && capacity != a->capacity;
    a->capacity = capacity;
    a->longest_message = DC_MAX(a->longest_message, n);
    for (size_t i = 0; i < n && !a->is_malformed; i++) {
        const int64_t start = ranges[i]->byte_offset, size = ranges[i]->size_bytes;
        const size_t used = strlen(a->text);

        a->is_malformed = start < a->end || size <= 0 || start + size > capacity;
        a->end = start + size;
        (void)snprintf(a->text + used, sizeof a->text - used, "%lld+%lld ", (long long)start,
                       (long long)size);
        for (int64_t block = start / BLOCK; !a->is_malformed && block * BLOCK < a->end; block++)
            a->covered[block] = 1;
    }
}

static void receive_message(void *arg, ProtobufCMessage *msg)
{
    if (msg->descriptor == &csi__v1__get_metadata_delta_response__descriptor) {
        const Csi__V1__GetMetadataDeltaResponse *r = (Csi__V1__GetMetadataDeltaResponse *)msg;

        add_ranges(arg, r->volume_capacity_bytes, r->n_block_metadata, r->block_metadata);
    } else {
        const Csi__V1__GetMetadataAllocatedResponse *r =
            (Csi__V1__GetMetadataAllocatedResponse *)msg;

        add_ranges(arg, r->volume_capacity_bytes, r->n_block_metadata, r->block_metadata);
    }
    protobuf_c_message_free_unpacked(msg, NULL);
}

static void end_call(void *arg, const struct dc_err *err)
{
    (void)err;
    (void)sem_post(&((struct answer *)arg)->done);
}

/* Calls GetMetadataAllocated if `base` is NULL. The answer is valid until the next call. */
static const struct answer *ask(struct fixture *f, char *base, char *target, int64_t offset,
                                int32_t max_results)
{
    static struct answer a;
    Csi__V1__GetMetadataDeltaRequest delta = CSI__V1__GET_METADATA_DELTA_REQUEST__INIT;
    Csi__V1__GetMetadataAllocatedRequest all = CSI__V1__GET_METADATA_ALLOCATED_REQUEST__INIT;
    const struct dc_rpc_events events = {
        .message = receive_message, .done = end_call, .arg = &a};
    struct dc_rpc_async *call;

    a = (struct answer){0};
    delta.base_snapshot_id = base;
    delta.target_snapshot_id = all.snapshot_id = target;
    delta.starting_offset = all.starting_offset = offset;
    delta.max_results = all.max_results = max_results;
    assert_int_equal(sem_init(&a.done, 0, 0), 0);
    assert_int_equal(dc_rpc_async_start(f->d.client, &csi__v1__snapshot_metadata__descriptor,
                                        base ? "GetMetadataDelta" : "GetMetadataAllocated",
                                        base ? &delta.base : &all.base, 60000, &events, &call,
                                        &(struct dc_err){0}),
                     0);
    assert_int_equal(sem_wait(&a.done), 0);
    a.status = dc_rpc_async_status(call)->code;
    dc_rpc_async_free(call);
    assert_false(a.is_malformed);
    return &a;
}

static const char *list_changes(struct fixture *f, int64_t offset)
{
    const struct answer *a = ask(f, f->base, f->target, offset, 0);

    assert_int_equal(a->status, OK);
    return a->text;
}

static void create_volume(struct fixture *f, const char *changed_blocks)
{
    char path[256];

    f->d.parameter = (struct dc_kv){"changedBlocks", changed_blocks};
    assert_int_equal(driver_create(&f->d, "volume", SIZE, f->volume), OK);
    (void)snprintf(path, sizeof path, "%s/volumes/%s/image", f->d.data, f->volume);
    f->image = open(path, O_RDWR | O_CLOEXEC);
    assert_true(f->image >= 0);
}

static int delete_volume(void **state)
{
    struct fixture *f = *state;

    return close(f->image) | snap_delete(&f->d, f->base) | snap_delete(&f->d, f->target) |
           driver_delete(&f->d, f->volume);
}

static void write_bytes(const struct fixture *f, int64_t offset, size_t len, int byte)
{
    dc_autofree char *bytes = malloc(len);

    assert_non_null(bytes);
    assert_int_equal(pwrite(f->image, memset(bytes, byte, len), len, offset), len);
}

static void discard(const struct fixture *f, int64_t offset, int64_t len)
{
    assert_int_equal(
        fallocate(f->image, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, len), 0);
}

static void take_base(struct fixture *f)
{
    assert_int_equal(snap_create(&f->d, "base", f->volume, f->base), OK);
}

static void take_target(struct fixture *f)
{
    assert_int_equal(snap_create(&f->d, "target", f->volume, f->target), OK);
}

#define ALL_CHANGES "0+4096 40960+8192 81920+4096 16773120+4096 "

static void make_changes(struct fixture *f, const char *changed_blocks)
{
    create_volume(f, changed_blocks);
    write_bytes(f, 0, 1048576, 'a');
    take_base(f);
    write_bytes(f, 0, 1, 'b');
    discard(f, 40960, 8192);
    write_bytes(f, 81920, 4096, 0);
    write_bytes(f, 122880, 4096, 'a');
    write_bytes(f, SIZE - 1, 1, 'b');
    take_target(f);
}

TEST_WITH(writes_discards_and_zeros_are_changes, NULL, delete_volume)
{
    struct fixture *f = *state;

    make_changes(f, "exact");
    assert_string_equal(list_changes(f, 0), ALL_CHANGES);
    assert_string_equal(ask(f, NULL, f->base, 0, 0)->text, "0+1048576 ");
    assert_string_equal(ask(f, NULL, f->target, 0, 0)->text,
                        "0+40960 49152+999424 16773120+4096 ");
}

TEST_WITH(a_stream_resumes_at_any_offset, NULL, delete_volume)
{
    struct fixture *f = *state;

    make_changes(f, "exact");
    assert_string_equal(list_changes(f, 41000), "41000+8152 81920+4096 16773120+4096 ");
    assert_string_equal(list_changes(f, 49152), "81920+4096 16773120+4096 ");
    assert_string_equal(list_changes(f, SIZE), "");
    assert_int_equal(ask(f, f->base, f->target, SIZE, 0)->capacity, SIZE);
    assert_string_equal(ask(f, NULL, f->target, 1048575, 0)->text, "1048575+1 16773120+4096 ");

    const struct answer *a = ask(f, f->base, f->target, 0, 2);
    assert_string_equal(a->text, ALL_CHANGES);
    assert_int_equal(a->longest_message, 2);
    assert_int_equal(a->messages, 2);
}

TEST_WITH(invalid_requests_get_the_codes_of_the_specification, NULL, delete_volume)
{
    struct fixture *f = *state;
    char volume[DRIVER_ID], foreign[DRIVER_ID], empty[] = "", unknown[] = "../unknown";

    make_changes(f, "exact");
    assert_int_equal(driver_create(&f->d, "other", SIZE, volume), OK);
    assert_int_equal(snap_create(&f->d, "foreign", volume, foreign), OK);
    for (char **base = (char *[]){f->base, NULL}, **last = base + 1; base <= last; base++) {
        assert_int_equal(ask(f, *base, empty, 0, 0)->status, INVALID);
        assert_int_equal(ask(f, *base, unknown, 0, 0)->status, NOT_FOUND);
        assert_int_equal(ask(f, *base, f->target, 0, -1)->status, INVALID);
        assert_int_equal(ask(f, *base, f->target, -1, 0)->status, OUT_OF_RANGE);
        assert_int_equal(ask(f, *base, f->target, SIZE + 1, 0)->status, OUT_OF_RANGE);
    }
    assert_int_equal(ask(f, empty, f->target, 0, 0)->status, INVALID);
    assert_int_equal(ask(f, unknown, f->target, 0, 0)->status, NOT_FOUND);
    assert_int_equal(ask(f, f->target, f->base, 0, 0)->status, INVALID);
    assert_int_equal(ask(f, f->target, f->target, 0, 0)->status, INVALID);
    assert_int_equal(ask(f, f->base, foreign, 0, 0)->status, INVALID);
    assert_int_equal(snap_delete(&f->d, foreign) | driver_delete(&f->d, volume), OK);
}

TEST_WITH(the_new_space_of_an_expanded_volume_is_compared_with_zeros, NULL, delete_volume)
{
    struct fixture *f = *state;
    uint64_t bytes;

    create_volume(f, "exact");
    write_bytes(f, SIZE - 1, 1, 'a');
    take_base(f);
    assert_int_equal(driver_expand(&f->d, f->volume, 2 * SIZE, 0, &bytes), OK);
    write_bytes(f, SIZE, 1, 'b');
    take_target(f);
    assert_string_equal(list_changes(f, 0), "16777216+4096 ");
    assert_int_equal(ask(f, f->base, f->target, 0, 0)->capacity, 2 * SIZE);
}

static void change_at_random(const struct fixture *f, unsigned *seed)
{
    for (int i = 0; i < 600; i++) {
        const int64_t len = 1 + rand_r(seed) % (3 * BLOCK),
                      offset = rand_r(seed) % (SIZE - len);

        if (i % 3 == 0)
            discard(f, offset, len);
        else
            write_bytes(f, offset, (size_t)len, rand_r(seed) % 3);
    }
}

TEST_WITH(random_changes_match_a_comparison_of_all_bytes, NULL, delete_volume)
{
    static char before[SIZE], after[SIZE];
    struct fixture *f = *state;
    unsigned seed = 1;

    create_volume(f, "exact");
    write_bytes(f, SIZE / 4, SIZE / 2, 1);
    change_at_random(f, &seed);
    assert_int_equal(pread(f->image, before, SIZE, 0), SIZE);
    take_base(f);
    change_at_random(f, &seed);
    assert_int_equal(pread(f->image, after, SIZE, 0), SIZE);
    take_target(f);

    const struct answer *a = ask(f, f->base, f->target, 0, INT32_MAX);
    assert_true(a->messages > 1);
    for (size_t i = 0; i < BLOCKS; i++)
        assert_int_equal(a->covered[i],
                         memcmp(before + i * BLOCK, after + i * BLOCK, BLOCK) != 0);
    a = ask(f, NULL, f->target, 0, 0);
    for (size_t i = 0; i < BLOCKS; i++)
        assert_true(a->covered[i] || dc_all_zero(after + i * BLOCK, BLOCK));
}

static uint64_t count_bytes_read(const struct driver *d)
{
    char path[64], text[64] = "";

    (void)snprintf(path, sizeof path, "/proc/%d/io", (int)d->pid);
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);

    assert_true(read(fd, text, sizeof text - 1) > 0);
    assert_memory_equal(text, "rchar: ", 7);
    return strtoull(text + 7, NULL, 10);
}

static const char *disk_fs;

TEST_WITH(holes_and_shared_extents_are_not_read, NULL, delete_volume)
{
    struct fixture *f = *state;

    make_changes(f, "exact");
    const uint64_t before = count_bytes_read(&f->d);

    assert_string_equal(list_changes(f, 0), ALL_CHANGES);
    assert_in_range(count_bytes_read(&f->d) - before, BLOCK,
                    strcmp(disk_fs, "xfs") == 0 ? 512 * DC_KIB : 2560 * DC_KIB);
}

TEST(parameters_simulate_faulty_drivers)
{
    static const struct {
        const char *value, *ranges;
        int status;
    } rows[] = {
        {"disabled", "", PRECONDITION},
        {"fails", "0+4096 ", INTERNAL},
        {"ends-early", "0+4096 ", OK},
        {"omits-first", "40960+8192 81920+4096 16773120+4096 ", OK},
        {"omits-discards", "0+4096 81920+4096 16773120+4096 ", OK},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        make_changes(f, rows[i].value);
        const struct answer *a = ask(f, f->base, f->target, 0, 0);

        assert_string_equal(a->text, rows[i].ranges);
        assert_int_equal(a->status, rows[i].status);
        assert_int_equal(delete_volume(state), 0);
    }
}

static int open_driver(void **state)
{
    static struct fixture f;

    f = (struct fixture){0};
    driver_open(&f.d, "node-a");
    disk_open(&f.d, disk_fs, 900 * DC_MIB); /* A smaller ext4 would have blocks of 1 KiB. */
    *state = &f;
    return 0;
}

static int close_driver(void **state)
{
    struct fixture *f = *state;

    disk_close(&f->d);
    driver_close(&f->d);
    return 0;
}

int main(void)
{
    driver_require();
    dc_rpc_init();
    disk_fs = "xfs";
    int rc = t_run_tests(open_driver, close_driver);

    disk_fs = "ext4";
    rc |= t_run_tests(open_driver, close_driver);
    dc_rpc_exit();
    return rc;
}
