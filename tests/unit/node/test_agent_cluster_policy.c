// SPDX-License-Identifier: Apache-2.0
/*
 * test_agent_cluster_policy.c - every kind of request obeys the cluster's addresses and proxy.
 *
 * The agent's own options allow 127.0.0.0/8, and the cluster denies 127.0.0.2. This program also
 * runs as the sandboxed child.
 */
#include "agent_fixture.h"

#include <arpa/inet.h>
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/crypto/checksum_list.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "lib/test.h"
#include "node/request_source.h"
#include "node/tasks/tasks.h"
#include "rpc/redact.h"
#include "rpc/rpc.h"
#include "sandbox/network.h"
#include "sandbox/sandbox.h"

#define CONTENT(name) DECANT__V1ALPHA1__CONTENT_TYPE__##name
#define DENIED        "127.0.0.2"
#define REFUSAL       "refused by the cluster's address policy (" DENIED ")"
#define IMAGE_NAME    "/a/b:1?platform=linux/amd64&tls=off"
#define PASSWORD      "proxy-password"

static char image[1 << 20];
static const struct t_reply image_reply = {.body = image, .len = sizeof image, .etag = "\"1\""};

struct scene {
    struct agent_fixture f;
    enum dc_sandboxing mode;
    int listener; /* At the denied address. Nobody may connect to it. */
    char denied_host[32];
    int64_t generation;

    char url[256], endpoint[64];
    char *deny;
    Decant__V1alpha1__ClusterPolicy cluster;
    Decant__V1alpha1__RegistrySource registry;
    Decant__V1alpha1__Files files;
    struct fill_request r;
};

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* The fields are not const, but are only read. */
}

static int open_scene(void **state, enum dc_sandboxing mode)
{
    static struct scene s;
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = inet_addr(DENIED)};
    socklen_t len = sizeof at;

    s = (struct scene){.mode = mode,
                       .listener =
                           socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0),
                       .deny = text(DENIED),
                       .cluster = DECANT__V1ALPHA1__CLUSTER_POLICY__INIT};
    assert_int_equal(bind(s.listener, (struct sockaddr *)&at, len), 0);
    assert_int_equal(listen(s.listener, 8), 0);
    assert_int_equal(getsockname(s.listener, (struct sockaddr *)&at, &len), 0);
    (void)snprintf(s.denied_host, sizeof s.denied_host, DENIED ":%u", ntohs(at.sin_port));
    s.cluster.deny = &s.deny;
    s.cluster.n_deny = 1;
    agent_setup(&s.f);
    s.f.confinement = &s.mode;
    agent_start(&s.f);
    *state = &s;
    return 0;
}

static int open_sandboxed(void **state)
{
    return open_scene(state, DC_SANDBOXING_AUTO);
}

static int open_in_process(void **state)
{
    return open_scene(state, DC_SANDBOXING_OFF);
}

static int close_scene(void **state)
{
    struct scene *s = *state;

    assert_int_equal(accept(s->listener, NULL, NULL), -1);
    assert_int_equal(errno, EAGAIN);
    assert_int_equal(close(s->listener), 0);
    agent_teardown(&s->f);
    return 0;
}

