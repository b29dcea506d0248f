// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/agent_identity.c - the certificates and GetInfo of simulated agents. */
#include "sim/neighbours/agent_identity.h"

#include <string.h>

#include "base/num.h"
#include "base/text/base64.h"
#include "runtime/certs/ca.h"
#include "runtime/names.h"

#define FEATURE(name) DECANT__V1ALPHA1__AGENT_FEATURE__FEATURE_##name

static struct {
    unsigned bundled;  /* The number of bundled pods so far. */
    json_t *listeners; /* Maps an address to the address of the pod that answers there. */
    json_t *delivered; /* Maps a pod's UID to its Secret while certificates are delayed. */
} world;

void sim_erase_agent_identities(void)
{
    world.bundled = 0;
    world.listeners = sim_keep(json_object());
    world.delivered = sim_keep(json_object());
}

void sim_create_bundle_of(struct sim_bundle b)
{
    const char *name = b.name ? b.name : "plugin";

    for (int i = 1; i <= 2; i++)
        sim_patch_status(
            sim_create("{kind: Pod, metadata: {namespace: %s, name: %s-%d, "
                       "labels: {" DC_LABEL_BUNDLE ": %s}, "
                       "annotations: {" DC_ANNOTATION_AGENT_PORT ": '9444'}}, "
                       "spec: {nodeName: node-%d, containers: [{name: agent, image: '%s'}], "
                       "volumes: [{name: kubelet, hostPath: {path: /var/lib/kubelet}}, "
                       "{name: tls, secret: {secretName: %s}}]}}",
                       b.ns, name, i, name, i, b.version ? b.version : "decant",
                       b.secret ? b.secret : sim_text("decant-node-tls-%s", name)),
            "{phase: Running, podIP: 203.0.113.%u, conditions: [{type: Ready, status: "
            "'True'}]}",
            ++world.bundled);
}

/* --- Addresses --- */

void sim_take_address(const json_t *pod, const json_t *actual)
{
    const char *address = dc_json_str(pod, "status.podIP");

    if (actual)
        assert_int_equal(
            json_object_set(world.listeners, address, dc_json_at(actual, "status.podIP")), 0);
    else
        assert_int_equal(json_object_del(world.listeners, address), 0);
}

const json_t *sim_find_listener(const char *address, const char *ns)
{
    const char *actual = json_string_value(json_object_get(world.listeners, address));

    sim_each (pod, DC_KUBE_POD, ns)
        if (dc_json_text_is(pod, "status.podIP", actual ? actual : address) &&
            dc_json_has_condition(pod, "Ready"))
            return pod;
    return NULL;
}

/* --- Certificates --- */

static const json_t *get_mounted_secret(const json_t *pod)
{
    const json_t *volume = dc_json_find(dc_json_at(pod, "spec.volumes"), "name", "tls");

    return sim_get(DC_KUBE_SECRET, sim_namespace(pod),
                   volume ? dc_json_str(volume, "secret.secretName") : DC_AGENT_SECRET);
}

void sim_delay_certificates(bool delays)
{
    json_object_clear(world.delivered);
    sim_each (pod, DC_KUBE_POD, NULL)
        if (delays)
            (void)dc_json_put(world.delivered, sim_uid(pod),
                              json_deep_copy(get_mounted_secret(pod)));
}

/*
 * Scenarios with --tls-dir have no CA. Their own agents have the certificate of deploy/certs, and
 * a Secret without data stands for the right certificate of a bundle.
 */
bool sim_agent_has_name(const json_t *pod, const char *name)
{
    const json_t *delivered = json_object_get(world.delivered, sim_uid(pod));
    const json_t *secret = delivered ? delivered : get_mounted_secret(pod);
    const char *coded =
        json_string_value(json_object_get(dc_json_at(secret, "data"), "tls.crt"));
    const char *bundle = dc_json_label(pod, DC_LABEL_BUNDLE);
    dc_autofree char *crt = NULL;

    if (coded)
        return dc_base64_decode(coded, &crt, NULL, &(struct dc_err){0}) == 0 &&
               dc_cert_has_names(crt, sim_text("DNS:%s", name));
    if (bundle)
        return secret &&
               strcmp(name, sim_text("%s.%s.decant-node", bundle, sim_namespace(pod))) == 0;
    return strcmp(name, "decant-node") == 0 || strcmp(name, "platform.decant-node") == 0;
}

/* --- GetInfo, as in driver/node/service/info.c --- */

const ProtobufCMessage *sim_get_agent_info(const json_t *pod)
{
    static Decant__V1alpha1__AgentFeature features[] = {
        FEATURE(NETWORK_POLICIES), FEATURE(CLUSTER_POLICY), FEATURE(IMAGE_MODES),
        FEATURE(SHRINK_CHECK),     FEATURE(PROTECTION),     (Decant__V1alpha1__AgentFeature)99};
    static Decant__V1alpha1__AgentInfo info;
    const json_t *container = json_array_get(dc_json_at(pod, "spec.containers"), 0);
    const bool is_newer = dc_json_text_is(container, "image", "0.8.0");

    if (dc_json_text_is(container, "image", "0.6.0"))
        return NULL;
    decant__v1alpha1__agent_info__init(&info);
    info.node = (char *)(uintptr_t)dc_json_text_or_empty(pod, "spec.nodeName");
    info.version = (char *)(uintptr_t)(is_newer ? "0.8.0" : DECANT_VERSION);
    info.features = features;
    info.n_features =
        DC_LEN(features) - !is_newer - dc_json_text_is(container, "image", "reduced");
    return &info.base;
}
