// SPDX-License-Identifier: Apache-2.0
/*
 * agent_store URL OTHER: an agent stores a disk, a directory and a text object below URL, with
 * the credentials of s3.sh. It prints each object's digest. With
 * $BACKUP_KEY, it also stores the disk encrypted below URL-sealed, and populates a volume from
 * there; $OTHER_KEY is a wrong key. Meanwhile it pushes twice below OTHER, to a faulty_store
 * that stalls the parts, and is cancelled.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "decant/cleanup.h"
#include "lib/test.h"
#include "unit/node/agent_fixture.h"

enum { DATA = 900000, SIZE = 8 << 20 };
#define TEXT "kind: Import\n"

/* URLs in the real bucket, and in the store that stalls parts. */
static const char *folder, *slow_folder;

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

static void set_target(Decant__V1alpha1__Source *to, Decant__V1alpha1__HttpSource *http,
                       char url[400], const char *name)
{
    (void)snprintf(url, 400, "%s/%s", folder, name);
    decant__v1alpha1__source__init(to);
    decant__v1alpha1__http_source__init(http);
    to->kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
    to->http = http;
    http->url = url;
    http->user = text("reader");
    http->password = text("let/me+in");
}

/* Sends the request that the controller would send. */
struct export
{
    struct fill_request r;
    Decant__V1alpha1__StartExportRequest msg;
    Decant__V1alpha1__PushExport push;
    Decant__V1alpha1__Destination destination;
    Decant__V1alpha1__Source to;
    Decant__V1alpha1__HttpSource http;
    char url[400];
};

static void prepare(struct export *x, const char *id, const char *name)
{
    fill_request(&x->r, id, 1, false, "");
    decant__v1alpha1__start_export_request__init(&x->msg);
    decant__v1alpha1__push_export__init(&x->push);
    decant__v1alpha1__destination__init(&x->destination);
    set_target(&x->to, &x->http, x->url, name);
    x->destination.kind_case = DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET;
    x->destination.bucket = &x->http;
    x->push.destination = &x->destination;
    x->push.read_back = true;
    x->msg.export_id = text(id);
    x->msg.generation = 1;
    x->msg.claim = x->r.msg.claim;
    x->msg.volume = &x->r.volume;
    x->msg.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_PUSH;
    x->msg.push = &x->push;
}

static ProtobufCMessage *call(struct agent_fixture *f, const char *method,
                              const ProtobufCMessage *req, struct dc_err *err)
{
    ProtobufCMessage *reply = NULL;

    (void)dc_rpc_call(f->client, &decant__v1alpha1__fills__descriptor, method, req, 60000,
                      &reply, NULL, err);
    return reply;
}

static void begin_export(struct agent_fixture *f, const struct export *x)
{
    struct dc_err err = {0};
    ProtobufCMessage *reply = call(f, "StartExport", &x->msg.base, &err);

    assert_string_equal(err.msg, "");
    protobuf_c_message_free_unpacked(reply, NULL);
}

static void store_volume(struct agent_fixture *f, const char *id, const char *name,
                         uint64_t image_bytes)
{
    struct export x;

    prepare(&x, id, name);
    begin_export(f, &x);
    expect_end(f, id, NULL);
    Decant__V1alpha1__ExportStatus *s = get_export(f, id);
    assert_int_equal(s->tree ? 0 : s->size, image_bytes);
    printf("%s %s\n", name, s->digest);
    free_export(s);
    assert_int_equal(f->plugin.staged, 0);
    assert_int_equal(call_release(f, id), DC_OK);
}

