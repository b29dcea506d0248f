// SPDX-License-Identifier: Apache-2.0
/* test_agent_files.c - an agent fills a volume with files. */
#include "local_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "node/fill/work_directory.h"
#include "rpc/rpc.h"

#define COMMIT "1111111111111111111111111111111111111111"
/* git's ID of a blob with "abc". */
#define HUB_FILE(name)                                                                    \
    "{\"type\":\"file\",\"size\":3,\"oid\":\"f2ba8f84ab5c1bce84a7b441cb1959cfc7093b7f\"," \
    "\"path\":\"" name "\"}"

/* A new attempt also replaces the files that an earlier one has moved into place. */
TEST(hub_files_are_fetched_at_the_probed_version)
{
    static const char tree[] = "[" HUB_FILE("d/a") "," HUB_FILE("b.bin") "]";
    static char url[] = "hf://o/n", token[] = "hf_x", commit[] = COMMIT, pattern[] = "*.bin",
                *exclude[] = {pattern};
    const struct t_reply list = {.body = tree, .len = sizeof tree - 1},
                         file = {.body = "abc", .len = 3};
    const struct t_reply script[] = {list, file, list, list, file};
    struct t_server *hub = t_server_start(script, DC_LEN(script));
    Decant__V1alpha1__Files files = DECANT__V1ALPHA1__FILES__INIT;
    char endpoint[128], path[160];
    struct local l;
    struct stat st;

    up(&l, "", 0);
    agent_start(&l.f);
    snprintf(endpoint, sizeof endpoint, "%s", t_server_url(hub, ""));
    files.endpoint = endpoint;
    files.exclude = exclude;
    files.n_exclude = 1;
    files.directory_mode = 0710;
    ask(&l, "fill-1", 1, false)->source.files = &files;
    refused(&l, &l.r, DC_BAD_INPUT, "source.files: required with FILES");
    l.r.msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__FILES;
    l.r.msg.validator = commit;
    l.r.http.url = url;
    l.r.http.password = token;
    for (l.r.msg.generation = 1; l.r.msg.generation <= 2; l.r.msg.generation++) {
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", NULL);
        snprintf(path, sizeof path, "%s/d/a", l.volume);
        assert_true(t_same(path, "abc", 3, 3));
    }
    Decant__V1alpha1__FillStatus *status = call_list_one(&l.f, "fill-1");
    assert_true(status->total_files == 1 && status->written_files == 1 &&
                status->durable_bytes == 3);
    free_status(status);
    assert_non_null(strstr(t_server_request(hub, 1), "GET /o/n/resolve/" COMMIT "/d/a "));
    assert_non_null(strstr(t_server_request(hub, 1), "Authorization: Bearer hf_x\r\n"));
    assert_int_equal(stat(l.volume, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0710);
    assert_false(holds(&l, ".decant*"));
    snprintf(path, sizeof path, "%s/fill-1.names", l.f.state);
    assert_true(there(path));
    assert_int_equal(call_release(&l.f, "fill-1"), DC_OK);
    assert_false(there(path));
    down(&l);
    t_server_stop(hub);
}

/* A hub with the one file "a", and a request for it. */
struct hub_fill {
    struct t_reply script[4];
    struct t_server *hub;
    Decant__V1alpha1__Files files;
    char endpoint[128];
};

static void ask_for_hub(struct hub_fill *h, struct fill_request *r)
{
    static const char tree[] = "[" HUB_FILE("a") "]";
    static char url[] = "hf://o/n@" COMMIT;
    const struct t_reply list = {.body = tree, .len = sizeof tree - 1},
                         file = {.body = "abc", .len = 3};

    *h = (struct hub_fill){.script = {list, file, list, file},
                           .files = DECANT__V1ALPHA1__FILES__INIT};
    h->hub = t_server_start(h->script, DC_LEN(h->script));
    snprintf(h->endpoint, sizeof h->endpoint, "%s", t_server_url(h->hub, ""));
    h->files.endpoint = h->endpoint;
    r->source.files = &h->files;
    r->msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__FILES;
    r->http.url = url;
}

/* A hub lists a gated model for everybody, but only users with access may get its version. */
TEST(gated_model_has_a_version_only_with_access)
{
    static const char tree[] =
        "[" HUB_FILE("README") ",{\"type\":\"file\",\"size\":4,\"oid\":\"" COMMIT
                               "\",\"path\":\"weights\"}," HUB_FILE("z") "]";
    static const struct {
        const char *name;
        bool asks, in_folder, denies, lacks_ranges, denies_ranges;
    } rows[] = {
        {.name = "no version is requested", .denies = true},
        {.name = "access is denied", .asks = true, .denies = true},
        {.name = "access is denied to a model in a directory",
         .asks = true,
         .in_folder = true,
         .denies = true},
        {.name = "access is granted", .asks = true},
        {.name = "the hub ignores ranges", .asks = true, .lacks_ranges = true},
        {.name = "the hub denies only range requests", .asks = true, .denies_ranges = true},
    };
    static char name[] = "model";
    struct local l;

    up(&l, "", 0);
    agent_start(&l.f);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
        Decant__V1alpha1__Files all = DECANT__V1ALPHA1__FILES__INIT;
        Decant__V1alpha1__Folder folder = DECANT__V1ALPHA1__FOLDER__INIT, *folders = &folder;
        Decant__V1alpha1__Source outer = DECANT__V1ALPHA1__SOURCE__INIT;
        ProtobufCMessage *msg = NULL;
        struct dc_err err = {0};
        struct hub_fill h;

        print_message("%s\n", rows[i].name);
        ask_for_hub(&h, ask(&l, "x", 1, false));
        h.script[0] = (struct t_reply){.body = tree, .len = sizeof tree - 1};
        h.script[1] = (struct t_reply){.status = rows[i].denies ? 403 : 0,
                                       .body = "abcd",
                                       .len = 4,
                                       .ignore_range = rows[i].lacks_ranges};
        h.script[2] = h.script[1];
        if (rows[i].denies_ranges)
            h.script[1].status = 403;
        const bool falls_back = rows[i].asks && h.script[1].status == 403;
        folder.name = name;
        folder.source = &l.r.source;
        all.folders = &folders;
        all.n_folders = 1;
        outer.files = &all;
        req.source = rows[i].in_folder ? &outer : &l.r.source;
        req.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__FILES;
        req.asks_version = rows[i].asks;
        assert_int_equal(dc_rpc_call(l.f.client, &decant__v1alpha1__fills__descriptor,
                                     "ProbeSource", &req.base, 15000, &msg, NULL, &err),
                         0);
        const Decant__V1alpha1__ProbeSourceResponse *p = (const void *)msg;
        assert_string_equal(p->refusal ? p->refusal->reason : "",
                            rows[i].asks && rows[i].denies ? "AccessDenied" : "");
        assert_int_equal(t_server_requests(h.hub), 1 + rows[i].asks + falls_back);
        assert_true(!falls_back || !strstr(t_server_request(h.hub, 2), "Range:"));
        assert_true(!rows[i].asks ||
                    (strstr(t_server_request(h.hub, 1), "/weights ") &&
                     strstr(t_server_request(h.hub, 1), "Range: bytes=0-0\r\n")));
        protobuf_c_message_free_unpacked(msg, NULL);
        t_server_stop(h.hub);
    }
    down(&l);
}

