// SPDX-License-Identifier: Apache-2.0
/* How a PV is described to an agent, and Decant's VolumeAttachment for it. */
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "claims/apply/temporary_pvc.h"
#include "lib/test.h"
#include "observe/observe.h"
#include "runtime/names.h"
#include "shared/agent_client/volume_message.h"
#include "shared/source_spec/credentials.h"

static json_t *parse(const char *text)
{
    json_t *j = json_loads(text, 0, NULL);

    assert_non_null(j);
    return j;
}

static const char volume_text[] =
    "{\"metadata\":{\"name\":\"v\"},\"spec\":{\"volumeMode\":\"Block\",\"accessModes\":"
    "[\"ReadWriteMany\"],\"mountOptions\":[\"noatime\"],\"csi\":{\"driver\":\"d\","
    "\"volumeHandle\":\"h\",\"fsType\":\"xfs\",\"volumeAttributes\":{\"a\":\"1\",\"b\":\"2\"}}}"
    "}";

TEST(a_csi_pv_is_converted_to_an_agent_request)
{
    dc_autojson json_t *volume = parse(volume_text);
    dc_autojson json_t *claim =
        parse("{\"spec\":{\"resources\":{\"requests\":{\"storage\":\"1Mi\"}}}}");
    const struct dc_volume_objects objects = {.volume = volume, .claim = claim};
    struct dc_volume_message m;

    dc_volume_message(&objects, &m);
    assert_string_equal(m.volume.driver, "d");
    assert_string_equal(m.volume.volume_handle, "h");
    assert_string_equal(m.volume.pv_name, "v");
    assert_int_equal(m.volume.mode, DECANT__V1ALPHA1__VOLUME_MODE__BLOCK);
    assert_string_equal(m.volume.fs_type, "xfs");
    assert_string_equal(m.volume.access_mode, "ReadWriteMany");
    assert_int_equal(m.volume.capacity_bytes, DC_MIB);
    assert_int_equal(m.volume.n_mount_options, 1);
    assert_string_equal(m.volume.mount_options[0], "noatime");
    assert_int_equal(m.volume.n_volume_context, 2);
    assert_string_equal(m.volume.volume_context[1]->key, "b");
    assert_string_equal(m.volume.volume_context[1]->value, "2");
    assert_int_equal(m.volume.n_publish_context + m.volume.n_pod_info, 0);
    dc_volume_message_done(&m);
}

/* These are all the fields that a CSI driver can require. They survive serialisation. */
TEST(the_request_carries_publish_context_secrets_and_pod_info)
{
    dc_autojson json_t *volume = parse(volume_text);
    dc_autojson json_t *attachment =
        parse("{\"status\":{\"attached\":true,\"attachmentMetadata\":{\"lun\":\"7\"}}}");
    dc_autojson json_t *driver = parse("{\"spec\":{\"podInfoOnMount\":true}}");
    dc_autojson json_t *pod = parse("{\"metadata\":{\"name\":\"agent\",\"namespace\":\"sys\","
                                    "\"uid\":\"u\"},\"spec\":{\"serviceAccountName\":\"sa\"}}");
    dc_autojson json_t *secret = parse("{\"data\":{\"key\":\"cHc=\"}}");
    struct dc_credentials c = {0};
    struct dc_err err = {0};
    struct dc_volume_message m;

    assert_int_equal(
        dc_credentials_read_object(
            &c, &(struct dc_credential_ref){.kind = DC_NEEDS_STAGE, .name = "s", .ns = "n"},
            secret, &err),
        0);
    struct dc_volume_objects objects = {.volume = volume,
                                        .attachment = attachment,
                                        .driver = driver,
                                        .pod = pod,
                                        .stage = c.stage,
                                        .publish = c.publish};
    dc_volume_message(&objects, &m);

    uint8_t wire[1024];
    size_t len = decant__v1alpha1__volume__get_packed_size(&m.volume);
    assert_true(len <= sizeof wire);
    decant__v1alpha1__volume__pack(&m.volume, wire);
    Decant__V1alpha1__Volume *v = decant__v1alpha1__volume__unpack(NULL, len, wire);
    assert_non_null(v);
    assert_int_equal(v->n_publish_context, 1);
    assert_string_equal(v->publish_context[0]->key, "lun");
    assert_int_equal(v->n_stage_secrets, 1);
    assert_string_equal(v->stage_secrets[0]->value, "pw");
    assert_int_equal(v->n_publish_secrets, 0);
    assert_int_equal(v->n_pod_info, 5);
    assert_string_equal(v->pod_info[0]->value, "agent");
    assert_string_equal(v->pod_info[4]->value, "false");
    decant__v1alpha1__volume__free_unpacked(v, NULL);
    dc_volume_message_done(&m);

    json_object_set_new(json_object_get(driver, "spec"), "podInfoOnMount", json_false());
    dc_volume_message(&objects, &m);
    /* Strict drivers reject fields that they did not ask for. */
    assert_int_equal(m.volume.n_pod_info, 0);
    dc_volume_message_done(&m);
    dc_credentials_done(&c);
    assert_null(c.stage);
}