static void make_disk(struct agent_fixture *f)
{
    dc_autoclose int fd = open(f->plugin.kept, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    dc_autofree char *bytes = malloc(DATA);

    memset(bytes, 7, DATA);
    assert_int_equal(write(fd, bytes, DATA), DATA);
    assert_int_equal(ftruncate(fd, SIZE), 0);
    f->plugin.lasting = true;
}

static void store_text(struct agent_fixture *f)
{
    Decant__V1alpha1__StoreObjectRequest req = DECANT__V1ALPHA1__STORE_OBJECT_REQUEST__INIT;
    Decant__V1alpha1__Source to;
    Decant__V1alpha1__HttpSource http;
    struct dc_err err = {0};
    char url[400];

    set_target(&to, &http, url, "manifests.yaml");
    req.to = &to;
    assert_null(call(f, "StoreObject", &req.base, &err));
    assert_int_equal(err.kind, DC_BAD_INPUT); /* there is no data */
    err = (struct dc_err){0};
    req.data.data = (uint8_t *)text(TEXT);
    req.data.len = strlen(TEXT);
    ProtobufCMessage *reply = call(f, "StoreObject", &req.base, &err);
    if (!reply) {
        fail_msg("%s", err.msg);
        return;
    }
    printf("manifests.yaml %s\n", ((Decant__V1alpha1__StoreObjectResponse *)reply)->digest);
    protobuf_c_message_free_unpacked(reply, NULL);
}

/* Pass NULL as `expected` if the object must not exist. */
static void load_text(struct agent_fixture *f, const char *name, const char *expected)
{
    Decant__V1alpha1__LoadObjectRequest req = DECANT__V1ALPHA1__LOAD_OBJECT_REQUEST__INIT;
    Decant__V1alpha1__Source from;
    Decant__V1alpha1__HttpSource http;
    struct dc_err err = {0};
    char url[400];

    set_target(&from, &http, url, name);
    req.from = &from;
    ProtobufCMessage *reply = call(f, "LoadObject", &req.base, &err);
    assert_int_equal(err.kind, expected ? DC_OK : DC_NOT_FOUND);
    if (!reply || !expected)
        return;
    const ProtobufCBinaryData *data = &((Decant__V1alpha1__LoadObjectResponse *)reply)->data;
    assert_int_equal(data->len, strlen(expected));
    assert_memory_equal(data->data, expected, data->len);
    protobuf_c_message_free_unpacked(reply, NULL);
}

static void set_key(Decant__V1alpha1__HttpSource *http, char url[400], const char *variable)
{
    (void)snprintf(url, 400, "%s-sealed/disk.zst.age", folder);
    http->url = text("");
    http->encrypted_url = url;
    http->private_key = getenv(variable);
    assert_non_null(http->private_key);
}

/* Pass NULL as `reason` if the fill must succeed. */
static void fill_encrypted(struct agent_fixture *f, const char *id, const char *variable,
                           const char *checksum, const char *reason)
{
    struct fill_request r;
    char url[400];

    fill_request(&r, id, 1, false, "");
    set_target(&r.source, &r.http, url, "");
    set_key(&r.http, url, variable);
    r.msg.checksum = text(checksum);
    begin_fill(f, &r);
    expect_end(f, id, reason);
    assert_int_equal(call_release(f, id), DC_OK);
}

static void store_encrypted(struct agent_fixture *f)
{
    struct export x;
    char last;

    prepare(&x, "export-2", "");
    set_key(&x.http, x.url, "BACKUP_KEY");
    begin_export(f, &x);
    expect_end(f, "export-2", NULL);
    Decant__V1alpha1__ExportStatus *s = get_export(f, "export-2");
    assert_int_equal(call_release(f, "export-2"), DC_OK);

    f->plugin.lasting = false;
    fill_encrypted(f, "fill-1", "OTHER_KEY", s->digest, "AccessDenied");
    (void)unlink(f->plugin.kept);
    fill_encrypted(f, "fill-2", "BACKUP_KEY", s->digest, NULL);
    free_export(s);
    dc_autoclose int fd = open(f->plugin.kept, O_RDONLY | O_CLOEXEC);
    assert_int_equal(pread(fd, &last, 1, DATA - 1), 1);
    assert_int_equal(last, 7);
}

/* The bucket has no Object Lock. */
static void refuse_locks(struct agent_fixture *f)
{
    Decant__V1alpha1__StoreObjectRequest req = DECANT__V1ALPHA1__STORE_OBJECT_REQUEST__INIT;
    Decant__V1alpha1__ObjectLock lock = DECANT__V1ALPHA1__OBJECT_LOCK__INIT;
    struct dc_err err = {0};
    struct export x;

    prepare(&x, "export-locked", "locked.zst");
    lock.until = time(NULL) + 86400;
    x.http.lock = &lock;
    begin_export(f, &x);
    expect_end(f, "export-locked", "NotPossibleNow");
    req.to = &x.to;
    req.data = (ProtobufCBinaryData){strlen(TEXT), (uint8_t *)text(TEXT)};
    assert_null(call(f, "StoreLockedObject", &req.base, &err));
    assert_non_null(strstr(err.msg, "the bucket has no Object Lock"));
}

static void cancel_push(struct agent_fixture *f, const char *id, bool abandons)
{
    Decant__V1alpha1__CancelFillRequest req = DECANT__V1ALPHA1__CANCEL_FILL_REQUEST__INIT;
    struct dc_err err = {0};
    struct export x;

    prepare(&x, id, id);
    (void)snprintf(x.url, sizeof x.url, "%s/%s", slow_folder, id);
    begin_export(f, &x);
    for (unsigned i = 0; unlink("held") != 0; i++) {
        assert_true(i < 6000);
        (void)nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
    }
    req.fill_id = text(id);
    req.generation = 1;
    req.abandons = abandons;
    ProtobufCMessage *reply = call(f, "CancelFill", &req.base, &err);
    assert_non_null(reply);
    protobuf_c_message_free_unpacked(reply, NULL);
}

/* The script has put two backups of version 0.1.0 next to the prefix. */
static void adopt_released(struct agent_fixture *f)
{
    Decant__V1alpha1__SyncBackupsRequest req = DECANT__V1ALPHA1__SYNC_BACKUPS_REQUEST__INIT;
    Decant__V1alpha1__Source to;
    Decant__V1alpha1__HttpSource http;
    struct dc_err err = {0};
    char url[400], *from[] = {text("unmarked")};

    set_target(&to, &http, url, "old/.decant-owner-db");
    req.mark = &to;
    req.owner = text("heir");
    req.schedule = text("db");
    req.adopt_from = from;
    req.n_adopt_from = 1;
    req.lists_releases = true;
    req.limit = 10;
    Decant__V1alpha1__SyncBackupsResponse *reply =
        (void *)call(f, "SyncBackups", &req.base, &err);
    if (!reply) {
        fail_msg("%s", err.msg);
        return;
    }
    assert_int_equal(reply->n_backups, 2);
    const Decant__V1alpha1__Backup *first = reply->backups[0], *second = reply->backups[1];
    assert_string_equal(second->name, "db-20260102-020000");
    assert_string_equal(second->manifests, "manifests.yaml");
    assert_true(second->continues && !first->continues && second->stored_bytes > 0 &&
                second->completion_time > 0);
    assert_true(second->n_last_copy_of == 3 && first->n_last_copy_of == 0 &&
                second->n_missing_volumes == 0);
    protobuf_c_message_free_unpacked(&reply->base, NULL);
}

TEST(stores)
{
    struct agent_fixture f;

    agent_setup(&f);
    agent_start(&f);
    store_volume(&f, "export-1.0", "files.zst", 0);
    make_disk(&f);
    store_volume(&f, "export-1.1", "disk.zst", SIZE);
    refuse_locks(&f);
    cancel_push(&f, "export-moved", false);
    cancel_push(&f, "export-deleted", true);
    store_encrypted(&f);
    store_text(&f);
    load_text(&f, "manifests.yaml", TEXT);
    load_text(&f, "absent.yaml", NULL);
    adopt_released(&f);
    agent_teardown(&f);
}

int main(int argc, char **argv)
{
    if (argc != 3)
        return 2;
    folder = argv[1];
    slow_folder = argv[2];
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
