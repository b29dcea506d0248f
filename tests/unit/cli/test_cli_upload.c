// SPDX-License-Identifier: Apache-2.0
/* test_cli_upload.c - the file, objects, gateway and port-forward of decant upload. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "base/volume/extents.h"
#include "cli/common/find_installation.h"
#include "cli/transfer/upload.h"
#include "decant/cleanup.h"
#include "lib/http_server.h"
#include "lib/test.h"

#define BODY(text)  .body = (text), .len = sizeof(text) - 1
#define HELLO       "hello, volume"
#define JSON_HEADER "Content-Type: application/json\r\n"

static char path[] = "/tmp/dc-upload-XXXXXX";

static void write_file(const char *text)
{
    FILE *f = fopen(path, "w");

    assert_true(f && fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

TEST(the_port_is_parsed_from_kubectl_output)
{
    static const struct {
        const char *line;
        uint16_t port;
    } cases[] = {{"Forwarding from 127.0.0.1:40123 -> 8443\n", 40123},
                 {"warning\nForwarding from 127.0.0.1:1 -> 8443\nmore", 1},
                 {"Forwarding from 127.0.0.1:4012", 0},
                 {"Forwarding from 127.0.0.1:70000 -> 8443\n", 0},
                 {"Forwarding from 127.0.0.1:-1 -> 8443\n", 0},
                 {"Forwarding from [::1]:40123 -> 8443\n", 0},
                 {"error: services \"decant-gateway\" not found", 0},
                 {"", 0}};

    for (size_t i = 0; i < DC_LEN(cases); i++)
        assert_int_equal(cli_forward_parse_port(cases[i].line), cases[i].port);
}

TEST(gateway_responses_are_parsed_even_if_not_json)
{
    static const char good[] = "{\"offset\":5,\"length\":9,\"ready\":true,\"filled\":false}";
    static const char bad[] =
        "{\"reason\":\"Busy\",\"message\":\"somebody else\",\"offset\":-4}";
    static const char page[] = "<html>a proxy</html>";
    struct cli_gateway_reply s = {0};

    cli_gateway_reply_parse(good, sizeof good - 1, &s);
    assert_true(s.ready && !s.filled && !s.busy);
    assert_int_equal(s.offset, 5);
    assert_int_equal(s.length, 9);
    cli_gateway_reply_parse(bad, sizeof bad - 1, &s);
    assert_string_equal(s.reason, "Busy");
    assert_string_equal(s.message, "somebody else");
    assert_int_equal(s.offset, 0);
    s = (struct cli_gateway_reply){0};
    cli_gateway_reply_parse(page, sizeof page - 1, &s);
    assert_string_equal(s.message, page);
    assert_string_equal(s.reason, "");
}

static bool record_progress(void *arg, uint64_t done)
{
    *(uint64_t *)arg = done;
    return true;
}

static bool cancel_checksum(void *arg, uint64_t done)
{
    (void)arg, (void)done;
    return false;
}

TEST(a_file_has_a_checksum_and_a_fingerprint)
{
    struct cli_upload_file a, b;
    struct dc_err err = {0};
    char digest[DC_DIGEST_TEXT], part[64], mark[CLI_UPLOAD_FINGERPRINT_SIZE];
    uint64_t done = 0;

    write_file(HELLO);
    assert_int_equal(cli_upload_file_open(path, &a, &err), 0);
    assert_int_equal(a.size, strlen(HELLO));
    assert_int_equal(cli_upload_file_digest(&a, "md5", record_progress, &done, digest, &err),
                     0);
    assert_int_equal(done, strlen(HELLO));
    assert_memory_equal(digest, "md5:", 4);
    memcpy(part, digest, 40);
    assert_int_equal(cli_upload_file_digest(&a, part, record_progress, &done, digest, &err), 0);
    part[5] ^= 1;
    assert_int_equal(cli_upload_file_digest(&a, part, record_progress, &done, digest, &err),
                     -1);
    assert_int_equal(err.kind, DC_CORRUPT);
    dc_err_clear(&err);
    assert_int_equal(cli_upload_file_digest(&a, "crc32", record_progress, &done, digest, &err),
                     -1);
    dc_err_clear(&err);
    assert_int_equal(cli_upload_file_digest(&a, "md5", cancel_checksum, NULL, digest, &err),
                     -1);
    assert_int_equal(err.kind, DC_CANCELLED);
    dc_err_clear(&err);

    /* The same file has the same fingerprint, and a changed one has another. */
    assert_int_equal(cli_upload_file_open(path, &b, &err), 0);
    assert_string_equal(a.fingerprint, b.fingerprint);
    memcpy(mark, a.fingerprint, sizeof mark);
    cli_upload_file_close(&b);
    write_file("hello, Volume");
    const struct timespec same[2] = {{.tv_sec = 1}, {.tv_sec = 1}};
    assert_int_equal(utimensat(AT_FDCWD, path, same, 0), 0);
    assert_int_equal(cli_upload_file_open(path, &b, &err), 0);
    assert_string_not_equal(mark, b.fingerprint);
    /* A file that shrinks during the upload counts as changed. */
    assert_int_equal(truncate(path, 3), 0);
    assert_int_equal(cli_upload_file_read(&b, 3, part, sizeof part, &err), -1);
    assert_int_equal(err.kind, DC_CHANGED);
    cli_upload_file_close(&a);
    cli_upload_file_close(&b);
}

