// SPDX-License-Identifier: Apache-2.0
/*
 * roundtrip_agent - what an agent and the controller do to a volume, without a cluster between them. A VOLUME is a device or a
 * directory, and the login of the bucket is that of s3.sh.
 *
 *     store VOLUME DESTINATION MANIFESTS   export it to spec.destination, given as JSON, and write the manifests to that file
 *     download VOLUME FILE URL MANIFESTS   save its qcow2 or tar file; the manifests import that from URL, as the gateway's do
 *     recover MANIFESTS VOLUME [NAME]      probe the first Import, or that with this name, and fill the volume from it
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/files.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "exports/manifests/manifests.h"
#include "kube/yaml_parse.h"
#include "lib/test.h"
#include "roundtrip_controller.h"
#include "shared/source_spec/source_spec.h"
#include "unit/node/agent_fixture.h"

#define ID    "fill-1"
#define TOKEN "secret"

static char **words; /* the arguments after the command */
static char user[] = "reader", password[] = "let/me+in";
static const struct dc_credentials login = {.user = user, .password = password};

static char *text(const char *s)
{
    return (char *)(uintptr_t)s; /* the fields are not const, but are only read */
}

static void must(int rc, const struct dc_err *err)
{
    if (rc != 0)
        fail_msg("%s", err->msg);
}

static void write_text(const char *path, char *taken)
{
    assert_non_null(taken);
    write_file(path, taken, strlen(taken));
    free(taken);
}

static void start_agent(struct agent_fixture *f, struct fill_request *r, const char *volume,
                        bool lends)
{
    struct stat st;

    assert_int_equal(stat(volume, &st), 0);
    agent_setup(f);
    f->local = volume;
    f->local_lends = lends;
    agent_start(f);
    fill_request(r, ID, 1, S_ISBLK(st.st_mode), "");
}

/* --- Exporting --- */

struct exporting {
    struct agent_fixture f;
    struct fill_request r;
};

/* `action` is a request in which only the action is set. */
static void begin_export(struct exporting *x, const char *volume,
                         const Decant__V1alpha1__StartExportRequest *action)
{
    Decant__V1alpha1__StartExportRequest request = *action;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    *x = (struct exporting){0};
    start_agent(&x->f, &x->r, volume, true);
    request.export_id = text(ID);
    request.generation = 1;
    request.claim = x->r.msg.claim;
    request.volume = &x->r.volume;
    must(dc_rpc_call(x->f.client, &decant__v1alpha1__fills__descriptor, "StartExport",
                     &request.base, 60000, &reply, NULL, &err),
         &err);
    protobuf_c_message_free_unpacked(reply, NULL);
}

static const json_t *report_export(struct exporting *x, json_t *export)
{
    Decant__V1alpha1__ExportStatus *reported = get_export(&x->f, ID);
    const json_t *status = record_export_status(export, reported);

    free_export(reported);
    return status;
}

TEST(store)
{
    dc_autojson json_t *export =
        json_pack("{s{s{ss} so}}", "spec", "source", "kind", "WorkloadSnapshot", "destination",
                  json_loads(words[1], 0, NULL));
    Decant__V1alpha1__StartExportRequest *request = make_push_request(export, &login);
    struct dc_err err = {0};
    struct exporting x;

    begin_export(&x, words[0], request);
    protobuf_c_message_free_unpacked(&request->base, NULL);
    expect_end(&x.f, ID, NULL);
    if (dc_json_str(
            export,
            "spec.destination.changesSince")) { /* the record outlives the agent that made it */
        agent_stop(&x.f);
        agent_start(&x.f);
    }
    (void)report_export(&x, export);
    agent_teardown(&x.f);
    write_text(words[2], dc_ex_manifests_make(export, &err));
}

/* Until the agent has mapped the disk, its responses are "not ready" and contain no data. */
static void save_file(struct agent_fixture *f, const char *format, const char *path)
{
    Decant__V1alpha1__ReadExportRequest req = DECANT__V1ALPHA1__READ_EXPORT_REQUEST__INIT;
    FILE *file = fopen(path, "we");
    bool whole = false;

    assert_non_null(file);
    req.fill_id = text(ID);
    req.token = text(TOKEN);
    req.format = text(format);
    req.length = UINT32_MAX;
    while (!whole) {
        ProtobufCMessage *reply = NULL;
        struct dc_err err = {0};

        must(dc_rpc_call(f->client, &decant__v1alpha1__exports__descriptor, "ReadExport",
                         &req.base, 60000, &reply, NULL, &err),
             &err);
        const Decant__V1alpha1__ReadExportResponse *r = (const void *)reply;
        assert_int_equal(
            dc_file_write_at(fileno(file), r->data.data, r->data.len, req.offset + r->zeros),
            r->data.len);
        req.offset += r->zeros + r->data.len;
        whole = r->ready && req.offset == r->total;
        protobuf_c_message_free_unpacked(reply, NULL);
    }
    assert_int_equal(ftruncate(fileno(file), (off_t)req.offset), 0);
    assert_int_equal(fclose(file), 0);
}

