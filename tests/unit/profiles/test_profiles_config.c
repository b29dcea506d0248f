// SPDX-License-Identifier: Apache-2.0
/* test_profiles_config.c - CDIConfig follows the CDI object that counts. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "profiles/profiles.h"

#define CDI(name, created, label, spec)                                     \
    "{\"metadata\":{\"name\":\"" name "\",\"creationTimestamp\":\"" created \
    "\",\"labels\":{" label "}},\"spec\":{" spec "}}"
#define OURS "\"populator.cdi.kubevirt.io/managed-by\":\"decant-controller\""

static json_t *parse(const char *text)
{
    json_t *j = json_loads(text, 0, NULL);

    if (!j)
        fail_msg("not JSON: %s", text);
    return j;
}

TEST(the_cdi_config_is_derived_from_the_cdi_object)
{
    static const struct {
        const char *name;
        const char *config, *upload_url;
        const char *global, *of_a, *url;
        unsigned overhead_a, overhead_b;
    } rows[] = {
        {"no CDI object", NULL, NULL, "0.06", "0.06", "", 60, 60},
        {"an upload URL without a port", "{\"featureGates\":[\"HonorWaitForFirstConsumer\"]}",
         "https://u", "0.06", "0.06", "u", 60, 60},
        {"an upload URL with a port", "{}", "https://u:8443", "0.06", "0.06", "https://u:8443",
         60, 60},
        {"the upload URL is overridden", "{\"uploadProxyURLOverride\":\"https://o\"}",
         "https://u", "0.06", "0.06", "https://o", 60, 60},
        {"overheads, one for a missing StorageClass",
         "{\"filesystemOverhead\":{\"global\":\"0.055\",\"storageClass\":{\"a\":\"0.2\","
         "\"gone\":"
         "\"0\"}}}",
         NULL, "0.055", "0.2", "", 200, 55},
        {"an overhead of 0", "{\"filesystemOverhead\":{\"storageClass\":{\"a\":\"0\"}}}", NULL,
         "0.06", "0", "", 0, 60},
    };
    dc_autojson json_t *classes = parse("[\"a\",\"b\"]");

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *spec = rows[i].config ? parse(rows[i].config) : json_object();
        dc_autojson json_t *cdi =
            rows[i].config ? json_pack("{s{sO}}", "spec", "config", spec) : NULL;
        dc_autojson json_t *config = dc_cdi_config_make(cdi, classes, rows[i].upload_url);
        const json_t *status = json_object_get(config, "status");

        print_message("%s\n", rows[i].name);
        assert_true(json_equal(json_object_get(config, "spec"), spec));
        assert_string_equal(dc_json_text_or_empty(status, "filesystemOverhead.global"),
                            rows[i].global);
        assert_string_equal(dc_json_text_or_empty(status, "filesystemOverhead.storageClass.a"),
                            rows[i].of_a);
        assert_int_equal(
            json_object_size(dc_json_at(status, "filesystemOverhead.storageClass")), 2);
        assert_string_equal(dc_json_text_or_empty(status, "uploadProxyURL"), rows[i].url);
        assert_int_equal(dc_cdi_overhead(config, "a"), rows[i].overhead_a);
        assert_int_equal(dc_cdi_overhead(config, "b"), rows[i].overhead_b);
    }
    assert_int_equal(dc_cdi_overhead(NULL, "a"), 60);
}

TEST(one_of_several_cdi_objects_takes_precedence)
{
    static const char *const in_order[] = {
        CDI("old", "2026-01-01T00:00:00Z", "", ""),
        CDI("a", "2026-01-02T00:00:00Z", "", "\"config\":{}"),
        CDI("b", "2026-01-02T00:00:00Z", OURS, "\"config\":{}"), /* A user has edited it. */
        CDI("cdi", "2025-01-01T00:00:00Z", OURS, ""),
    };

    for (size_t i = 0; i < DC_LEN(in_order); i++)
        for (size_t k = 0; k < DC_LEN(in_order); k++) {
            dc_autojson json_t *a = parse(in_order[i]), *b = parse(in_order[k]);

            assert_true(dc_cdi_takes_precedence(a, NULL));
            if (i != k)
                assert_int_equal(dc_cdi_takes_precedence(a, b), i < k);
        }
}