/* Reads all records in parts of `cap` bytes. Returns their length, or -1. */
static ssize_t read_records(const struct cli_upload_file *image, uint64_t from, size_t cap,
                            char *ret, struct dc_err *err)
{
    dc_autofree struct cli_extent_reader *r = cli_extent_reader_new(image, from);
    ssize_t len = 0, n;

    while ((n = cli_extent_reader_read(r, ret + len, cap, err)) > 0)
        len += n;
    return n < 0 ? -1 : len;
}

/* Compares the records with the file, and returns how much data they contain. */
static uint64_t check_records(const struct cli_upload_file *image, uint64_t from, size_t cap)
{
    static char records[128 * 1024];
    struct dc_err err = {0};
    const ssize_t len = read_records(image, from, cap, records, &err);
    uint64_t data = 0;

    for (const char *at = records; at < records + len;) {
        struct dc_extent e;

        assert_int_equal(dc_extent_parse_header(at, from, image->size, &e, &err), 0);
        at += DC_EXTENT_HEADER_BYTES;
        for (from += e.zeros; e.len > 0; e.len--, from++, data++) {
            char byte;

            assert_int_equal(cli_upload_file_read(image, from, &byte, 1, &err), 1);
            assert_int_equal(*at++, byte);
        }
    }
    assert_int_equal(from, image->size);
    return data;
}

TEST(holes_and_written_zeros_are_not_sent)
{
    static char zeros[DC_MIB], records[64 * 1024];
    const off_t size = (off_t)(1024 * DC_GIB);
    dc_autoclose int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
    struct cli_upload_file image;
    struct dc_err err = {0};

    assert_int_equal(pwrite(fd, zeros, sizeof zeros, 0), sizeof zeros);
    assert_int_equal(pwrite(fd, "a", 1, 300000), 1);
    assert_int_equal(pwrite(fd, "b", 1, size / 2), 1);
    assert_int_equal(ftruncate(fd, size), 0);
    assert_int_equal(cli_upload_file_open(path, &image, &err), 0);
    assert_int_equal(check_records(&image, 0, 7), 2 * 4096);
    assert_int_equal(check_records(&image, 300001, 65536), 4096);
    assert_int_equal(check_records(&image, (uint64_t)size - 1, 65536), 0);
    assert_int_equal(cli_upload_wrap_file(&image, "disk", &err), 0);
    assert_int_equal(check_records(&image, 0, 65536), image.tar_header.len + (size_t)2 * 4096);

    /* The missing end of a file that has shrunk is no hole. */
    assert_int_equal(ftruncate(fd, size - 1), 0);
    assert_int_equal(read_records(&image, 0, 4096, records, &err), -1);
    assert_int_equal(err.kind, DC_CHANGED);
    cli_upload_file_close(&image);
}

