// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_source.c - how Import specs are validated, read and passed to agents.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "lib/test.h"
#include "shared/source_spec/source_spec.h"

static json_t *parse(const char *text)
{
    json_t *j = json_loads(text, 0, NULL);

    assert_non_null(j);
    return j;
}

struct check_row {
    const char *spec;
    enum dc_err_kind kind;
    const char *says;
};

static void check_rows(const struct check_row *rows, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        char text[512];
        struct dc_err err = {0};

        (void)snprintf(text, sizeof text, "%s", rows[i].spec);
        for (char *c = text; *c; c++)
            if (*c == '\'')
                *c = '"';
        dc_autojson json_t *spec = parse(text);
        int rc = dc_source_check("Import", spec, false, &err);
        if (err.kind != rows[i].kind || !strstr(err.msg, rows[i].says) ||
            (rc == 0) != (err.kind == DC_OK))
            fail_msg("%s: %s %s", text, dc_err_name(err.kind), err.msg);
        assert_null(strstr(err.msg, "pw")); /* The message must not contain the password. */
    }
}

TEST(invalid_import_specs_are_rejected_with_their_reason)
{
    static const struct check_row rows[] = {
        {"{'http':{'url':'http://h/a'}}", DC_OK, ""},
        {"{'contentType':'kubevirt','http':{'url':'https://h/a?x=@'}}", DC_OK, ""},
        {"{}", DC_BAD_INPUT, "exactly one"},
        {"{'http':{'url':'http://h/a'},'blank':{}}", DC_BAD_INPUT, "exactly one"},
        {"{'s3':{'url':'s3://b/k'}}", DC_OK, ""},
        {"{'contentType':'archive','s3':{'url':'https://h:9000/b/k.tar'}}", DC_OK, ""},
        {"{'s3':{'url':'s3://b'}}", DC_BAD_INPUT,
         "spec.s3: the url does not specify an object"},
        {"{'s3':{'url':'https://me:pw@h/b/k'}}", DC_BAD_INPUT, "spec.s3.secretRef"},
        {"{'s3':{'url':'s3://b/a/../k'}}", DC_BAD_INPUT, "two different keys"},
        {"{'s3':{'url':'s3://b/k '}}", DC_BAD_INPUT, "two different keys"},
        {"{'backup':{'url':'s3://b/./db'}}", DC_BAD_INPUT, "two different keys"},
        {"{'s3':{'url':'s3://b/./db/1/"
         "k.zst'},'exact':{'compression':'zstd'},'checksum':'md5:"
         "0123456789abcdef0123456789abcdef'}",
         DC_OK, ""},
        {"{'s3':{}}", DC_BAD_INPUT, "spec.s3: the url begins with"},
        {"{'gcs':{'url':'gs://b/o'}}", DC_OK, ""},
        {"{'gcs':{'url':'https://storage.googleapis.com/b/o'}}", DC_OK, ""},
        {"{'gcs':{'url':'s3://b/o'}}", DC_BAD_INPUT, "spec.gcs: the url begins with"},
        {"{'gcs':{}}", DC_BAD_INPUT, "spec.gcs"},
        {"{'registry':{}}", DC_BAD_INPUT, "spec.registry"},
        {"{'registry':{'url':'docker://r/a:1','platform':{'architecture':'arm64'}}}", DC_OK,
         ""},
        {"{'registry':{'url':'docker://r.x/a?platform=&tls=off'}}", DC_BAD_INPUT,
         "spec.registry"},
        {"{'registry':{'url':'oci-archive:x'}}", DC_UNSUPPORTED, "oci-archive"},
        {"{'contentType':'archive','registry':{'url':'docker://r/a'}}", DC_BAD_INPUT,
         "cannot provide an archive"},
        {"{'nbd':{}}", DC_BAD_INPUT, "spec.nbd.url"},
        {"{'nbd':{'url':' nbd://h/a\\n'}}", DC_OK, ""},
        {"{'registry':{'url':'docker://r/a:1\\n'}}", DC_OK, ""},
        {"{'nbd':{'url':'nbd+unix:///a?socket=/s'}}", DC_BAD_INPUT, "nbd:// or nbds://"},
        {"{'blank':{}}", DC_OK, ""},
        {"{'contentType':'files','s3':{'url':'s3://b'}}", DC_OK, ""},
        {"{'contentType':'files','gcs':{'url':'gs://b/f/'}}", DC_OK, ""},
        {"{'contentType':'files','registry':{'url':'docker://r/a'}}", DC_OK, ""},
        {"{'contentType':'files','registry':{'url':'docker://r/a','pullMethod':'node'}}",
         DC_BAD_INPUT, "cannot list"},
        {"{'contentType':'files','http':{'url':'http://h/a'}}", DC_OK, ""},
        {"{'contentType':'files','nbd':{'url':'nbd://h/a'}}", DC_BAD_INPUT, "cannot list"},
        {"{'contentType':'files','huggingFace':{'url':'s3://b/f'}}", DC_BAD_INPUT,
         "expected hf://"},
        {"{'contentType':'files','checksum':'x','s3':{'url':'s3://b'}}", DC_BAD_INPUT,
         "spec.checksum"},
        {"{'huggingFace':{'url':'hf://o/n'}}", DC_BAD_INPUT, "needs contentType files"},
        {"{'contentType':'archive','blank':{}}", DC_BAD_INPUT, "cannot provide an archive"},
        {"{'contentType':'archive','http':{'url':'http://h/a'}}", DC_OK, ""},
        {"{'contentType':'archive','deviceNodes':'create','http':{'url':'http://h/a'}}", DC_OK,
         ""},
        {"{'contentType':'archive','deviceNodes':'skip','http':{'url':'http://h/a'}}",
         DC_BAD_INPUT, "spec.deviceNodes is \"skip\": expected refuse or create"},
        {"{'contentType':'iso','http':{'url':'http://h/a'}}", DC_BAD_INPUT, "iso"},
        {"{'http':{}}", DC_BAD_INPUT, "spec.http.url"},
        {"{'http':{'url':'ftp://h/a'}}", DC_BAD_INPUT, "begins with \"ftp\": expected"},
        {"{'http':{'url':'u:secret@h/a'}}", DC_BAD_INPUT, "begins with \"u\": expected"},
        {"{'http':{'url':'http://user:pw@h/a'}}", DC_BAD_INPUT, "Secret"},
        {"{'http':{'url':'http://h/a','extraHeaders':['1','2','3','4','5','6','7','8','9','10',"
         "'11','12','13','14','15','16','17']}}",
         DC_BAD_INPUT, "more than 16"},
        {"{'http':{'url':'http://h/a','extraHeaders':['X-A: 1','host: b']}}", DC_BAD_INPUT,
         "the header Host cannot be set: the host is taken from the url"},
        {"{'http':{'url':'http://h/a','extraHeaders':['X-A: 1','hosts: b']}}", DC_OK, ""},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(invalid_spec_folders_are_rejected)
{
    static const struct check_row rows[] = {
        {"{'contentType':'files','folders':[{'name':'a','s3':{'url':'s3://b'}}]}", DC_OK, ""},
        {"{'folders':[{'name':'a','s3':{'url':'s3://b'}}]}", DC_BAD_INPUT,
         "with contentType files"},
        {"{'contentType':'files','folders':[{'name':'a/b','s3':{'url':'s3://b'}}]}",
         DC_BAD_INPUT, "spec.folders[0]: each folder needs a unique name"},
        {"{'contentType':'files','folders':[{'name':'a','s3':{'url':'s3://"
         "b'}},{'name':'a','s3':{'url':'s3://c'}}]}",
         DC_BAD_INPUT, "spec.folders[1]: each folder needs a unique name"},
        {"{'contentType':'files','folders':[{'name':'a','s3':{'url':'https://me:pw@h/b/'}}]}",
         DC_BAD_INPUT, "contains a user name"},
    };

    check_rows(rows, DC_LEN(rows));
}

TEST(invalid_clone_specs_are_rejected)
{
    static const struct {
        const char *spec, *wrong;
    } rows[] = {
        {"{\"source\":{\"kind\":\"PersistentVolumeClaim\",\"name\":\"a\"}}", NULL},
        {"{\"source\":{\"kind\":\"VolumeSnapshot\",\"name\":\"a\"},\"strategy\":\"csi\"}",
         NULL},
        {"{\"source\":{\"kind\":\"VolumeSnapshot\",\"name\":\"a\"},\"strategy\":\"dd\"}",
         "spec.strategy"},
        {"{\"source\":{\"kind\":\"Pod\",\"name\":\"a\"}}", "spec.source.kind"},
        {"{\"source\":{\"kind\":\"VolumeSnapshot\"}}", "spec.source.name"},
        {"{}", "spec.source.kind"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        dc_autojson json_t *spec = parse(rows[i].spec);
        struct dc_err err = {0};
        int rc = dc_source_check("Clone", spec, true, &err);

        assert_int_equal(rc, rows[i].wrong ? -1 : 0);
        if (rows[i].wrong)
            assert_non_null(strstr(err.msg, rows[i].wrong));
    }
}

TEST(unknown_kinds_and_invalid_uploads_are_rejected)
{
    dc_autojson json_t *spec = parse("{}");
    struct dc_err err = {0};

    assert_int_equal(dc_source_check("Other", spec, true, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "Other"));

    dc_autojson json_t *archive =
        parse("{\"contentType\":\"archive\",\"http\":{\"url\":\"http://h/a\"}}");
    dc_err_clear(&err);
    assert_int_equal(dc_source_check("Import", archive, true, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_non_null(strstr(err.msg, "Filesystem"));
    dc_err_clear(&err);
    assert_int_equal(dc_source_check("Upload", archive, true, &err), -1);
    assert_non_null(strstr(err.msg, "Filesystem"));
    dc_err_clear(&err);
    assert_int_equal(dc_source_check("Upload", archive, false, &err), 0);
}

TEST(the_content_type_reaches_the_agent_request)
{
    dc_autojson json_t *blank = parse("{\"blank\":{}}");
    dc_autojson json_t *archive =
        parse("{\"contentType\":\"archive\",\"http\":{\"url\":\"http://h/a\"}}");
    const struct dc_credentials none = {0};
    struct dc_source_message m = {0};

    dc_autojson json_t *unknown = json_pack("{s{ss}}", "ftp", "url", "ftp://host/disk");
    dc_source_message(unknown, &none, NULL, &m);
    assert_int_equal(m.source.kind_case, DECANT__V1ALPHA1__SOURCE__KIND__NOT_SET);
    dc_source_message(blank, &none, NULL, &m);
    assert_int_equal(m.source.kind_case, DECANT__V1ALPHA1__SOURCE__KIND_BLANK);
    assert_int_equal(m.content, DECANT__V1ALPHA1__CONTENT_TYPE__KUBEVIRT);
    m = (struct dc_source_message){0};
    dc_source_message(archive, &none, NULL, &m);
    assert_int_equal(m.source.kind_case, DECANT__V1ALPHA1__SOURCE__KIND_HTTP);
    assert_int_equal(m.content, DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE);
    assert_false(m.device_nodes);
    json_object_set_new(archive, "deviceNodes", json_string("refuse"));
    dc_source_message(archive, &none, NULL, &m);
    assert_false(m.device_nodes);
    json_object_set_new(archive, "deviceNodes", json_string("create"));
    dc_source_message(archive, &none, NULL, &m);
    assert_true(m.device_nodes);
}

#define INSECURE(hosts) "{\"spec\":{\"insecureRegistries\":[" hosts "]}}"

TEST(only_an_administrator_can_allow_a_registry_without_tls)
{
    static const struct {
        const char *given, *config, *tls;
    } rows[] = {
        {"r.example:5000", NULL, "tls=off"},
        {"r.example", INSECURE(""), "tls=on"},
        {"r.example", INSECURE("1,\"s.example\",\"r.example:5000\""), "tls=off"},
        {"r.example", INSECURE("\"r.example:500\""), "tls=on"},
    };
    dc_autojson json_t *spec =
        parse("{\"registry\":{\"url\":\"docker://r.example:5000/a:1\",\"secretRef\":\"s\","
              "\"certConfigMap\":\"c\",\"platform\":{\"architecture\":\"arm64\"}}}");
    const struct dc_credentials login = {.user = (char[]){"me"}, .password = (char[]){"pw"}};
    struct dc_source_message m = {0};
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];

    assert_int_equal(dc_list_source_credential_refs(spec, needs), 2);
    assert_string_equal(needs[0].name, "s");
    assert_string_equal(needs[0].image, "docker://r.example:5000/a:1");
    assert_int_equal(needs[1].kind, DC_NEEDS_CA);
    dc_source_message(spec, &login, NULL, &m);
    assert_int_equal(m.source.kind_case, DECANT__V1ALPHA1__SOURCE__KIND_REGISTRY);
    assert_non_null(
        strstr(m.registry.image, "docker://r.example:5000/a:1?platform=linux/arm64"));
    assert_non_null(strstr(m.registry.image, "tls=on"));
    assert_string_equal(m.registry.user, "me");
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_opt_list given = {.item = {rows[i].given}, .n = 1};
        dc_autojson json_t *config = rows[i].config ? parse(rows[i].config) : NULL;
        const struct dc_server_settings plain = {&given, config, NULL};

        m = (struct dc_source_message){0};
        dc_source_message(spec, &login, &plain, &m);
        assert_non_null(strstr(m.registry.image, rows[i].tls));
        assert_int_equal(m.source.connection && m.connection.insecure_skip_verify,
                         config && strcmp(rows[i].tls, "tls=off") == 0);
    }
}

TEST(the_import_proxy_and_its_ca_are_used)
{
    dc_autojson json_t *config =
        parse("{\"spec\":{\"importProxy\":{\"HTTPProxy\":\"http://p:1\",\"HTTPSProxy\":"
              "\"http://p:2\",\"noProxy\":\".svc\",\"trustedCAProxy\":\"ca\"}}}");
    dc_autojson json_t *web = parse("{\"http\":{\"url\":\"https://h/a\"}}");
    dc_autojson json_t *blank = parse("{\"blank\":{}}");
    const struct dc_credentials read = {.proxy_ca_pem = (char[]){"PEM"}};
    const struct dc_opt_list none = {0};
    const struct dc_server_settings hosts = {&none, config, NULL};
    struct dc_source_message m = {0};
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];

    assert_int_equal(dc_add_proxy_ca_ref(dc_import_proxy(config, web), "ours", needs, 0), 1);
    assert_string_equal(needs[0].name, "ca");
    assert_string_equal(needs[0].ns, "ours");
    assert_true(dc_ref_is_config_map(&needs[0]));
    dc_source_message(web, &read, &hosts, &m);
    assert_string_equal(m.source.connection->http_proxy, "http://p:1");
    assert_string_equal(m.source.connection->https_proxy, "http://p:2");
    assert_string_equal(m.source.connection->no_proxy, ".svc");
    assert_string_equal(m.source.connection->proxy_ca_bundle, "PEM");
    assert_false(m.source.connection->insecure_skip_verify);
    assert_null(dc_import_proxy(config, blank));
    json_object_set_new(config, "metadata", parse("{\"labels\":{\"cdi.kubevirt.io\":\"\"}}"));
    assert_null(dc_import_proxy(config, web));
}

/* An agent keeps the system's CAs only if the source has none of its own. */
TEST(the_system_cas_are_kept_if_requested)
{
    dc_autojson json_t *spec =
        json_pack("{sb s{ss}}", "trustSystemCAs", true, "http", "url", "https://h/a");
    dc_autojson json_t *map =
        json_pack("{s{ss}}", "data", "ca",
                  "-----BEGIN CERTIFICATE-----\nPROXY\n-----END CERTIFICATE-----\n");
    const struct dc_credential_ref proxy_ca = {.kind = DC_NEEDS_PROXY_CA, .name = "ca"};
    DC_AUTO(dc_credentials_done) struct dc_credentials c = {.ca_pem = strdup("OWN")};
    struct dc_source_message m = {0};

    dc_source_message(spec, &c, NULL, &m);
    assert_string_equal(m.http.ca_bundle, "");
    assert_string_equal(m.source.connection->proxy_ca_bundle, "OWN");
    assert_int_equal(dc_credentials_read_object(&c, &proxy_ca, map, &(struct dc_err){0}), 0);
    dc_source_message(spec, &c, NULL, &m);
    assert_non_null(strstr(m.connection.proxy_ca_bundle, "OWN"));
    assert_non_null(strstr(m.connection.proxy_ca_bundle, "PROXY"));
    json_object_del(spec, "trustSystemCAs");
    dc_source_message(spec, &c, NULL, &m);
    assert_string_equal(m.http.ca_bundle, "OWN");
    assert_null(strstr(m.connection.proxy_ca_bundle, "OWN"));
}

TEST(backups_accept_temporary_credentials)
{
    dc_autojson json_t *spec = parse("{\"backup\":{\"url\":\"s3://b\",\"secretRef\":\"s\"}}");
    dc_autojson json_t *secret =
        parse("{\"data\":{\"accessKeyId\":\"bWU=\",\"secretKey\":\"cHc=\","
              "\"sessionToken\":\"VA==\"}}");
    struct dc_credentials c = {0};
    struct dc_source_message m = {0};
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    struct dc_err err = {0};

    assert_int_equal(dc_list_source_credential_refs(spec, needs), 1);
    assert_int_equal(dc_credentials_read_object(&c, &needs[0], secret, &err), 0);
    dc_source_message(spec, &c, NULL, &m);
    assert_int_equal(m.http.n_headers, 1);
    assert_string_equal(m.http.headers[0], "x-amz-security-token: T");
    dc_credentials_done(&c);
}

TEST(alternative_key_names_in_secrets_are_accepted)
{
    static const char *const names[][3] = {
        {"username", "password", "sessionToken"},
        {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}};
    const struct dc_credential_ref need = {
        .kind = DC_NEEDS_CREDENTIALS, .name = "s", .is_s3 = true};

    for (size_t i = 0; i < DC_LEN(names); i++) {
        dc_autojson json_t *secret =
            json_pack("{s{ss ss ss}}", "data", names[i][0], "bWU=", names[i][1],
                      "cHc=", names[i][2], "VA==");
        struct dc_credentials c = {0};
        struct dc_err err = {0};

        assert_int_equal(dc_credentials_read_object(&c, &need, secret, &err), 0);
        assert_string_equal(c.user, "me");
        assert_string_equal(c.password, "pw");
        assert_string_equal(c.header[0], "x-amz-security-token: T");
        dc_credentials_done(&c);
    }
}

/* It is sent as an HTTP source with a rewritten URL. */
TEST(an_s3_source_gets_its_credentials_and_ca)
{
    dc_autojson json_t *spec =
        parse("{\"s3\":{\"url\":\"http://h:9000/b/k\",\"secretRef\":\"s\","
              "\"certConfigMap\":\"c\"}}");
    dc_autojson json_t *secret =
        parse("{\"data\":{\"accessKeyId\":\"bWU=\",\"secretKey\":\"cHc=\","
              "\"sessionToken\":\"VA==\"}}");
    struct dc_credentials c = {0};
    struct dc_source_message m = {0};
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    struct dc_err err = {0};

    assert_int_equal(dc_list_source_credential_refs(spec, needs), 2);
    assert_int_equal(needs[1].kind, DC_NEEDS_CA);
    assert_int_equal(dc_credentials_read_object(&c, &needs[0], secret, &err), 0);
    dc_source_message(spec, &c, NULL, &m);
    assert_int_equal(m.source.kind_case, DECANT__V1ALPHA1__SOURCE__KIND_HTTP);
    assert_string_equal(m.http.url, "s3+http://h:9000/b/k");
    assert_string_equal(m.http.user, "me");
    assert_string_equal(m.http.password, "pw");
    assert_int_equal(m.http.n_headers, 1);
    assert_string_equal(m.http.headers[0], "x-amz-security-token: T");
    dc_credentials_done(&c);
    json_object_del(json_object_get(secret, "data"), "secretKey");
    assert_int_equal(dc_credentials_read_object(&c, &needs[0], secret, &err), -1);
    assert_non_null(strstr(err.msg, "spec.s3.secretRef"));
}

TEST(a_hugging_face_source_gets_its_token_and_imports_files)
{
    dc_autojson json_t *spec = parse("{\"contentType\":\"files\",\"huggingFace\":{\"url\":\"hf:"
                                     "//o/n\",\"secretRef\":\"s\",\"layout\":\"hubCache\","
                                     "\"endpoint\":\"http://"
                                     "127.0.0.1:1\"},\"files\":{\"include\":[\"a\",\"b\"],"
                                     "\"exclude\":[\"c\"],\"fileMode\":288,"
                                     "\"directoryMode\":488,\"owner\":{\"uid\":0,\"gid\":7}}}");
    dc_autojson json_t *secret = parse("{\"data\":{\"token\":\"aGZfeAo=\"}}");
    struct dc_credentials c = {0};
    struct dc_source_message m = {0};
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    struct dc_err err = {0};

    assert_int_equal(dc_source_check("Import", spec, false, &err), 0);
    assert_int_equal(dc_list_source_credential_refs(spec, needs), 1);
    assert_int_equal(dc_credentials_read_object(&c, &needs[0], secret, &err), 0);
    dc_source_message(spec, &c, NULL, &m);
    assert_int_equal(m.content, DECANT__V1ALPHA1__CONTENT_TYPE__FILES);
    assert_string_equal(m.source.http->url, "hf://o/n");
    assert_string_equal(m.source.http->password, "hf_x");
    assert_string_equal(m.source.files->endpoint, "http://127.0.0.1:1");
    assert_string_equal(m.files.layout, "hub-cache");
    assert_string_equal(m.files.owner, "0:7");
    assert_true(m.files.n_include == 2 && m.files.n_exclude == 1);
    assert_true(m.files.file_mode == 0440 && m.files.directory_mode == 0750);
    dc_credentials_done(&c);
    assert_int_equal(dc_source_check("Import", spec, true, &err), -1);
    assert_non_null(strstr(err.msg, "volumeMode Filesystem"));
    dc_err_clear(&err);
    assert_int_equal(dc_source_check("Upload", spec, false, &err), -1);
}

TEST(a_gcs_source_gets_its_service_account_key)
{
    dc_autojson json_t *spec = parse("{\"gcs\":{\"url\":\"gs://b/o\",\"secretRef\":\"s\"}}");
    dc_autojson json_t *secret = parse("{\"data\":{\"credentials.json\":\"e30=\"}}");
    dc_autojson json_t *login = parse("{\"data\":{\"secretKey\":\"e30=\"}}");
    struct dc_credentials c = {0};
    struct dc_source_message m = {0};
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    struct dc_err err = {0};

    assert_int_equal(dc_list_source_credential_refs(spec, needs), 1);
    assert_int_equal(dc_credentials_read_object(&c, &needs[0], secret, &err), 0);
    dc_source_message(spec, &c, NULL, &m);
    assert_string_equal(m.http.url, "gs://b/o");
    assert_string_equal(m.http.user, "");
    assert_string_equal(m.http.password, "{}");
    dc_credentials_done(&c);
    assert_int_equal(dc_credentials_read_object(&c, &needs[0], login, &err), -1);
    assert_non_null(strstr(err.msg, "credentials.json"));
}

static const char full_spec[] =
    "{\"http\":{\"url\":\"https://h/"
    "a\",\"disk\":\"b.img\",\"secretRef\":\"login\",\"certConfigMap\":\"ca\","
    "\"extraHeaders\":[\"A: 1\"],\"secretExtraHeaders\":[\"h1\",\"h2\"]}}";

TEST(all_secrets_and_config_maps_of_a_source_are_listed)
{
    dc_autojson json_t *spec = parse(full_spec);
    dc_autojson json_t *plain = parse("{\"http\":{\"url\":\"http://h/a\"}}");
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];

    assert_int_equal(dc_list_source_credential_refs(plain, needs), 0);
    assert_int_equal(dc_list_source_credential_refs(spec, needs), 4);
    assert_int_equal(needs[0].kind, DC_NEEDS_CREDENTIALS);
    assert_string_equal(needs[0].name, "login");
    assert_int_equal(needs[1].kind, DC_NEEDS_CA);
    assert_string_equal(needs[3].name, "h2");

    dc_autojson json_t *volume =
        parse("{\"spec\":{\"csi\":{\"nodeStageSecretRef\":{\"name\":\"s\",\"namespace\":\"n\"},"
              "\"nodePublishSecretRef\":{\"name\":\"p\"}}}}");
    assert_int_equal(dc_add_volume_secret_refs(NULL, false, needs, 4), 4);
    assert_int_equal(dc_add_volume_secret_refs(volume, false, needs, 4),
                     5); /* the second has no namespace */
    assert_int_equal(needs[4].kind, DC_NEEDS_STAGE);
    assert_string_equal(needs[4].ns, "n");
}

#define PEM "-----BEGIN CERTIFICATE-----\\nAA==\\n-----END CERTIFICATE-----\\n"

TEST(secrets_and_config_maps_are_decoded_or_rejected)
{
    static const struct {
        enum dc_credential_ref_kind need;
        const char *object;
        enum dc_err_kind kind;
        const char *says;
    } rows[] = {
        {DC_NEEDS_CREDENTIALS, "{\"data\":{\"accessKeyId\":\"bWU=\",\"secretKey\":\"cHc=\"}}",
         DC_OK, ""},
        {DC_NEEDS_CREDENTIALS, "{\"data\":{\"accessKeyId\":\"bWU=\"}}", DC_NOT_FOUND,
         "secretKey"},
        {DC_NEEDS_CREDENTIALS, "{}", DC_NOT_FOUND, "accessKeyId"},
        {DC_NEEDS_CREDENTIALS, "{\"data\":{\"accessKeyId\":\"!\",\"secretKey\":\"cHc=\"}}",
         DC_BAD_INPUT, "key accessKeyId: invalid base64"},
        {DC_NEEDS_CREDENTIALS, "{\"data\":{\"accessKeyId\":\"bWU=\",\"secretKey\":\"cAB3\"}}",
         DC_BAD_INPUT, "key secretKey: it is not text: byte 2 is NUL"},
        {DC_NEEDS_CREDENTIALS, "{\"data\":{\"accessKeyId\":\"bWU=\",\"secretKey\":\"cAp3\"}}",
         DC_BAD_INPUT, "key secretKey: character 2 is a line break"},
        {DC_NEEDS_CREDENTIALS, "{\"data\":{\".dockerconfigjson\":\"e30=\"}}", DC_NOT_FOUND,
         "spec.http.secretRef"},
        {DC_NEEDS_CA, "{\"data\":{\"x.crt\":\"" PEM "\",\"readme\":\"hello\"}}", DC_OK, ""},
        {DC_NEEDS_CA, "{\"data\":{\"readme\":\"hello\"}}", DC_NOT_FOUND, "no PEM"},
        {DC_NEEDS_HEADERS, "{\"data\":{\"k\":\"WC1BOiAx\"}}", DC_OK, ""},
        {DC_NEEDS_HEADERS, "{\"data\":{\"k\":\"bWU=\"}}", DC_BAD_INPUT,
         "key k: not a header line"},
        {DC_NEEDS_HEADERS, "{\"data\":{\"k\":7}}", DC_BAD_INPUT, "key k"},
        {DC_NEEDS_HEADERS, "{\"data\":{\"k\":\"UmFuZ2U6IDE=\"}}", DC_BAD_INPUT,
         "the header Range cannot be set"},
        {DC_NEEDS_STAGE, "{\"data\":{\"k\":\"cHc=\",\"l\":\"bWU=\"}}", DC_OK, ""},
        {DC_NEEDS_PUBLISH, "{}", DC_OK, ""},
        {DC_NEEDS_PUBLISH, "{\"data\":{\"k\":\"gICA\"}}", DC_BAD_INPUT, "ns/obj"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_credential_ref need = {.kind = rows[i].need, .name = "obj", .ns = "ns"};
        dc_autojson json_t *object = parse(rows[i].object);
        struct dc_credentials c = {0};
        struct dc_err err = {0};
        int rc = dc_credentials_read_object(&c, &need, object, &err);

        if (err.kind != rows[i].kind || !strstr(err.msg, rows[i].says) ||
            (rc == 0) != (err.kind == DC_OK))
            fail_msg("row %zu: %s %s", i, dc_err_name(err.kind), err.msg);
        assert_true(rc == 0 || strstr(err.msg, "obj"));
        dc_credentials_done(&c);
    }
}

/* A Secret can have 1 MiB, and kubelet would pass on all of it. */
TEST(oversized_secret_values_are_rejected)
{
    static const struct {
        enum dc_credential_ref_kind need;
        size_t bytes;
        const char *says; /* NULL if the value is accepted. */
    } rows[] = {
        {DC_NEEDS_STAGE, 512 << 10, NULL},
        {DC_NEEDS_STAGE, 1 << 20, "key secretKey: its size is 1.00 MiB; limit: 512.0 KiB"},
        {DC_NEEDS_CREDENTIALS, 64 << 10, NULL},
        {DC_NEEDS_CREDENTIALS, 1 << 20, "key secretKey: its size is 1.00 MiB; limit: 64.0 KiB"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_credential_ref need = {.kind = rows[i].need, .name = "obj", .ns = "ns"};
        size_t digits = (rows[i].bytes + 2) / 3 * 4, pad = (3 - rows[i].bytes % 3) % 3;
        struct dc_credentials c = {0};
        struct dc_err err = {0};
        char *coded = malloc(digits + 1);

        assert_non_null(coded);
        for (size_t k = 0; k < digits; k++)
            coded[k] = "YWFh"[k % 4]; /* aaa */
        memcpy(coded + digits - 4, &"YWFhYWE=YQ=="[4 * pad], 4);
        coded[digits] = '\0';
        dc_autojson json_t *object =
            json_pack("{s{ss ss}}", "data", "accessKeyId", "bWU=", "secretKey", coded);
        int rc = dc_credentials_read_object(&c, &need, object, &err);
        if (rc != (rows[i].says ? -1 : 0) || (rows[i].says && !strstr(err.msg, rows[i].says)))
            fail_msg("row %zu: %s", i, err.msg);
        dc_credentials_done(&c);
        free(coded);
    }
}

TEST(an_http_source_is_converted_to_an_agent_request)
{
    dc_autojson json_t *spec = parse(full_spec);
    dc_autojson json_t *login =
        parse("{\"data\":{\"accessKeyId\":\"bWU=\",\"secretKey\":\"cHc=\"}}");
    dc_autojson json_t *headers = parse("{\"data\":{\"k\":\"WC1BOiAxDQo=\"}}"); /* with CR LF */
    struct dc_source_message m = {0};
    struct dc_credentials c = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_credentials_read_object(
                         &c,
                         &(struct dc_credential_ref){.kind = DC_NEEDS_CREDENTIALS, .name = "l"},
                         login, &err),
                     0);
    assert_int_equal(dc_credentials_read_object(
                         &c, &(struct dc_credential_ref){.kind = DC_NEEDS_HEADERS, .name = "h"},
                         headers, &err),
                     0);
    dc_source_message(spec, &c, NULL, &m);
    assert_int_equal(m.source.kind_case, DECANT__V1ALPHA1__SOURCE__KIND_HTTP);
    assert_string_equal(m.http.url, "https://h/a");
    assert_string_equal(m.http.disk, "b.img");
    assert_string_equal(m.http.user, "me");
    assert_string_equal(m.http.password, "pw");
    assert_string_equal(m.http.ca_bundle, "");
    assert_int_equal(m.http.n_headers, 2);
    assert_string_equal(m.http.headers[0], "A: 1");
    assert_string_equal(m.http.headers[1], "X-A: 1");
    dc_credentials_done(&c);
    assert_null(c.user);
    assert_int_equal(c.n_headers, 0);
}

TEST(each_entry_of_spec_folders_gets_only_its_own_secret)
{
    dc_autojson json_t *spec = parse(
        "{\"contentType\":\"files\",\"folders\":[{\"name\":\"a\",\"s3\":{\"url\":\"s3://b\"}},"
        "{\"name\":\"m\",\"files\":{\"include\":[\"x\"]},\"huggingFace\":{\"url\":\"hf://o/"
        "n\",\"secretRef\":\"s\"}}]}");
    dc_autojson json_t *secret = parse("{\"data\":{\"token\":\"YWJj\"}}");
    DC_AUTO(dc_credentials_done) struct dc_credentials c = {0};
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    struct dc_source_message m = {0};
    struct dc_directory_messages storage;
    struct dc_err err = {0};

    assert_int_equal(dc_list_source_credential_refs(spec, needs), 1);
    assert_int_equal(dc_credentials_read_object(&c, &needs[0], secret, &err), 0);
    dc_source_message(spec, &c, NULL, &m);
    dc_source_message_directories(spec, &c, NULL, &storage, &m);
    assert_int_equal(m.source.kind_case, DECANT__V1ALPHA1__SOURCE__KIND__NOT_SET);
    assert_int_equal(m.files.n_folders, 2);
    assert_string_equal(m.files.folders[0]->source->http->password, "");
    assert_string_equal(m.files.folders[1]->name, "m");
    assert_string_equal(m.files.folders[1]->source->http->password, "abc");
    assert_string_equal(m.files.folders[1]->source->files->include[0], "x");
}

TEST(an_nbd_source_gets_its_ca)
{
    dc_autojson json_t *spec =
        parse("{\"nbd\":{\"url\":\" nbds://h/a\",\"certConfigMap\":\"ca\"}}");
    struct dc_credentials c = {.ca_pem = (char *)(uintptr_t) "PEM"};
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    struct dc_source_message m = {0};

    assert_int_equal(dc_list_source_credential_refs(spec, needs), 1);
    assert_int_equal(needs[0].kind, DC_NEEDS_CA);
    assert_string_equal(needs[0].field, "spec.nbd");
    dc_source_message(spec, &c, NULL, &m);
    assert_int_equal(m.source.kind_case, DECANT__V1ALPHA1__SOURCE__KIND_HTTP);
    assert_string_equal(m.http.url, "nbds://h/a");
    assert_string_equal(m.http.ca_bundle, "PEM");
}

/* A system's bundle has 220 KiB, and a company adds its own CAs. */
TEST(a_ca_bundle_may_have_up_to_512_kib)
{
    static const struct {
        size_t kib;
        int rc;
    } rows[] = {{300, 0}, {500, 0}, {600, -1}};
    static const char pem[] = "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n";

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autobuf struct dc_buf all = DC_BUF(1 << 20);
        struct dc_credentials c = {0};
        struct dc_err err = {0};

        while (all.len < rows[i].kib << 10)
            (void)dc_buf_adds(&all, pem);
        dc_autojson json_t *object = json_pack("{s{ss}}", "data", "ca.crt", all.data);
        assert_int_equal(dc_credentials_read_object(
                             &c, &(struct dc_credential_ref){.kind = DC_NEEDS_CA, .name = "ca"},
                             object, &err),
                         rows[i].rc);
        assert_true(rows[i].rc == 0 || strstr(err.msg, "limit: 512 KiB"));
        dc_credentials_done(&c);
    }
}