#define TEST_IN_BOTH_MODES(name)                               \
    static void name(struct scene *s);                         \
    TEST_WITH(name##_sandboxed, open_sandboxed, close_scene)   \
    {                                                          \
        name(*state);                                          \
    }                                                          \
    TEST_WITH(name##_in_process, open_in_process, close_scene) \
    {                                                          \
        name(*state);                                          \
    }                                                          \
    static void name(struct scene *s)

/* --- Requests --- */

static const char *get_host(struct t_server *server)
{
    return t_server_url(server, "") + strlen("http://");
}

/* Prepares the next generation of fill "job" from a server, with the cluster's policy. */
static void prepare_source(struct scene *s, const char *scheme, const char *host,
                           const char *path)
{
    (void)snprintf(s->url, sizeof s->url, "%s://%s%s", scheme, host, path);
    fill_request(&s->r, "job", ++s->generation, false, s->url);
    decant__v1alpha1__registry_source__init(&s->registry);
    decant__v1alpha1__files__init(&s->files);
    s->r.http.cluster_policy = s->registry.cluster_policy = &s->cluster;
    s->registry.image = s->url;
    if (strcmp(scheme, "docker") == 0) {
        s->r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_REGISTRY;
        s->r.source.registry = &s->registry;
    }
}

static void ask_for_files(struct scene *s)
{
    s->r.source.files = &s->files;
    s->r.msg.content_type = CONTENT(FILES);
}

/* Returns the error of the call, or the refusal of a probe. */
static struct dc_err call(struct scene *s, const char *method, const ProtobufCMessage *request)
{
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    if (dc_rpc_call(s->f.client, &decant__v1alpha1__fills__descriptor, method, request, 60000,
                    &reply, NULL, &err) == 0 &&
        strcmp(method, "ProbeSource") == 0) {
        const Decant__V1alpha1__ProbeSourceResponse *r = (const void *)reply;

        if (r->refusal)
            (void)dc_fail(&err, DC_DENIED, 0, "%s", r->refusal->message);
    }
    protobuf_c_message_free_unpacked(reply, NULL);
    return err;
}

static struct dc_err probe(struct scene *s, const char *checksum_file)
{
    Decant__V1alpha1__ProbeSourceRequest request = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;

    request.source = s->r.msg.source;
    request.content_type = s->r.msg.content_type;
    request.checksum_file = text(checksum_file);
    return call(s, "ProbeSource", &request.base);
}

static void expect_text(const struct scene *s, const char *message, const char *want)
{
    if (!strstr(message, want))
        fail_msg("%s: expected \"%s\" in \"%s\"", s->url, want, message);
}

static void expect_error(const struct scene *s, struct dc_err err, const char *want)
{
    expect_text(s, err.msg, want);
}

static void expect_failed_fill(struct scene *s, const char *want)
{
    begin_fill(&s->f, &s->r);
    Decant__V1alpha1__FillStatus *end = await_end(&s->f, "job");

    expect_text(s, end->error ? end->error->message : "", want);
    free_status(end);
}

static void expect_refused_source(struct scene *s)
{
    expect_error(s, probe(s, ""), REFUSAL);
    expect_failed_fill(s, REFUSAL);
}

/* --- Addresses --- */

TEST_IN_BOTH_MODES(every_kind_of_source_is_refused)
{
    static const struct {
        const char *scheme, *path;
        bool has_files;
    } rows[] = {{"http", "/disk.raw", false},
                {"nbd", "/disk", false},
                {"docker", IMAGE_NAME, false},
                {"s3+http", "/bucket/disk.raw", false},
                {"s3+http", "/bucket/backup/disk.decant-chain", false},
                {"s3+http", "/bucket/prefix/", true},
                {"docker", IMAGE_NAME, true}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        prepare_source(s, rows[i].scheme, s->denied_host, rows[i].path);
        if (rows[i].has_files)
            ask_for_files(s);
        expect_refused_source(s);
    }

    prepare_source(s, "hf", "owner", "/model");
    ask_for_files(s);
    (void)snprintf(s->endpoint, sizeof s->endpoint, "http://%s", s->denied_host);
    s->files.endpoint = s->endpoint;
    expect_refused_source(s);
}

TEST_IN_BOTH_MODES(a_directory_of_several_is_refused)
{
    Decant__V1alpha1__Folder folder = DECANT__V1ALPHA1__FOLDER__INIT, *folders = &folder;
    Decant__V1alpha1__Source outer = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__Files all = DECANT__V1ALPHA1__FILES__INIT;

    prepare_source(s, "s3+http", s->denied_host, "/bucket/prefix/");
    ask_for_files(s);
    folder.name = text("data");
    folder.source = &s->r.source;
    all.folders = &folders;
    all.n_folders = 1;
    outer.files = &all;
    s->r.msg.source = &outer;
    expect_refused_source(s);
}

TEST_IN_BOTH_MODES(redirects_and_token_servers_are_refused)
{
    char location[128], challenge[128];

    (void)snprintf(location, sizeof location, "Location: http://%s/a\r\n", s->denied_host);
    (void)snprintf(challenge, sizeof challenge,
                   "WWW-Authenticate: Bearer realm=\"http://%s/token\"\r\n", s->denied_host);
    const struct t_reply redirect = {.status = 302, .headers = location},
                         unauthorized = {.status = 401, .headers = challenge};
    struct t_server *redirector = t_server_start(&redirect, 1),
                    *registry = t_server_start(&unauthorized, 1);

    prepare_source(s, "http", get_host(redirector), "/disk.raw");
    expect_refused_source(s);
    prepare_source(s, "docker", get_host(redirector), IMAGE_NAME);
    expect_refused_source(s);
    prepare_source(s, "docker", get_host(registry), IMAGE_NAME);
    expect_refused_source(s);
    t_server_stop(registry);
    t_server_stop(redirector);
}

TEST_IN_BOTH_MODES(a_checksum_file_is_refused)
{
    char location[128];

    (void)snprintf(location, sizeof location, "Location: http://%s/SUMS\r\n", s->denied_host);
    const struct t_reply script[] = {image_reply, {.status = 302, .headers = location}};
    struct t_server *web = t_server_start(script, DC_LEN(script));

    prepare_source(s, "http", get_host(web), "/disk.raw");
    const struct dc_err err = probe(s, "SUMS");

    expect_error(s, err, "checksum file SUMS");
    expect_error(s, err, REFUSAL);
    s->r.msg.checksum = text(DC_CHECKSUM_IN_FILE "SUMS");
    expect_failed_fill(s, REFUSAL);
    expect_text(s, t_server_request(web, t_server_requests(web) - 1), "GET /SUMS ");
    t_server_stop(web);
}

static void expect_refused_export(struct scene *s, bool is_chain)
{
    Decant__V1alpha1__StartExportRequest request = DECANT__V1ALPHA1__START_EXPORT_REQUEST__INIT;
    Decant__V1alpha1__Destination to = DECANT__V1ALPHA1__DESTINATION__INIT;
    Decant__V1alpha1__PushExport push = DECANT__V1ALPHA1__PUSH_EXPORT__INIT;
    Decant__V1alpha1__ChainExport chain = DECANT__V1ALPHA1__CHAIN_EXPORT__INIT;

    if (s->r.source.kind_case == DECANT__V1ALPHA1__SOURCE__KIND_REGISTRY) {
        to.kind_case = DECANT__V1ALPHA1__DESTINATION__KIND_REGISTRY;
        to.registry = &s->registry;
    } else {
        to.kind_case = DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET;
        to.bucket = &s->r.http;
    }
    push.destination = chain.destination = &to;
    if (is_chain) {
        request.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_CHAIN;
        request.chain = &chain;
    } else {
        request.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_PUSH;
        request.push = &push;
    }
    request.export_id = s->r.msg.fill_id;
    request.generation = s->generation;
    request.claim = s->r.msg.claim;
    request.volume = &s->r.volume;
    const struct dc_err err = call(s, "StartExport", &request.base);

    assert_string_equal(err.msg, "");
    struct dc_job *job = dc_table_find(s->f.agent->table, "job");
    struct dc_job_status v;

    for (dc_job_get_status(s->f.agent->table, job, &v); !dc_phase_ended(v.phase);
         dc_job_get_status(s->f.agent->table, job, &v))
        dc_job_wait(s->f.agent->table, job, v.version, 100);
    dc_job_unref(s->f.agent->table, job);
    expect_error(s, v.err, REFUSAL);
}

TEST_IN_BOTH_MODES(every_kind_of_export_is_refused)
{
    write_file(s->f.plugin.kept, image, sizeof image);
    s->f.plugin.lasting = true;
    prepare_source(s, "s3+http", s->denied_host, "/bucket/disk.zst");
    expect_refused_export(s, false);
    prepare_source(s, "s3+http", s->denied_host, "/bucket/backup/disk.decant-chain");
    expect_refused_export(s, true);
    prepare_source(s, "docker", s->denied_host, IMAGE_NAME);
    expect_refused_export(s, false);
}

TEST_IN_BOTH_MODES(every_bucket_call_is_refused)
{
    Decant__V1alpha1__StoreObjectRequest store = DECANT__V1ALPHA1__STORE_OBJECT_REQUEST__INIT;
    Decant__V1alpha1__LoadObjectRequest load = DECANT__V1ALPHA1__LOAD_OBJECT_REQUEST__INIT;
    Decant__V1alpha1__ReserveFolderRequest reserve =
        DECANT__V1ALPHA1__RESERVE_FOLDER_REQUEST__INIT;
    Decant__V1alpha1__ExtendLocksRequest extend = DECANT__V1ALPHA1__EXTEND_LOCKS_REQUEST__INIT;
    Decant__V1alpha1__SyncBackupsRequest sync = DECANT__V1ALPHA1__SYNC_BACKUPS_REQUEST__INIT;
    Decant__V1alpha1__FindBackupRequest find = DECANT__V1ALPHA1__FIND_BACKUP_REQUEST__INIT;
    const struct {
        const char *method;
        const ProtobufCMessage *request;
    } rows[] = {{"StoreObject", &store.base},  {"StoreLockedObject", &store.base},
                {"LoadObject", &load.base},    {"ReserveFolder", &reserve.base},
                {"ExtendLocks", &extend.base}, {"SyncBackups", &sync.base},
                {"FindBackup", &find.base}};

    prepare_source(s, "s3+http", s->denied_host, "/bucket/backup/owner");
    store.to = load.from = reserve.mark = extend.mark = sync.mark = find.mark = &s->r.source;
    store.data = (ProtobufCBinaryData){1, (uint8_t *)image};
    reserve.owner = extend.owner = sync.owner = text("me");
    sync.schedule = find.name = text("nightly");
    extend.until = time(NULL) + 3600;
    sync.limit = 1;
    sync.lists_releases = true;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_err err = call(s, rows[i].method, rows[i].request);

        if (!strstr(err.msg, REFUSAL))
            fail_msg("%s: \"%s\"", rows[i].method, err.msg);
    }
}

/* The child refuses an address by itself, so only a direct call shows that the broker does too. */
TEST_WITH(the_broker_refuses_the_address_too, open_in_process, close_scene)
{
    struct scene *s = *state;
    DC_AUTO(dc_packed_done) struct dc_packed storage = {0};
    struct dc_source_spec spec;
    union sandbox_address to = {0};
    socklen_t len = sizeof to.ip.v4;
    struct dc_err err = {0};

    prepare_source(s, "http", s->denied_host, "/disk.raw");
    assert_int_equal(dc_request_source(&s->r.source, CONTENT(KUBEVIRT), &s->f.agent->policy,
                                       &spec, &storage, &err),
                     0);
    assert_int_equal(getsockname(s->listener, &to.ip.any, &len), 0);
    struct sandbox_network *broker = sandbox_network_new(&spec);

    assert_non_null(broker);
    assert_int_equal(sandbox_network_connect(broker, &to), -1);
    assert_int_equal(errno, EACCES);
    sandbox_network_free(broker);
}

/* In the sandbox, the broker has to accept the exception too. */
TEST_IN_BOTH_MODES(the_cluster_lifts_a_built_in_restriction)
{
    struct t_server *web = t_server_start(&image_reply, 1);
    char *allow = text("127.0.0.1");

    agent_stop(&s->f);
    s->f.no_loopback = true;
    agent_start(&s->f);
    prepare_source(s, "http", get_host(web), "/disk.raw");
    expect_failed_fill(s, "refused by the cluster's address policy (127.0.0.0/8)");
    assert_int_equal(t_server_connections(web), 0);

    s->cluster.allow = &allow;
    s->cluster.n_allow = 1;
    prepare_source(s, "http", get_host(web), "/disk.raw");
    begin_fill(&s->f, &s->r);
    expect_end(&s->f, "job", NULL);
    t_server_stop(web);
}

TEST_WITH(an_invalid_policy_starts_no_job, open_in_process, close_scene)
{
    struct scene *s = *state;

    s->deny = text("127.0.0.2/33");
    prepare_source(s, "s3+http", s->denied_host, "/bucket/disk.raw");
    const struct dc_err err = call(s, "StartFill", &s->r.msg.base);

    assert_int_equal(err.kind, DC_BAD_INPUT);
    expect_error(s, err, "\"127.0.0.2/33\" in the deny list of the cluster's policy");
    assert_null(call_list_one(&s->f, "job"));
    expect_error(s, probe(s, ""), "in the deny list of the cluster's policy");
}

/* --- Proxies --- */

static void expect_no_stored_password(const struct scene *s)
{
    char pattern[128];
    glob_t found = {0};

    (void)snprintf(pattern, sizeof pattern, "%s/*.*", s->f.state);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        static char content[1 << 16];
        FILE *file = fopen(found.gl_pathv[i], "re");

        assert_non_null(file);
        const size_t len = fread(content, 1, sizeof content, file);

        assert_true(feof(file));
        assert_int_equal(fclose(file), 0);
        assert_null(memmem(content, len, PASSWORD, strlen(PASSWORD)));
    }
    globfree(&found);
}

