// SPDX-License-Identifier: Apache-2.0
/*
 * What an agent does in a bucket, with one try of each request:
 *
 *     bucket_object put|create URL TEXT             prints its digest; encrypted with $BACKUP_KEY, if that is set
 *     bucket_object push URL DISK
 *     bucket_object reserve URL OWNER OBJECT...     prints OWNER/OBSTACLE
 *     bucket_object replace URL OWNER FORMER        the same
 *     bucket_object adopt URL OWNER SCHEDULE FROM... prints the owner's finished backups, as JSON
 *     bucket_object remove-backup URL OWNER [BYTES] prints COUNT/WHY NOT; with BYTES, also of a folder without a mark
 *     bucket_object lock URL OWNER
 *     bucket_object sync URL OWNER SCHEDULE KEEP    prints the damaged ones of those that stay, and the number of all;
 *                                                   keeps the summary in ./summary, as the controller does in memory
 *     bucket_object list|load URL                   prints NAME:SIZE of each object in its folder; or its text
 *
 * LOCK_UNTIL in the environment: with a governance lock until so many seconds since 1970.
 * ZONE: a mark records the time, and this zone.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/files.h"
#include "node/backup/backups.h"
#include "node/tasks/tasks.h"
#include "push/object.h"
#include "push/push.h"
#include "push/store_prefix.h"
#include "rpc/msg.h"

static bool never(void *arg)
{
    (void)arg;
    return false;
}

static int store_text(const struct dc_push_object *o, bool creates, const char *text,
                      struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT];

    if ((creates ? dc_push_new_text : dc_push_text)(o, text, strlen(text), digest, err) != 0)
        return -1;
    printf("%s\n", digest);
    return 0;
}

static int push_disk(const struct dc_store_access *o, const char *path, struct dc_err *err)
{
    const struct dc_push_spec spec = {.loop = o->loop,
                                      .path = path,
                                      .format = DC_EXPORT_RAW,
                                      .disk_name = "disk.img",
                                      .to = *o->spec,
                                      .stopped = never};
    const bool image = strncmp(o->spec->url, "docker:", strlen("docker:")) == 0;
    struct dc_push_result result;

    return (image ? dc_push_to_registry : dc_push_to_bucket)(&spec, &result, err);
}

static int reserve_folder(const struct dc_push_object *o, bool replaces, char **words, size_t n,
                          struct dc_err *err)
{
    const struct dc_reservation wanted = {.owner = words[0],
                                          .owner_name = "a test",
                                          .objects = (const char *const *)words + 1,
                                          .n_objects = replaces ? 0 : n - 1,
                                          .absent = (const char *const *)words + 1,
                                          .n_absent = replaces ? 0 : n - 1,
                                          .replaces = replaces ? words[1] : "",
                                          .zone = getenv("ZONE"),
                                          .since = ""};
    struct dc_prefix_owner found;

    if (dc_push_reserve_prefix(o, &wanted, &found, err) != 0)
        return -1;
    printf("%s/%s\n", found.owner, found.obstacle);
    return 0;
}

static int remove_backup(const struct dc_push_object *o, const char *owner, const char *bytes,
                         struct dc_err *err)
{
    const struct dc_store_prefix prefix = dc_store_get_prefix(o->store);
    const struct dc_removal wanted = {.owner = owner,
                                      .is_locked = o->lock.until_s > 0,
                                      .unmarked = bytes != NULL,
                                      .unmarked_bytes = bytes ? strtoull(bytes, NULL, 10) : 0};
    struct dc_removed removed;

    if (dc_owner_remove(&prefix, o->store->name, &wanted, &removed, err) != 0)
        return -1;
    printf("%u/%s", removed.count, removed.keep_reason);
    if (removed.locked_until_s > 0)
        printf(" until %lld", (long long)removed.locked_until_s);
    printf("\n");
    return 0;
}

static int print_object(void *arg, const struct dc_object *o, struct dc_err *err)
{
    (void)arg, (void)err;
    printf("%s:%llu ", o->name, (unsigned long long)o->size);
    return 0;
}

static int list_folder(const struct dc_push_object *o, struct dc_err *err)
{
    const struct dc_store_prefix folder = dc_store_get_prefix(o->store);

    return dc_prefix_list(&folder, "", print_object, NULL, err);
}

static int load_text(const struct dc_push_object *o, struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);

    if (dc_push_load(o, &text, err) != 0)
        return -1;
    printf("%s\n", text.data ? text.data : "");
    return 0;
}

static json_t *make_list(char **names, size_t n)
{
    json_t *all = json_array();

    for (size_t i = 0; i < n; i++)
        json_array_append_new(all, json_string(names[i]));
    return all;
}

static int adopt_backups(struct dc_push_object o, char **words, size_t n, struct dc_err *err)
{
    Decant__V1alpha1__SyncBackupsRequest request = DECANT__V1ALPHA1__SYNC_BACKUPS_REQUEST__INIT;
    Decant__V1alpha1__SyncBackupsResponse *reply =
        dc_msg_new(&decant__v1alpha1__sync_backups_response__descriptor);
    dc_autojson json_t *all = json_array();

    request.owner = request.owner_name = words[0];
    request.schedule = words[1];
    request.adopt_from = words + 2;
    request.n_adopt_from = n - 2;
    request.lists_releases = true;
    request.limit = 1100;
    const int rc = dc_serve_sync_backups(&o, &request, reply, err);
    for (size_t i = 0; i < reply->n_backups; i++) {
        const Decant__V1alpha1__Backup *b = reply->backups[i];

        json_array_append_new(
            all, json_pack("{ss ss* sb so so}", "name", b->name, "manifests",
                           b->manifests[0] ? b->manifests : NULL, "continues", b->continues,
                           "missing", make_list(b->missing_volumes, b->n_missing_volumes),
                           "last_copy_of", make_list(b->last_copy_of, b->n_last_copy_of)));
    }
    protobuf_c_message_free_unpacked(&reply->base, NULL);
    return rc == 0 ? json_dumpf(all, stdout, 0) : -1;
}

static int sync_backups(struct dc_push_object o, char **words, struct dc_err *err)
{
    static uint8_t summary[DC_MIB];
    Decant__V1alpha1__SyncBackupsRequest request = DECANT__V1ALPHA1__SYNC_BACKUPS_REQUEST__INIT;
    Decant__V1alpha1__Retention rules = DECANT__V1ALPHA1__RETENTION__INIT;
    Decant__V1alpha1__SyncBackupsResponse *reply =
        dc_msg_new(&decant__v1alpha1__sync_backups_response__descriptor);
    dc_autoclose int fd = open("summary", O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    rules.last = (uint32_t)strtoul(words[2], NULL, 10);
    request.owner = request.owner_name = words[0];
    request.schedule = words[1];
    request.retention = &rules;
    request.deletes = request.lists_releases = true;
    request.limit = 1100;
    request.summary =
        (ProtobufCBinaryData){dc_file_read_at(fd, summary, sizeof summary, 0), summary};
    int rc = dc_serve_sync_backups(&o, &request, reply, err);
    for (size_t i = 0; i < reply->n_backups; i++)
        if (reply->backups[i]->damage[0])
            printf("%s ", reply->backups[i]->name);
    printf("%zu\n", reply->n_backups);
    if (ftruncate(fd, 0) != 0 ||
        dc_file_write_at(fd, reply->summary.data, reply->summary.len, 0) < reply->summary.len)
        rc = -1;
    protobuf_c_message_free_unpacked(&reply->base, NULL);
    return rc;
}

/* words: n of them, and NULL. */
static int run_command(const struct dc_push_object *o, const char *verb, char **words, size_t n,
                       struct dc_err *err)
{
    if (n == 1 && (strcmp(verb, "put") == 0 || strcmp(verb, "create") == 0))
        return store_text(o, strcmp(verb, "create") == 0, words[0], err);
    if (strcmp(verb, "list") == 0 || strcmp(verb, "load") == 0)
        return (strcmp(verb, "list") == 0 ? list_folder : load_text)(o, err);
    if (n >= 2 && (strcmp(verb, "reserve") == 0 || strcmp(verb, "replace") == 0))
        return reserve_folder(o, strcmp(verb, "replace") == 0, words, n, err);
    if (n >= 2 && strcmp(verb, "adopt") == 0)
        return adopt_backups(*o, words, n, err);
    if (n == 3 && strcmp(verb, "sync") == 0)
        return sync_backups(*o, words, err);
    if (n == 1 && strcmp(verb, "lock") == 0)
        return dc_push_lock_backup(o, words[0], err);
    if (n >= 1 && strcmp(verb, "remove-backup") == 0)
        return remove_backup(o, words[0], words[1], err);
    return -1;
}

int main(int argc, char **argv)
{
    struct dc_source_spec to = {
        .kind = DC_SOURCE_HTTP, .user = "reader", .password = "let/me+in"};
    struct dc_store_access access = {.spec = &to, .stopped = never};
    struct dc_push_object o = {0};
    struct dc_err err = {0};
    int rc = -1;

    if (argc < 3 || dc_loop_new(&access.loop, &err) != 0)
        return 2;
    to.url = argv[2];
    to.key = getenv("BACKUP_KEY");
    const char *until = getenv("LOCK_UNTIL");
    if (until)
        o.lock = (struct dc_object_lock){.until_s = strtoll(until, NULL, 10)};
    if (argc == 4 && strcmp(argv[1], "push") == 0)
        rc = push_disk(&access, argv[3], &err);
    else if (dc_store_open(&access, &o.store, &err) == 0)
        rc = run_command(&o, argv[1], argv + 3, (size_t)argc - 3, &err);
    dc_store_close(&o.store);
    dc_loop_free(access.loop);
    if (rc != 0)
        fprintf(stderr, "%s\n", err.msg);
    return rc == 0 ? 0 : 1;
}