TEST(only_the_effective_cdi_object_is_deployed)
{
    dc_autojson json_t *cdi = parse(CDI("a", "", "", ""));
    dc_autojson json_t *status = dc_cdi_status_make(cdi, true, "now");

    assert_string_equal(dc_json_text_or_empty(status, "phase"), "Deployed");
    assert_string_equal(dc_json_text_or_empty(status, "observedVersion"), "v1.66.0");
    assert_true(json_object_set(cdi, "status", status) == 0 &&
                dc_json_has_condition(cdi, "Available") &&
                !dc_json_has_condition(cdi, "Degraded"));
    dc_autojson json_t *again = dc_cdi_status_make(cdi, true, "later");
    assert_true(json_equal(again, status));
    dc_autojson json_t *other = dc_cdi_status_make(cdi, false, "later");
    assert_string_equal(dc_json_text_or_empty(other, "phase"), "Error");
}

static const char *find_ignored(const json_t *status)
{
    return dc_json_text_or_empty(
        dc_json_find(json_object_get(status, "conditions"), "type", "SettingsIgnored"),
        "message");
}

/* Each row has one setting, and the start of its message. */
TEST(each_setting_without_effect_is_reported)
{
    static const struct {
        const char *spec, *named;
    } rows[] = {
        {"{\"infra\":{},\"customizeComponents\":{},\"imagePullPolicy\":\"\",\"workload\":{"
         "\"nodeSelector\":{\"a\":\"b\"}},"
         "\"config\":{\"preallocation\":true,\"dataVolumeTTLSeconds\":-1,\"featureGates\":["
         "\"HonorWaitForFirstConsumer\"]}}",
         ""},
        {"{\"infra\":{\"deploymentReplicas\":2}}", "spec.infra has no effect"},
        {"{\"uninstallStrategy\":\"RemoveWorkloads\"}", "spec.uninstallStrategy has"},
        {"{\"workloads\":{\"a\":1}}",
         "spec.workloads has no effect: Decant does not know this field"},
        {"{\"workload\":{\"node\":1}}", "spec.workload.node has"},
        {"{\"config\":{\"dataVolumeTTLSeconds\":0}}", "spec.config.dataVolumeTTLSeconds has"},
        {"{\"config\":{\"scratchSpaceStorageClass\":\"a\"}}", "spec.config.scratchSpace"},
        {"{\"config\":{\"featureGates\":[\"BootcImageImport\"]}}",
         "the feature gate BootcImageImport has"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *cdi = json_pack("{so}", "spec", parse(rows[i].spec));
        dc_autojson json_t *status = dc_cdi_status_make(cdi, true, "now");
        const char *said = find_ignored(status);

        if (strncmp(said, rows[i].named, DC_MAX(strlen(rows[i].named), (size_t)1)) != 0 ||
            strchr(said, ';'))
            fail_msg("%s: %s", rows[i].spec, said);
    }
}

TEST(a_long_list_of_ignored_settings_is_truncated)
{
    dc_autojson json_t *cdi = parse("{\"spec\":{}}");
    char name[32];

    for (int i = 0; i < 200; i++) {
        (void)snprintf(name, sizeof name, "\u00e4\u00e4\u00e4%d", i);
        assert_true(dc_json_put(json_object_get(cdi, "spec"), name, json_true()));
    }
    dc_autojson json_t *status = dc_cdi_status_make(cdi, true, "now");
    assert_string_equal(strrchr(find_ignored(status), ';'), "; more settings have no effect");
}
