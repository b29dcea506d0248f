// SPDX-License-Identifier: Apache-2.0
/* test_part_size.c - uploads stay within each store's limits, or are aborted. */
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "lib/memory_store.h"
#include "lib/test.h"
#include "push/part_size.h"
#include "push/resumable_upload.h"

static struct fixture {
    struct memory_bucket bucket;
    struct dc_store *store;
    struct dc_store_prefix prefix;
    /* How this operation fails. */
    enum dc_store_op op;
    enum dc_err_kind kind;
    int status;
    bool refuses_sha256;
} t;

static int admit_request(const struct dc_store_call *c, const char *path, struct dc_err *err)
{
    const bool refuses_sha256 =
        c->op == DC_STORE_PART && t.refuses_sha256 && !c->store->wants_md5;

    (void)path;
    c->store->wants_md5 |= refuses_sha256;
    if (!refuses_sha256 && (c->op != t.op || t.kind == DC_OK))
        return 0;
    (void)dc_fail(err, refuses_sha256 ? DC_BAD_INPUT : t.kind, 0, "refused");
    (void)dc_err_set_http_status(err, refuses_sha256 ? 400 : t.status);
    return -1;
}

static bool never_stops(void *arg)
{
    (void)arg;
    return false;
}

static struct dc_loop *loop;

static int close_store(void **state)
{
    (void)state;
    dc_store_close(&t.store);
    memory_bucket_done(&t.bucket);
    return 0;
}

static void open_store(void)
{
    static const struct dc_source_spec spec = {.url = "/disk"};
    const struct dc_store_access access = {
        .loop = loop, .spec = &spec, .stopped = never_stops, .arg = &t.bucket};

    (void)close_store(NULL);
    t = (struct fixture){.bucket.admit = admit_request};
    assert_int_equal(dc_store_open_as(&memory_store, &access, &t.store, &(struct dc_err){0}),
                     0);
    t.prefix = dc_store_get_prefix(t.store);
}

TEST(parts_are_few_enough_for_the_store)
{
    static const struct {
        const char *name;
        uint64_t mib, part_mib; /* part_mib is 0 for an error. */
        enum dc_store_op op;
        enum dc_err_kind kind;
        int status;
        bool refuses_sha256;
    } rows[] = {
        {"1,000 parts need no test", 8000, 8, DC_STORE_BEGIN, DC_TIMEOUT, 0, false},
        {"the store allows more", 8001, .part_mib = 8},
        {"the store allows no more", 8001, 9, DC_STORE_PART, DC_BAD_INPUT, 400, false},
        {"the list would be too long for Ceph", 48 * 1024, .part_mib = 10},
        {"5,000 parts of the largest size are too few", 30u << 20, .part_mib = 5 * 1024},
        {"the test's name is denied", 8001, 8, DC_STORE_BEGIN, DC_DENIED, 403, false},
        {"the test's name is invalid", 8001, 8, DC_STORE_BEGIN, DC_BAD_INPUT, 400, false},
        {"only the checksum is refused", 8001, 8, .refuses_sha256 = true},
        {"an outage says nothing", 8001, 0, DC_STORE_PART, DC_REMOTE, 503, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        uint64_t part = 0;

        open_store();
        t.op = rows[i].op;
        t.kind = rows[i].kind;
        t.status = rows[i].status;
        t.refuses_sha256 = rows[i].refuses_sha256;
        const int rc =
            dc_choose_part_size(&t.prefix, "disk", rows[i].mib * DC_MIB, &part, &err);
        if (part != rows[i].part_mib * DC_MIB || (rc == 0) != (part > 0) || t.bucket.uploads)
            fail_msg("%s: parts of %llu bytes; %s", rows[i].name, (unsigned long long)part,
                     err.msg);
    }
}

/* Leaves an upload with two whole parts and a short one. */
static void send_parts(struct dc_resumable_upload *u, size_t part_bytes)
{
    static const char sum[] =
        "sha256:0000000000000000000000000000000000000000000000000000000000000000";
    struct dc_err err = {0};

    *u = (struct dc_resumable_upload){
        .prefix = &t.prefix, .name = "disk", .upload.part_bytes = part_bytes};
    assert_int_equal(dc_resumable_upload_begin(u, &err), 0);
    for (unsigned part = 1; part <= 3; part++) {
        const struct dc_store_body body = {
            .data = sum, .len = part < 3 ? part_bytes : 1, .sha256 = sum};

        assert_int_equal(
            dc_store_run(&DC_PREFIX_CALL(&t.prefix, PART, "disk", .upload = &u->upload,
                                         .part = part, .body = body),
                         NULL, NULL, &err),
            0);
    }
}

TEST(an_upload_with_other_parts_is_aborted)
{
    for (size_t part_bytes = 7; part_bytes <= 9; part_bytes++) {
        struct dc_resumable_upload u;

        open_store();
        send_parts(&u, part_bytes);
        dc_multipart_done(&u.upload);
        u.upload.part_bytes = 8;
        assert_int_equal(dc_resumable_upload_find(&u, &(struct dc_err){0}), 0);
        assert_int_equal(u.upload.id != NULL, part_bytes == 8);
        assert_int_equal(t.bucket.uploads != NULL, part_bytes == 8);
        assert_false(u.cannot_resume);
        dc_multipart_done(&u.upload);
    }
}

TEST(a_refused_list_of_parts_is_final)
{
    static const int statuses[] = {400, 413, 416, 409};

    for (size_t i = 0; i < DC_LEN(statuses); i++) {
        struct dc_resumable_upload u;

        open_store();
        send_parts(&u, 8);
        t.op = DC_STORE_COMPLETE;
        t.kind = DC_BAD_INPUT;
        t.status = statuses[i];
        assert_int_equal(
            dc_resumable_upload_complete(&u, 3, &(struct dc_object){0}, &(struct dc_err){0}),
            -1);
        assert_int_equal(u.cannot_resume, statuses[i] != 409);
        dc_multipart_done(&u.upload);
    }
}

int main(void)
{
    if (dc_loop_new(&loop, &(struct dc_err){0}) != 0)
        return 1;
    const int failed = t_run_tests(NULL, close_store);
    dc_loop_free(loop);
    return failed;
}
