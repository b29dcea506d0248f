// SPDX-License-Identifier: Apache-2.0
/* shared/source_spec/content_record.c: what a record shows, and which edits make it outdated. */
#include "lib/scene.h"
#include "lib/test.h"
#include "shared/source_spec/content_record.h"

static void describe_source(struct scene *s)
{
    dc_autojson json_t *record = dc_make_content_record(scene_get(s, "i"), "");

    scene_add(s, true, "%s", dc_json_str(record, "source"));
}

static const struct scene_case source_has_no_credentials[] = {
    {"a password, a query and a header",
     "i.spec.http={'url':'https://ann:p@ss@h/a@b?sig=SECRET','extraHeaders':['K:SECRET']}",
     "https://h/a@b"},
    {"an at sign in the query", "i.spec.http={'url':'https://h?user=a@SECRET'}", "https://h"},
    {"a fragment", "i.spec.s3={'url':'s3://b/k#SECRET'}", "s3://b/k"},
    {"a model's revision", "i.spec.huggingFace={'url':'hf://gpt2@main'}", "hf://gpt2@main"},
    {"an image's digest", "i.spec.registry={'url':'docker://debian@sha256:12'}",
     "docker://debian@sha256:12"},
    {"a backup", "i.spec.backup={'url':'s3://b/db'}", "s3://b/db"},
    {"several prefixes", "i.spec.folders=[{'s3':{'url':'s3://a/'}},{'gcs':{'url':'gs://b/'}}]",
     "s3://a/, gs://b/"},
    {"a clone of a PVC", "i.kind=Clone i.spec.source.name=a", "PVC n/a"},
    {"a clone of a snapshot in another namespace",
     "i.kind=Clone i.spec.source={'kind':'VolumeSnapshot','name':'a','namespace':'o'}",
     "VolumeSnapshot o/a"},
    {"an upload", "i.kind=Upload", "Upload i"},
};

SCENE_TEST(source_has_no_credentials, "i.kind=Import", describe_source);

static void compare_with_record(struct scene *s)
{
    static const char *const names[] = {"unknown", "current", "spec", "version"};
    const json_t *before = scene_get(s, "a");
    dc_autojson json_t *record =
        before
            ? dc_make_content_record(before, dc_json_text_or_empty(before, "status.validator"))
            : NULL;

    scene_add(s, true, "%s", names[dc_compare_content(record, scene_get(s, "b"))]);
}

static const struct scene_case only_other_data_is_outdated[] = {
    {"nothing has changed", "", "current"},
    {"no record", "a.kind=null", "unknown"},
    {"no Import", "b.kind=null", "unknown"},
    {"only credentials and caching differ",
     "b.spec.http.secretRef=new b.spec.cache={} b.spec.contentType=kubevirt", "current"},
    {"only the credentials of a prefix differ",
     "a.spec.folders=[{'s3':{}}] b.spec.folders=[{'s3':{'secretRef':'new'}}]", "current"},
    {"another URL", "b.spec.http.url=https://h/v2", "spec"},
    {"another query", "b.spec.http.url=https://h/v1?2", "spec"},
    {"another content type", "b.spec.contentType=files", "spec"},
    {"other patterns", "b.spec.files.exclude=['x']", "spec"},
    {"the same version", "b.status.validator=one", "current"},
    {"another version", "b.status.validator=two", "version"},
    {"no version was recorded", "b.status.validator=two a.status=null", "current"},
    {"a checksum pins the data", "b.status.validator=two a.spec.checksum=c b.spec.checksum=c",
     "current"},
};

SCENE_TEST(only_other_data_is_outdated,
           "a.kind=Import a.spec.http.url=https://h/v1 a.status.validator=one "
           "b.kind=Import b.spec.http.url=https://h/v1",
           compare_with_record);

TEST(a_new_file_does_not_change_by_ageing)
{
    static const struct {
        const char *etag, *date;
        enum dc_content_match expected;
    } rows[] = {
        {"\"6553f100-10\"", "Tue, 14 Nov 2023 22:13:20 GMT", DC_CONTENT_CURRENT},
        {"\"6553f100-10\"", "Tue, 14 Nov 2023 22:13:21 GMT", DC_CONTENT_OTHER_VERSION},
        {"\"opaque\"", "Tue, 14 Nov 2023 22:13:20 GMT", DC_CONTENT_UNKNOWN},
        {"\"opaque\"", "Tue, 14 Nov 2023 22:14:01 GMT", DC_CONTENT_OTHER_VERSION},
        {"\"opaque\"", "Mon, 13 Nov 2023 22:13:20 GMT", DC_CONTENT_OTHER_VERSION},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *import =
            json_pack("{s{s{ss}} s{ss}}", "spec", "http", "url", "https://h/v1", "status",
                      "validator", rows[i].date);
        dc_autojson json_t *record = dc_make_content_record(import, rows[i].etag);

        assert_true(dc_json_put(record, "time", json_string("2023-11-14T22:14:00Z")));
        assert_int_equal(dc_compare_content(record, import), rows[i].expected);
    }
}

/* Another hash would mark every existing PVC as outdated after an upgrade. */
TEST(stored_record_stays_current)
{
    static const char *const texts[] = {
        "{\"source\":\"s\",\"specHash\":\"sha256:"
        "ec353e5a8b2c2b60a06dfe099f920fcdc000b4adfedd025d563b12de0aca8e72\"}",
        "[1]", "{", NULL};
    dc_autojson json_t *import = json_pack("{s{s{ss} ss}}", "spec", "http", "url",
                                           "https://h/v1", "contentType", "files");

    for (size_t i = 0; i < DC_LEN(texts); i++) {
        dc_autojson json_t *claim = json_pack("{s{s{ss*}}}", "metadata", "annotations",
                                              DC_ANNOTATION_CONTENT_RECORD, texts[i]);
        dc_autojson json_t *record = dc_read_content_record(claim);

        assert_int_equal(dc_compare_content(record, import),
                         i == 0 ? DC_CONTENT_CURRENT : DC_CONTENT_UNKNOWN);
    }
}