TEST(a_file_that_is_written_to_never_yields_its_last_byte)
{
    static const struct {
        off_t size, written_at;
        bool is_wrapped;
    } rows[] = {{8192, 0, false}, {8192, 8192, false}, {8192, 0, true}, {DC_MIB, 0, false}};
    static char records[64 * 1024];

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autoclose int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
        const struct timespec old[2] = {{.tv_sec = 1}, {.tv_sec = 1}};
        struct cli_upload_file image;
        struct dc_err err = {0};

        /* The larger file ends with a hole, which is not read. */
        assert_int_equal(pwrite(fd, "a", 1, 8191), 1);
        assert_int_equal(ftruncate(fd, rows[i].size), 0);
        assert_int_equal(futimens(fd, old), 0);
        assert_int_equal(cli_upload_file_open(path, &image, &err), 0);
        assert_true(!rows[i].is_wrapped || cli_upload_wrap_file(&image, "dump", &err) == 0);
        const uint64_t last = image.tar_header.len + (uint64_t)rows[i].size - 1;

        assert_int_equal(fchmod(fd, 0640), 0); /* That changes no data. */
        assert_true(read_records(&image, last, 4096, records, &err) > 0);
        assert_int_equal(pwrite(fd, "b", 1, rows[i].written_at), 1);
        assert_int_equal(read_records(&image, last, 4096, records, &err), -1);
        assert_int_equal(err.kind, DC_CHANGED);
        dc_err_clear(&err);
        assert_int_equal(cli_upload_file_read(&image, last, records, 1, &err), -1);
        cli_upload_file_close(&image);
    }
}