static void expect_no_logged_password(const ProtobufCMessage *request)
{
    dc_autofree uint8_t *packed = malloc(protobuf_c_message_get_packed_size(request));
    dc_autobuf struct dc_buf line = DC_BUF(1 << 16);

    assert_non_null(packed);
    dc_redact_text(request->descriptor, packed, protobuf_c_message_pack(request, packed),
                   &line);
    assert_non_null(strstr(line.data, "http_proxy:<hidden>"));
    assert_null(strstr(line.data, PASSWORD));
}

/* The agent's environment has no_proxy=*. The proxy itself may be at a denied address. */
TEST_IN_BOTH_MODES(the_clusters_proxy_is_used_for_allowed_addresses)
{
    struct t_reply held = image_reply;

    held.hold_after = 1;
    struct t_server *proxy = t_server_start(&held, 1);
    char proxy_url[128];

    (void)snprintf(proxy_url, sizeof proxy_url, "http://me:" PASSWORD "@%s", get_host(proxy));
    s->cluster.http_proxy = proxy_url;
    prepare_source(s, "http", s->denied_host, "/disk.raw");
    expect_refused_source(s);
    assert_int_equal(t_server_connections(proxy), 0);

    s->deny = text("127.0.0.1");
    prepare_source(s, "http", s->denied_host, "/disk.raw");
    expect_no_logged_password(&s->r.msg.base);
    begin_fill(&s->f, &s->r);
    expect_no_stored_password(s);
    /* Repeating the request starts no second job, even if the policy has changed. */
    s->deny = text(DENIED);
    begin_fill(&s->f, &s->r);
    t_server_go(proxy);
    expect_end(&s->f, "job", NULL);
    assert_int_equal(s->f.plugin.stages, 2);
    expect_text(s, t_server_request(proxy, 0), s->url);
    expect_text(s, t_server_request(proxy, 0), "Proxy-Authorization: Basic ");
    expect_no_stored_password(s);
    t_server_stop(proxy);
}

int main(int argc, char **argv)
{
    dc_sandboxed_main(argc, argv, dc_agent_tasks);
    if (setenv("no_proxy", "*", 1) != 0)
        return 1;
    memset(image, 0xa5, sizeof image);
    dc_rpc_init();
    const int failed = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return failed;
}