TEST(a_pv_without_csi_is_described_by_its_name)
{
    dc_autojson json_t *local =
        parse("{\"metadata\":{\"name\":\"v\"},\"spec\":{\"local\":{}}}");
    const struct dc_volume_objects objects = {.volume = local};
    struct dc_volume_message m;

    dc_volume_message(&objects, &m);
    assert_string_equal(m.volume.volume_handle, "v");
    dc_volume_message_done(&m);
}

TEST(our_volume_attachment_has_a_stable_name_and_our_labels)
{
    dc_autojson json_t *hidden = parse(
        "{\"metadata\":{\"uid\":\"p-1\",\"labels\":{\"populator.cdi.kubevirt.io/claim-uid\":"
        "\"u-1\"},\"annotations\":{\"populator.cdi.kubevirt.io/claim\":\"ns/disk\"}}}");
    dc_autojson json_t *volume = parse(volume_text);
    dc_autojson json_t *other = parse("{\"metadata\":{\"name\":\"v\"}}");
    dc_autojson json_t *made = NULL;
    char name[DC_ATTACHMENT_NAME_SIZE], elsewhere[DC_ATTACHMENT_NAME_SIZE];
    struct dc_obs_attachment observed;
    struct dc_err err = {0};
    const char *of = "";

    assert_int_equal(dc_attachment_make(hidden, volume, "node-1", &made, &err), 0);
    assert_string_equal(dc_json_str(made, "metadata.name"),
                        dc_attachment_name("p-1", "node-1", name));
    assert_int_equal(strlen(name), strlen("decant-") + 64);
    assert_string_not_equal(name, dc_attachment_name("p-1", "node-2", elsewhere));
    assert_string_equal(dc_json_str(made, "spec.attacher"), "d");
    assert_string_equal(dc_json_str(made, "spec.nodeName"), "node-1");
    assert_string_equal(dc_json_str(made, "spec.source.persistentVolumeName"), "v");
    assert_true(dc_is_ours(made, &of));
    assert_string_equal(of, "u-1");

    dc_observe_attachment(made, &observed);
    assert_true(observed.exists && !observed.attached && !observed.deleting &&
                !observed.error[0]);
    json_object_set_new(json_object_get(made, "metadata"), "deletionTimestamp",
                        json_string("now"));
    json_object_set_new(made, "status",
                        json_pack("{s:b, s:{s:s}, s:{s:s}}", "attached", 1, "attachError",
                                  "message", "old", "detachError", "message", "busy"));
    dc_observe_attachment(made, &observed);
    assert_true(observed.attached && observed.deleting);
    assert_string_equal(observed.error, "busy");
    dc_observe_attachment(NULL, &observed);
    assert_false(observed.exists);

    assert_int_equal(dc_attachment_make(hidden, other, "node-1", &made, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_false(dc_is_ours(other, &of));
}