TEST(only_a_refusal_of_extents_leads_to_a_plain_upload)
{
    static const struct {
        struct cli_gateway_reply reply;
        bool refuses;
    } rows[] = {
        {{.status = 412, .reason = "Unsupported"}, true},
        {{.status = 413, .reason = "ExtentsRefused"}, true},
        {{.status = 411}, true},
        {{.status = 501}, true},
        {{.status = 413, .reason = "VolumeTooSmall"}, false},
        {{.status = 409, .reason = "Busy"}, false},
        {{.status = 502}, false},
        {{.status = 0}, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++)
        assert_int_equal(cli_gateway_refuses_extents(&rows[i].reply), rows[i].refuses);
}

TEST(missing_empty_and_special_files_are_rejected)
{
    struct cli_upload_file i = {.fd = -1};
    struct dc_err err = {0};

    assert_int_equal(cli_upload_file_open("/nowhere/at/all", &i, &err), -1);
    assert_int_equal(err.kind, DC_NOT_FOUND);
    dc_err_clear(&err);
    assert_int_equal(cli_upload_file_open("/tmp", &i, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    dc_err_clear(&err);
    assert_int_equal(cli_upload_file_open("/dev/null", &i, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    dc_err_clear(&err);
    write_file("");
    assert_int_equal(cli_upload_file_open(path, &i, &err), -1);
    assert_non_null(strstr(err.msg, "empty"));
    cli_upload_file_close(&i);
}

TEST(the_pvc_and_the_upload_follow_the_options)
{
    struct cli_settings s = {.claim = "disk"};
    char claim_name[] = "disk", uid[] = "u-1";
    struct cli_upload_claim a = {.settings = &s,
                                 .ns = "shop",
                                 .claim = "disk",
                                 .upload = claim_name,
                                 .claim_uid = uid,
                                 .content = CLI_CONTENT_IMAGE,
                                 .pvc = {DC_KUBE_UPLOAD, "fast", true, 1 << 20, false}};

    dc_autojson json_t *claim = cli_make_pvc(&s, a.ns, &a.pvc);
    assert_string_equal(dc_json_str(claim, "spec.dataSourceRef.kind"), "Upload");
    assert_string_equal(dc_json_str(claim, "spec.volumeMode"), "Block");
    assert_string_equal(dc_json_str(claim, "spec.storageClassName"), "fast");
    assert_string_equal(dc_json_str(claim, "spec.resources.requests.storage"), "1Mi");
    assert_string_equal(dc_json_annotation(claim, DC_ANNOTATION_IMMEDIATE), "true");
    assert_non_null(dc_json_at(claim, "spec.selector.matchLabels"));
    dc_autojson json_t *upload = cli_upload_make_source(&a);
    assert_null(dc_json_str(upload, "spec.checksum"));
    assert_string_equal(dc_json_str(upload, "spec.contentType"), "kubevirt");
    assert_null(dc_json_str(upload, "spec.deviceNodes"));

    a.content = CLI_CONTENT_ARCHIVE;
    s.device_nodes = true;
    a.pvc = (struct cli_new_pvc){.source_kind = DC_KUBE_UPLOAD, .bytes = 1};
    s.access_mode = 1;
    a.checksum = "md5:x";
    dc_autojson json_t *tree = cli_make_pvc(&s, a.ns, &a.pvc),
                       *archive = cli_upload_make_source(&a);
    assert_string_equal(dc_json_str(tree, "spec.volumeMode"), "Filesystem");
    assert_null(dc_json_str(tree, "spec.storageClassName"));
    assert_string_equal(
        json_string_value(json_array_get(dc_json_at(tree, "spec.accessModes"), 0)),
        "ReadWriteMany");
    assert_string_equal(dc_json_str(archive, "spec.contentType"), "archive");
    assert_string_equal(dc_json_str(archive, "spec.deviceNodes"), "create");
    assert_string_equal(dc_json_str(archive, "spec.checksum"), "md5:x");
    a.observed = json_pack("{s{s{ss}}}", "metadata", "annotations",
                           "populator.cdi.kubevirt.io/upload-file", "13 1");
    assert_true(cli_upload_has_fingerprint(&a, "13 1"));
    assert_false(cli_upload_has_fingerprint(&a, "13 2"));
    json_decref(a.observed);
}

/* --- The gateway --- */

static void on_sent(void *arg, uint64_t upto)
{
    *(uint64_t *)arg = upto;
}

TEST(requests_to_the_gateway_resume_and_report_its_status)
{
    static const struct t_reply script[] = {
        {.headers = JSON_HEADER, BODY("{\"offset\":4,\"length\":13,\"ready\":true}")},
        {.headers = JSON_HEADER, BODY("{\"ok\":true,\"status\":200,\"reason\":\"Filled\"}")},
        {.status = 503, .headers = JSON_HEADER, BODY("{\"reason\":\"Unavailable\"}")},
        {.status = 412}};
    struct cli_session s = {0};
    struct cli_upload_file image;
    struct cli_gateway_reply answer;
    struct dc_err err = {0};
    uint64_t upto = 0;

    write_file(HELLO);
    assert_int_equal(cli_upload_file_open(path, &image, &err), 0);
    struct t_server *server = t_server_start(script, DC_LEN(script));
    assert_int_equal(dc_loop_new(&s.loop, &err), 0);
    struct cli_gateway d = {.session = &s,
                            .url = "http://gateway.invalid:7/v1/upload/n/u",
                            .connect_to = strstr(t_server_url(server, ""), "127."),
                            .token = "secret"};
    char to[64];
    (void)snprintf(to, sizeof to, "%s", d.connect_to);
    d.connect_to = to;
    assert_int_equal(dc_http_new(s.loop, &d.http, &err), 0);

    assert_int_equal(cli_gateway_get_status(&d, &answer, &err), 0);
    assert_int_equal(answer.status, 200);
    assert_int_equal(answer.offset, 4);
    const char *head = t_server_request(server, 0);
    assert_non_null(strstr(head, "GET /v1/upload/n/u HTTP/1.1\r\nHost: gateway.invalid:7\r\n"));
    assert_non_null(strstr(head, "\r\nAuthorization: Bearer secret\r\n"));

    struct cli_put put = {.image = &image, .from = 4, .sent = on_sent, .arg = &upto};
    assert_int_equal(cli_gateway_put(&d, &put, &answer, &err), 0);
    assert_int_equal(answer.status, 200);
    assert_int_equal(upto, 0); /* The gateway has responded before any data was sent. */
    head = t_server_request(server, 1);
    assert_non_null(strstr(head, "PUT /v1/upload/n/u HTTP/1.1\r\n"));
    assert_non_null(strstr(head, "\r\nContent-Range: bytes 4-12/13\r\n"));
    assert_non_null(strstr(head, "\r\nContent-Length: 9\r\n"));
    assert_non_null(strstr(head, "\r\nExpect: 100-continue\r\n"));

    put.from = 0;
    assert_int_equal(cli_gateway_put(&d, &put, &answer, &err), 0);
    assert_int_equal(answer.status, 503);
    assert_string_equal(answer.reason, "Unavailable");
    assert_null(strstr(t_server_request(server, 2), "Content-Range"));

    /* An older gateway would store the records of a PUT as the disk. */
    put.as_extents = true;
    assert_int_equal(cli_gateway_put(&d, &put, &answer, &err), 0);
    head = t_server_request(server, 3);
    assert_non_null(strstr(head, "PATCH /v1/upload/n/u HTTP/1.1\r\n"));
    assert_non_null(strstr(head, "\r\nContent-Range: bytes 0-12/13\r\n"));
    assert_non_null(strstr(head, "\r\nContent-Type: " DC_EXTENTS_TYPE "\r\n"));

    /* A failed connection is reported in the reply, so that the caller can retry. */
    t_server_stop(server);
    assert_int_equal(cli_gateway_get_status(&d, &answer, &err), 0);
    assert_int_equal(answer.status, 0);
    assert_int_equal(answer.err.kind, DC_REMOTE);
    s.interrupted = true;
    assert_int_equal(cli_gateway_get_status(&d, &answer, &err), -1);
    assert_int_equal(err.kind, DC_CANCELLED);
    dc_err_clear(&err);
    assert_int_equal(cli_pause(&s, 1000, &err), -1);
    cli_upload_file_close(&image);
    dc_http_free(d.http);
    dc_loop_free(s.loop);
}

/* --- kubectl port-forward --- */

TEST(kubectl_port_forward_is_started_and_its_errors_reported)
{
    static const struct {
        const char *script;
        const char *to; /* The local address, or NULL if the error `reported` is expected. */
        const char *reported;
    } cases[] = {
        {"echo 'Forwarding from 127.0.0.1:4711 -> 8443'; sleep 60", "127.0.0.1:4711", NULL},
        {"echo 'error: no such service' >&2; exit 1", NULL, "it ended: error: no such service"},
        {"echo 'error: pods is forbidden' >&2; exit 1", NULL,
         "the role decant-port-forward: error: pods is forbidden"},
    };
    const struct cli_settings settings = {.kubeconfig = "k", .context = "c"};
    const char *had = getenv("PATH");
    dc_autofree char *before = strdup(had ? had : "/usr/bin:/bin");
    char dir[] = "/tmp/dc-kubectl-XXXXXX", program[64], search[64];

    assert_non_null(mkdtemp(dir));
    (void)snprintf(program, sizeof program, "%s/kubectl", dir);
    (void)snprintf(search, sizeof search, "%s:/usr/bin:/bin", dir);
    (void)setenv("PATH", search, 1);
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct cli_session s = {0};
        struct cli_forward *f = NULL;
        struct dc_err err = {0};
        FILE *out = fopen(program, "w");

        assert_non_null(out);
        (void)fprintf(out, "#!/bin/sh\n%s\n", cases[i].script);
        (void)fchmod(fileno(out), 0755);
        (void)fclose(out);
        assert_int_equal(dc_loop_new(&s.loop, &err), 0);
        int rc = cli_forward_open(&s, &settings, "ns", &f, &err);
        assert_int_equal(rc, cases[i].to ? 0 : -1);
        if (cases[i].to)
            assert_string_equal(cli_forward_get_address(f), cases[i].to);
        else
            assert_non_null(strstr(err.msg, cases[i].reported));
        cli_forward_close(f);
        dc_loop_free(s.loop);
    }
    (void)setenv("PATH", before, 1);
    (void)unlink(program);
    (void)rmdir(dir);
}

static int make_path(void **state)
{
    (void)state;
    int fd = mkstemp(path);
    return fd >= 0 ? close(fd) : -1;
}

static int drop_path(void **state)
{
    (void)state;
    return unlink(path);
}

int main(void)
{
    return t_run_tests(make_path, drop_path);
}