/* Another node begins a try, in a file system whose directories keep their times. */
static void begin_elsewhere(const char *volume)
{
    dc_autoclose int dir = open(volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct dc_err err = {0};
    struct stat st;

    assert_int_equal(fstat(dir, &st), 0);
    struct dc_work_directory work = DC_NO_WORK_DIRECTORY;
    assert_int_equal(dc_work_directory_open(&work, volume, "/elsewhere", "fill-1", &err), 0);
    assert_int_equal(mkdir(work.path, 0700), 0);
    dc_work_directory_close(&work);
    assert_int_equal(futimens(dir, (struct timespec[]){st.st_atim, st.st_mtim}), 0);
}

/*
 * The agent stops while it cannot detach. The next agent downloads the files again only if the
 * request differs or they were modified.
 */
TEST(filled_files_outlast_the_agent)
{
    enum { SAME, OTHER_MODE, TOUCHED, MARKED, CASES };

    for (int i = 0; i < CASES; i++) {
        struct agent_fixture f;
        struct fill_request r;
        struct hub_fill h;
        char path[160];

        agent_setup(&f);
        f.plugin.has_tree = f.plugin.lasting = true;
        f.plugin.fail_unstage = 1000;
        agent_start(&f);
        fill_request(&r, "fill-1", 1, false, "");
        ask_for_hub(&h, &r);
        begin_fill(&f, &r);
        assert_true(soon_there(f.plugin.kept));
        agent_stop(&f);
        snprintf(path, sizeof path, "%s/a", f.plugin.kept);
        if (i == TOUCHED)
            assert_int_equal(utimensat(AT_FDCWD, f.plugin.kept, (struct timespec[2]){0}, 0), 0);
        if (i == MARKED)
            begin_elsewhere(f.plugin.kept);
        h.files.file_mode = i == OTHER_MODE ? 0600 : 0;
        f.plugin.fail_unstage = 0;
        agent_start(&f);
        r.msg.generation = 2;
        begin_fill(&f, &r);
        expect_end(&f, "fill-1", NULL);
        assert_int_equal(t_server_requests(h.hub), i == SAME ? 2 : 4);
        assert_true(t_same(path, "abc", 3, 3));
        Decant__V1alpha1__FillStatus *status = call_list_one(&f, "fill-1");
        assert_true(status->written_files == 1 && status->durable_bytes == 3);
        free_status(status);
        agent_teardown(&f);
        t_server_stop(h.hub);
    }
}

static _Atomic ino_t foreign_directory;

int __real_fchmod(int fd, mode_t mode);
int __wrap_fchmod(int fd, mode_t mode);
int __wrap_fchmod(int fd, mode_t mode)
{
    struct stat st;

    if (fstat(fd, &st) != 0 || st.st_ino != foreign_directory)
        return __real_fchmod(fd, mode);
    errno = EPERM;
    return -1;
}

/* As in a worker pod that is not root. */
TEST(root_directory_may_belong_to_another_user)
{
    struct hub_fill h;
    struct local l;
    struct stat st;

    up(&l, "", 0);
    assert_int_equal(stat(l.volume, &st), 0);
    foreign_directory = st.st_ino;
    agent_start(&l.f);
    ask_for_hub(&h, ask(&l, "fill-1", 1, false));
    h.files.directory_mode = 0750;
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", NULL);
    Decant__V1alpha1__FillStatus *status = call_list_one(&l.f, "fill-1");
    assert_non_null(strstr(status->content->left_out, "root directory"));
    free_status(status);
    foreign_directory = 0;
    down(&l);
    t_server_stop(h.hub);
}

/*
 * A file system whose size differs from the PVC's is shared with others, so space may become
 * free.
 */
TEST(full_volume_is_retried_only_on_shared_storage)
{
    static const struct {
        const char *options;
        bool has_files, is_retried;
    } rows[] = {{"size=8m,nr_inodes=3", false, false},
                {"size=8m,nr_inodes=4", true, false},
                {"size=1m,nr_inodes=3", false, true},
                {"size=4g,nr_inodes=3", false, true},
                {"size=4g,nr_inodes=4", true, true}};

    if (!t_may_mount())
        skip_without("the permission to mount");
    struct t_tar tar = some_tar();

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct hub_fill h = {0};
        struct local l;

        up(&l, tar.data, tar.len);
        assert_int_equal(mount("none", l.volume, "tmpfs", 0, rows[i].options), 0);
        agent_start(&l.f);
        archive(ask(&l, "fill-1", 1, false));
        if (rows[i].has_files)
            ask_for_hub(&h, &l.r);
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", dc_err_reason(DC_NO_SPACE));
        Decant__V1alpha1__FillStatus *status = call_list_one(&l.f, "fill-1");
        assert_int_equal(umount2(l.volume, MNT_DETACH), 0);
        assert_int_equal(status->error->retryable, rows[i].is_retried);
        assert_true(rows[i].has_files || strstr(status->error->message, " inodes"));
        free_status(status);
        down(&l);
        if (h.hub)
            t_server_stop(h.hub);
    }
    free(tar.data);
}

