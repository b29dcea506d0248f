// SPDX-License-Identifier: Apache-2.0
/*
 * sim/exports_encrypted.c - scenarios of encrypted exports. Nothing may be stored unencrypted.
 */
#include "sim/exports_fixture.h"

#include "base/num.h"
#include "base/text/base64.h"
#include "decant/cleanup.h"

/* These keys are used only in tests. */
const char first_key[] =
    "AGE-SECRET-KEY-1LKK3PLDV888RVC8YF8S5VAM33YS4J4G76XMHW5VPYNCCNLCLKWHSHY7WWC";
const char second_key[] =
    "AGE-SECRET-KEY-1JD6LDGUNCUG8ZQHJ63NDCFVVYDWKY6NDE825RMM3X4R89EKGY5FSFWLMJ3";

void give_key(const char *key)
{
    dc_autofree char *coded = dc_base64_encode(key, strlen(key));
    const json_t *secret = sim_get(DC_KUBE_SECRET, "shop", "key");

    if (secret)
        sim_patch(secret, "{data: {key: '%s'}}", coded);
    else
        sim_create("{kind: Secret, metadata: {namespace: shop, name: key}, data: {key: '%s'}}",
                   coded);
}

const char *to_encrypted(const char *path, const char *more)
{
    return sim_text("destination: {s3: {url: '" BUCKET
                    "/%s', secretRef: login}, encryption: {secretRef: key}, %s}",
                    path, more);
}

static const json_t *export_encrypted(const char *name, const char *kind, const char *source,
                                      const char *to, const char *more)
{
    return create_export("shop", name, kind, source, to_encrypted(to, more));
}

void encrypts_a_workload(void)
{
    static const char *const objects[] = {"monday/manifests.yaml.age", "monday/data.zst.age",
                                          "monday/logs.decant-chain",
                                          "tuesday/data.changes.age"};

    prepare_backups("shop");
    take_snapshot((struct snapshot){.ns = "shop", .name = "monday"});
    const json_t *first = export_encrypted("monday", WORKLOAD, "monday", "monday", "");

    sim_await(export_is(first, "Pending", "SecretNotFound"));
    give_key("age1public");
    sim_await(export_says(first, "line 1 of the key is a public key"));
    assert_int_equal(sim_bucket_count(BUCKET), 0);
    give_key(first_key);
    sim_await(export_is(first, "Succeeded", "Pushed"));
    /* Its digest is that of the index. */
    assert_string_equal(
        dc_json_str(json_array_get(dc_json_at(sim_latest(first), "status.push.volumes"), 0),
                    "url"),
        BUCKET "/monday/data.decant-chain");
    assert_string_equal(dc_json_str(sim_latest(first), "status.push.manifests"),
                        BUCKET "/monday/manifests.yaml.age");

    take_snapshot((struct snapshot){.ns = "shop", .name = "tuesday"});
    const json_t *second =
        export_encrypted("tuesday", WORKLOAD, "tuesday", "tuesday", "changesSince: monday");
    sim_await(export_is(second, "Succeeded", "Pushed"));
    assert_string_equal(sim_bucket_recover(BUCKET "/tuesday", "logs"), "shop-tuesday-logs");
    for (size_t i = 0; i < DC_LEN(objects); i++)
        assert_string_equal(sim_bucket_key(sim_text(BUCKET "/%s", objects[i])), first_key);

    /* An unencrypted backup of version 0.1, which has no marker. */
    sim_bucket_put(BUCKET "/old/manifests.yaml", "plain");
    const json_t *third = export_encrypted("again", WORKLOAD, "tuesday", "old", "");
    sim_await(export_is(third, "Pending", "FolderTaken"));
}

void released_agents_never_encrypt(void)
{
    sim_bucket_is.released = true;
    prepare_backups("shop");
    give_key(first_key);
    take_snapshot((struct snapshot){.ns = "shop", .name = "monday"});
    sim_create_filled_claim("shop", "disk", "sunday");
    const json_t *exports[] = {
        export_encrypted("all", WORKLOAD, "monday", "monday", ""),
        export_encrypted("one", "PersistentVolumeClaim", "disk", "disk.zst.age", "")};

    for (size_t i = 0; i < DC_LEN(exports); i++)
        sim_await(dc_json_text_is(get_ready(exports[i]), "reason", "AgentOutdated"));
    assert_int_equal(sim_bucket_count(BUCKET), 0);
    sim_bucket_is.released = false;
    for (size_t i = 0; i < DC_LEN(exports); i++)
        sim_await(export_is(exports[i], "Succeeded", "Pushed"));
    assert_string_equal(sim_bucket_key(BUCKET "/disk.zst.age"), first_key);
}