TEST(download)
{
    dc_autojson json_t *export =
        json_pack("{s{s{ss}}}", "spec", "source", "kind", "WorkloadSnapshot");
    Decant__V1alpha1__StartExportRequest request = DECANT__V1ALPHA1__START_EXPORT_REQUEST__INIT;
    Decant__V1alpha1__ServeExport serve = DECANT__V1ALPHA1__SERVE_EXPORT__INIT;
    char token[DC_DIGEST_TEXT] = "sha256:";
    struct dc_err err = {0};
    struct exporting x;

    must(dc_sha256_hex(TOKEN, strlen(TOKEN), token + strlen(token), &err), &err);
    serve.version = text("1");
    serve.token_digest = token;
    request.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_SERVE;
    request.serve = &serve;
    begin_export(&x, words[0], &request);
    wait_phase(&x.f, ID, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    const json_t *content =
        json_array_get(json_object_get(report_export(&x, export), "contents"), 0);
    const bool tree = dc_json_text_is(content, "contentType", "archive");
    save_file(&x.f, tree ? "tar" : "qcow2", words[1]);
    free_status(call_cancel(&x.f, ID, 1, &err));
    agent_teardown(&x.f);

    json_t *exact = json_object_get(content, "exact");
    assert_true(tree || dc_json_put(exact, "format", json_string("qcow2")));
    dc_autojson json_t *import =
        json_pack("{ss s{s{ss} sO ss* sO}}", "kind", "Import", "spec", "s3", "url", words[2],
                  "contentType", json_object_get(content, "contentType"), "deviceNodes",
                  tree ? "create" : NULL, "exact", exact);
    dc_autofree char *line = dc_json_text(import);
    write_text(words[3], dc_asprintf("# Left out of data: %s\n---\n%s\n",
                                     dc_json_text_or_empty(content, "leftOut"), line));
}

/* --- Importing --- */

static json_t *find_import(const char *path, const char *name)
{
    static char all[65536] = "\n";
    FILE *file = fopen(path, "re");

    assert_non_null(file);
    assert_in_range(fread(all + 1, 1, sizeof all - 2, file), 1, sizeof all - 3);
    assert_int_equal(fclose(file), 0);
    for (const char *at = strstr(all, "\n---\n"), *end; at; at = end) {
        dc_autojson json_t *object = NULL;
        struct dc_err err = {0};

        end = strstr(at + 1, "\n---\n");
        must(dc_yaml_parse(at, end ? (size_t)(end - at) : strlen(at), &object, &err), &err);
        if (dc_json_text_is(object, "kind", "Import") &&
            (!name || dc_json_text_is(object, "metadata.name", name)))
            return dc_steal(object);
    }
    fail_msg("%s has no such Import", path);
    return NULL;
}

static void probe_source(struct agent_fixture *f, struct dc_source_message *source)
{
    Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    req.source = &source->source;
    req.content_type = source->content;
    must(dc_rpc_call(f->client, &decant__v1alpha1__fills__descriptor, "ProbeSource", &req.base,
                     60000, &reply, NULL, &err),
         &err);
    const Decant__V1alpha1__ProbeSourceResponse *r = (const void *)reply;
    if (r->refusal)
        fail_msg("the probe refuses it: %s", r->refusal->message);
    protobuf_c_message_free_unpacked(reply, NULL);
}

TEST(recover)
{
    dc_autojson json_t *import = find_import(words[0], words[2]);
    const json_t *spec = json_object_get(import, "spec");
    struct dc_source_message source = {0};
    struct agent_fixture f;
    struct fill_request r;

    start_agent(&f, &r, words[1], false);
    dc_source_message(spec, &login, NULL, &source);
    probe_source(&f, &source);
    r.msg.source = &source.source;
    r.msg.content_type = source.content;
    r.msg.device_nodes = source.device_nodes;
    r.msg.checksum = text(dc_json_text_or_empty(spec, "checksum"));
    begin_fill(&f, &r);
    expect_end(&f, ID, NULL);
    Decant__V1alpha1__FillStatus *status = call_list_one(&f, ID);
    if (status->content)
        fail_msg("%s", status->content->left_out);
    free_status(status);
    agent_teardown(&f);
}

int main(int argc, char **argv)
{
    if (argc < 4)
        return 2;
    words = argv + 2;
    cmocka_set_test_filter(argv[1]);
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