TEST(two_sources_populate_separate_directories)
{
    static const char tree[] = "[" HUB_FILE("d/a") "]";
    static char url[] = "hf://o/n@" COMMIT,
                texts[][8] = {"one", "two", "hf_1", "hf_2", "../up"}, other[] = "folders:0";
    const struct t_reply list = {.body = tree, .len = sizeof tree - 1},
                         file = {.body = "abc", .len = 3}, no = {.status = 403};
    const struct t_reply script[] = {
        list, list,                           /* another version */
        list, list, list, file, list, no, no, /* the second fails */
        list, list, list, file, list, no, no, /* with other modes */
        list, list, list, file};
    struct t_server *hub = t_server_start(script, DC_LEN(script));
    Decant__V1alpha1__Files all = DECANT__V1ALPHA1__FILES__INIT,
                            own = DECANT__V1ALPHA1__FILES__INIT;
    Decant__V1alpha1__Folder folders[2], *both[] = {&folders[0], &folders[1]};
    Decant__V1alpha1__Source sources[2];
    Decant__V1alpha1__HttpSource https[2];
    char endpoint[128], path[160];
    struct local l;
    struct stat st;

    up(&l, "", 0);
    agent_start(&l.f);
    snprintf(endpoint, sizeof endpoint, "%s", t_server_url(hub, ""));
    own.endpoint = endpoint;
    for (size_t i = 0; i < 2; i++) {
        decant__v1alpha1__folder__init(&folders[i]);
        decant__v1alpha1__source__init(&sources[i]);
        decant__v1alpha1__http_source__init(&https[i]);
        folders[i].name = texts[0];
        folders[i].source = &sources[i];
        sources[i].kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
        sources[i].http = &https[i];
        sources[i].files = &own;
        https[i].url = url;
        https[i].password = texts[2 + i];
    }
    all.folders = both;
    all.n_folders = 2;
    ask(&l, "fill-1", 1, false)->source.files = &all;
    l.r.msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__FILES;
    refused(&l, &l.r, DC_BAD_INPUT, "no source or patterns in addition");
    l.r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND__NOT_SET;
    refused(&l, &l.r, DC_BAD_INPUT, "folders[1]: each folder needs a unique name");
    folders[1].name = texts[4];
    refused(&l, &l.r, DC_BAD_INPUT, "folders[1]: each folder needs a unique name");
    folders[1].name = texts[1];
    l.r.msg.validator = other;
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", "SourceChanged");
    other[0] = '\0';
    for (l.r.msg.generation = 2; l.r.msg.generation <= 4; l.r.msg.generation++) {
        all.directory_mode = l.r.msg.generation == 2 ? 0 : 0710;
        begin_fill(&l.f, &l.r);
        expect_end(&l.f, "fill-1", l.r.msg.generation < 4 ? "AccessDenied" : NULL);
    }
    for (size_t i = 0; i < 2; i++) {
        snprintf(path, sizeof path, "%s/%s/d/a", l.volume, texts[i]);
        assert_true(t_same(path, "abc", 3, 3));
        snprintf(path, sizeof path, "%s/%s", l.volume, texts[i]);
        assert_true(stat(path, &st) == 0 && (st.st_mode & 07777) == 0710);
    }
    Decant__V1alpha1__FillStatus *status = call_list_one(&l.f, "fill-1");
    assert_true(status->total_files == 2 && status->written_files == 2 &&
                status->durable_bytes == 6 && status->resumed_bytes == 3);
    free_status(status);
    assert_non_null(strstr(t_server_request(hub, 12), "Bearer hf_1\r\n"));
    assert_non_null(strstr(t_server_request(hub, 19), "Bearer hf_2\r\n"));
    snprintf(path, sizeof path, "%s/.decant-folders", l.volume);
    assert_false(there(path));
    down(&l);
    t_server_stop(hub);
}

/* A complete directory is not downloaded again, unless the selection of files changes. */
TEST(a_folder_may_be_a_repository_of_a_cache)
{
    static const char tree[] = "[" HUB_FILE("a") "]";
    static char url[] = "hf://o/n@" COMMIT, name[] = "models--o--n", layout[] = "hub-cache";
    const struct t_reply list = {.body = tree, .len = sizeof tree - 1};
    const struct t_reply script[] = {list, list, {.body = "abc", .len = 3}};
    struct t_server *hub = t_server_start(script, DC_LEN(script));
    Decant__V1alpha1__Files all = DECANT__V1ALPHA1__FILES__INIT, own = all;
    Decant__V1alpha1__Folder folder = DECANT__V1ALPHA1__FOLDER__INIT, *folders = &folder;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__HttpSource http = DECANT__V1ALPHA1__HTTP_SOURCE__INIT;
    char endpoint[128], path[256];
    struct local l;

    up(&l, "", 0);
    agent_start(&l.f);
    snprintf(endpoint, sizeof endpoint, "%s", t_server_url(hub, ""));
    own.endpoint = endpoint;
    own.layout = layout;
    http.url = url;
    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
    source.http = &http;
    source.files = &own;
    folder.name = name;
    folder.source = &source;
    all.folders = &folders;
    all.n_folders = 1;
    ask(&l, "fill-1", 1, false)->source.files = &all;
    l.r.msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__FILES;
    l.r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND__NOT_SET;
    begin_fill(&l.f, &l.r);
    expect_end(&l.f, "fill-1", NULL);
    snprintf(path, sizeof path, "%s/%s/snapshots/" COMMIT "/a", l.volume, name);
    assert_true(there(path));
    t_server_stop(hub);
    down(&l);
}

int main(void)
{
    dc_rpc_init();
    const int failed = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return failed;
}
