// SPDX-License-Identifier: Apache-2.0
/* unit/claims/test_claims_worker.c - the manifest of a worker pod. */
#include "shared/worker_pod/worker_pod.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdlib.h>

#include "base/crypto/signed_token.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "lib/test.h"
#include "observe/workers_and_agents.h"
#include "observe_fixture.h"
#include "runtime/certs/cert_secrets.h"

static const char template[] =
    "{'metadata':{'namespace':'sys','name':'decant-worker','uid':'t-1','resourceVersion':'1'},"
    "'template':{'metadata':{'labels':{'team':'storage'},'annotations':{'a':'b'}},'spec':{"
    "'priorityClassName':'decant','containers':[{'name':'decant-node','image':'r/"
    "decant-node:1',"
    "'args':['--listen=0.0.0.0:9443'],'ports':[{'name':'fills','containerPort':9443}],"
    "'volumeMounts':[{'name':'state','mountPath':'/var/lib/decant'}]}],"
    "'volumes':[{'name':'state','emptyDir':{}}]}}}";

static const char *const hidden =
    "{'metadata':{'namespace':'hidden','name':'prime-u-1','uid':'p-1','labels':{"
    "'populator.cdi.kubevirt.io/claim-uid':'u-1'},'annotations':{"
    "'populator.cdi.kubevirt.io/claim':'ns/disk'}}}";

static json_t *make(const char *from, bool block, bool archive)
{
    dc_autojson json_t *t = observe_parse(from), *p = observe_parse(hidden);
    const struct dc_worker_spec spec = {
        .template = t, .temporary_pvc = p, .block = block, .archive = archive, .generation = 2};
    struct dc_err err = {0};
    json_t *pod = NULL;

    assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), 0);
    return pod;
}

static const json_t *container(const json_t *pod)
{
    return json_array_get(dc_json_at(pod, "spec.containers"), 0);
}

static bool has(const json_t *array, const char *text)
{
    const json_t *item;
    size_t i;

    json_array_foreach (array, i, item)
        if (json_is_string(item) && strcmp(json_string_value(item), text) == 0)
            return true;
    return false;
}

static const json_t *named(const json_t *array, const char *name)
{
    const json_t *item;
    size_t i;

    json_array_foreach (array, i, item)
        if (strcmp(dc_json_text_or_empty(item, "name"), name) == 0)
            return item;
    return NULL;
}

TEST(a_worker_pod_is_built_from_the_template)
{
    dc_autojson json_t *pod = make(template, false, false);
    const json_t *args = json_object_get(container(pod), "args");
    const json_t *volumes = dc_json_at(pod, "spec.volumes");
    const char *of;

    assert_string_equal(dc_json_str(pod, "metadata.name"), "prime-u-1");
    assert_string_equal(dc_json_str(pod, "metadata.namespace"), "hidden");
    assert_true(dc_is_ours(pod, &of));
    assert_string_equal(of, "u-1");
    assert_string_equal(dc_json_label(pod, "team"), "storage");
    assert_string_equal(dc_json_label(pod, DC_LABEL_TEMPORARY_PVC_UID), "p-1");
    assert_string_equal(dc_json_label(pod, DC_LABEL_GENERATION), "2");
    assert_string_equal(dc_json_label(pod, "app.kubernetes.io/name"), "decant-worker");
    assert_string_equal(dc_json_annotation(pod, "a"), "b");
    assert_string_equal(dc_json_annotation(pod, DC_ANNOTATION_CLAIM), "ns/disk");
    assert_string_equal(
        dc_json_str(json_array_get(dc_json_at(pod, "metadata.ownerReferences"), 0), "uid"),
        "p-1");
    assert_true(dc_json_bool(/* Otherwise a drain would not evict it. */
                             json_array_get(dc_json_at(pod, "metadata.ownerReferences"), 0),
                             "controller"));
    assert_string_equal(dc_json_str(pod, "spec.priorityClassName"), "decant");
    assert_string_equal(dc_json_str(pod, "spec.restartPolicy"), "OnFailure");
    assert_true(json_is_false(dc_json_at(pod, "spec.automountServiceAccountToken")));
    assert_true(has(args, "--listen=0.0.0.0:9443"));
    assert_true(has(args, "--worker"));
    assert_true(has(args, "--volume=/volume"));
    assert_true(has(args, "--fill=p-1"));
    assert_string_equal(
        dc_json_str(named(volumes, "decant-volume"), "persistentVolumeClaim.claimName"),
        "prime-u-1");
    assert_string_equal(dc_json_str(named(volumes, "decant-tls"), "secret.secretName"),
                        "worker-p-1-2");
    assert_non_null(named(volumes, "state"));
    assert_int_equal(json_array_size(dc_json_at(container(pod), "volumeMounts")), 3);
    assert_null(dc_json_at(container(pod), "volumeDevices"));
}

/* The pod meets the level "restricted", unless it could not write the volume then. */
static const struct {
    const char *name, *context; /* `context` is the template's pod security context. */
    bool block, archive, root, caps;
} runs[] = {
    {"files", NULL, false, false, false, false},
    {"archive", NULL, false, true, true, true},
    {"block", NULL, true, false, true, false},
    {"block, if the template forbids root", "{'runAsNonRoot':true}", true, false, false, false},
    {"archive, as the template's user", "{'runAsUser':1000}", false, true, false, false},
    {"files, if the template asks for root", "{'runAsUser':0}", false, false, true, false},
};

TEST(a_worker_pod_runs_as_root_only_if_necessary)
{
    for (size_t i = 0; i < DC_LEN(runs); i++) {
        dc_autojson json_t *t = observe_parse(template), *p = observe_parse(hidden);
        const struct dc_worker_spec spec = {.template = t,
                                            .temporary_pvc = p,
                                            .block = runs[i].block,
                                            .archive = runs[i].archive,
                                            .generation = 1};
        struct dc_err err = {0};
        dc_autojson json_t *pod = NULL;

        if (runs[i].context)
            json_object_set_new(dc_json_at(t, "template.spec"), "securityContext",
                                observe_parse(runs[i].context));
        assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), 0);
        const json_t *whole = dc_json_at(pod, "spec.securityContext");
        const json_t *own = json_object_get(container(pod), "securityContext");
        print_message("%s\n", runs[i].name);
        assert_string_equal(dc_json_str(whole, "seccompProfile.type"), "RuntimeDefault");
        assert_int_equal(dc_json_bool(whole, "runAsNonRoot"), !runs[i].root);
        assert_int_equal(dc_json_int(whole, "runAsUser") == 0, runs[i].root);
        assert_int_equal(dc_json_at(whole, "fsGroup") == NULL, runs[i].root);
        assert_true(json_is_false(json_object_get(own, "allowPrivilegeEscalation")));
        assert_true(dc_json_bool(own, "readOnlyRootFilesystem"));
        assert_true(has(dc_json_at(own, "capabilities.drop"), "ALL"));
        assert_int_equal(dc_json_at(own, "capabilities.add") != NULL, runs[i].caps);
        assert_int_equal(json_array_size(json_object_get(container(pod), "volumeDevices")),
                         runs[i].block);
    }
}

/* kubelet would change the group of all files in a writable volume to the fsGroup. */
TEST(a_writable_source_never_gets_an_fs_group)
{
    static const struct {
        const char *name;
        bool replays, non_root, exports, writable;
    } rows[] = {
        {"a read-only source", false, false, false, false},
        {"the journal is replayed", true, false, false, true},
        {"a non-root worker does not replay the journal", true, true, false, false},
        {"a non-root worker serves the source and replays", true, true, true, true},
        {"a non-root worker serves a read-only source", false, true, true, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *t = observe_parse(template), *p = observe_parse(hidden);
        dc_autojson json_t *files = observe_parse("{'spec':{'volumeMode':'Filesystem'}}");
        const struct dc_worker_spec spec = {.template = t,
                                            .temporary_pvc = p,
                                            .source_pv = files,
                                            .replays_journal = rows[i].replays,
                                            .serves_source = rows[i].exports};
        dc_autojson json_t *pod = NULL;
        struct dc_err err = {0};

        print_message("%s\n", rows[i].name);
        if (rows[i].non_root)
            json_object_set_new(dc_json_at(t, "template.spec"), "securityContext",
                                observe_parse("{'runAsNonRoot':true}"));
        assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), 0);
        const json_t *volumes = dc_json_at(pod, "spec.volumes");
        assert_int_equal(
            dc_json_bool(named(volumes, "decant-source"), "persistentVolumeClaim.readOnly"),
            !rows[i].writable);
        assert_true(dc_json_bool(
            named(json_object_get(container(pod), "volumeMounts"), "decant-source"),
            "readOnly"));
        assert_int_equal(dc_json_at(pod, "spec.securityContext.fsGroup") != NULL,
                         rows[i].non_root && !rows[i].writable);
        assert_int_equal(dc_json_int(named(volumes, "decant-tls"), "secret.defaultMode"),
                         rows[i].non_root && rows[i].writable ? 0444 : 0400);
    }
}

/*
 * Without a state volume in the template, the worker writes into its container, because an
 * emptyDir would block a drain.
 */
static const struct {
    const char *args, *mounts;
    bool read_only;
} states[] = {
    {"", "", false},
    {"", "{'name':'v','mountPath':'/var/lib/decant/'}", true},
    {"'--state-dir=/tmp/decant'", "", false},
    {"'--state-dir=/tmp/decant'", "{'name':'v','mountPath':'/tmp'}", true},
    {"'--state-dir','/tmp/decant'", "{'name':'v','mountPath':'/tmp/decant'}", true},
    {"'--state-dir=/tmp/decant'", "{'name':'v','mountPath':'/etc/ssl'}", false},
    {"'--state-dir=/tmp/decant'", "{'name':'v','mountPath':'/tmp/dec'}", false},
};

TEST(the_root_file_system_is_read_only_if_there_is_a_state_volume)
{
    for (size_t c = 0; c < DC_LEN(states); c++) {
        dc_autofree char *text =
            dc_asprintf("{'metadata':{'name':'decant-worker'},'template':{'spec':{'containers':"
                        "[{'name':'decant-node','args':[%s],'volumeMounts':[%s]}]}}}",
                        states[c].args, states[c].mounts);
        dc_autojson json_t *pod = make(text, false, false);
        const json_t *root =
            dc_json_at(container(pod), "securityContext.readOnlyRootFilesystem");
        const json_t *volume;
        size_t i;

        print_message("%s %s\n", states[c].args, states[c].mounts);
        assert_true(json_is_boolean(root));
        assert_int_equal(json_is_true(root), states[c].read_only);
        json_array_foreach (dc_json_at(pod, "spec.volumes"), i, volume)
            assert_null(json_object_get(volume, "emptyDir"));
    }
}

/* It also gets permission to read any file. */
TEST(a_copy_pod_mounts_both_volumes)
{
    dc_autojson json_t *t = observe_parse(template), *p = observe_parse(hidden);
    struct dc_err err = {0};

    for (int block = 0; block < 2; block++) {
        dc_autojson json_t *from = observe_parse(
            block ? "{'spec':{'volumeMode':'Block'}}" : "{'spec':{'volumeMode':'Filesystem'}}");
        const struct dc_worker_spec spec = {.template = t,
                                            .temporary_pvc = p,
                                            .block = true,
                                            .generation = 1,
                                            .source_pv = from};
        dc_autojson json_t *pod = NULL;

        assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), 0);
        const json_t *args = json_object_get(container(pod), "args");
        const json_t *volume = named(dc_json_at(pod, "spec.volumes"), "decant-source");
        assert_true(has(args, "--volume=/dev/decant-volume"));
        assert_true(has(args, block ? "--source-volume=/dev/decant-source"
                                    : "--source-volume=/source"));
        assert_string_equal(dc_json_str(volume, "persistentVolumeClaim.claimName"),
                            "source-u-1");
        assert_int_equal(dc_json_bool(volume, "persistentVolumeClaim.readOnly"), !block);
        assert_int_equal(json_array_size(json_object_get(container(pod), "volumeDevices")),
                         1 + block);
        assert_true(has(dc_json_at(container(pod), "securityContext.capabilities.add"),
                        "DAC_OVERRIDE"));
        assert_null(dc_json_at(pod, "spec.securityContext.fsGroup"));
    }
}

TEST(a_copy_between_nodes_gets_one_pod_for_each_volume)
{
    dc_autojson json_t *t = observe_parse(template), *p = observe_parse(hidden);
    dc_autojson json_t *from = observe_parse("{'spec':{'volumeMode':'Block'}}");
    struct dc_err err = {0};

    for (int exports = 0; exports < 2; exports++) {
        const struct dc_worker_spec spec = {.template = t,
                                            .temporary_pvc = p,
                                            .generation = 1,
                                            .source_pv = from,
                                            .two_pods = true,
                                            .serves_source = exports};
        dc_autojson json_t *pod = NULL;

        assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), 0);
        const json_t *args = json_object_get(container(pod), "args");
        const json_t *volumes = dc_json_at(pod, "spec.volumes");
        assert_string_equal(dc_json_str(pod, "metadata.name"),
                            exports ? "lend-u-1" : "prime-u-1");
        assert_string_equal(dc_json_label(pod, DC_LABEL_TEMPORARY_PVC_UID), "p-1");
        assert_int_equal(has(args, "--lend"), exports);
        assert_true(has(args, exports ? "--volume=/dev/decant-source" : "--volume=/volume"));
        assert_int_equal(named(volumes, "decant-source") != NULL, exports);
        assert_int_equal(named(volumes, "decant-volume") != NULL, !exports);
        assert_non_null(named(volumes, "decant-tls"));
    }
}

TEST(a_shared_pod_has_one_volume_and_owner_for_each_pvc)
{
    dc_autojson json_t *t = observe_parse(template), *p = observe_parse(hidden);
    dc_autojson json_t *others =
        observe_parse("[{'metadata':{'name':'prime-u-2','uid':'p-2','labels':{"
                      "'populator.cdi.kubevirt.io/claim-uid':'u-2'}}}]");
    struct dc_err err = {0};

    for (int block = 0; block < 2; block++) {
        const struct dc_worker_spec spec = {.template = t,
                                            .temporary_pvc = p,
                                            .block = block,
                                            .generation = 1,
                                            .additional_pvcs = others};
        dc_autojson json_t *pod = NULL;

        assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), 0);
        const json_t *args = json_object_get(container(pod), "args");
        const json_t *second = named(dc_json_at(pod, "spec.volumes"), "decant-volume-1");
        const json_t *owners = dc_json_at(pod, "metadata.ownerReferences");
        assert_string_equal(dc_json_str(pod, "metadata.name"), "prime-u-1");
        assert_string_equal(dc_json_annotation(pod, DC_ANNOTATION_FOR), "u-1 u-2");
        assert_true(has(args, block ? "--volumes=/dev/decant-volumes" : "--volumes=/volumes"));
        assert_false(has(args, "--fill=p-1"));
        assert_string_equal(dc_json_str(second, "persistentVolumeClaim.claimName"),
                            "prime-u-2");
        assert_true(dc_worker_has_volume(pod, "p-1") && dc_worker_has_volume(pod, "p-2"));
        assert_false(dc_worker_has_volume(pod, "p-3"));
        assert_int_equal(json_array_size(owners), 2);
        assert_true(dc_json_bool(json_array_get(owners, 0), "controller"));
        assert_null(json_object_get(json_array_get(owners, 1), "controller"));
    }
}

#define PULLED \
    "r.example/disk@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

/*
 * An image that the node pulls is mounted by kubelet, or runs as a container beside the worker.
 */
static json_t *make_with_image(bool mounts)
{
    dc_autojson json_t *t = observe_parse(template), *p = observe_parse(hidden);
    const struct dc_worker_spec spec = {.template = t,
                                        .temporary_pvc = p,
                                        .block = true,
                                        .generation = 1,
                                        .image = PULLED,
                                        .architecture = "linux/arm64/v8",
                                        .mounts_image = mounts};
    struct dc_err err = {0};
    json_t *pod = NULL;

    assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), 0);
    assert_string_equal(json_string_value(json_object_get(dc_json_at(pod, "spec.nodeSelector"),
                                                          "kubernetes.io/arch")),
                        "arm64");
    assert_true(
        has(dc_json_at(container(pod), "securityContext.capabilities.add"), "DAC_OVERRIDE"));
    assert_true(dc_json_bool(
        named(json_object_get(container(pod), "volumeMounts"), "decant-image"), "readOnly"));
    return pod;
}

TEST(the_sandbox_option_decides_the_capabilities_for_archives)
{
    static const struct {
        const char *option;
        bool changes_root;
    } cases[] = {
        {"--fills=1", true}, {"--confinement=off", false}, {"--confinement=auto", true}};

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autojson json_t *t = observe_parse(template), *p = observe_parse(hidden),
                           *pod = NULL;
        const struct dc_worker_spec spec = {
            .template = t, .temporary_pvc = p, .archive = true, .generation = 1};
        json_t *first = json_array_get(dc_json_at(t, "template.spec.containers"), 0);
        struct dc_err err = {0};

        assert_true(dc_json_append(first, "args", json_string(cases[i].option)));
        assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), 0);
        assert_int_equal(
            has(dc_json_at(container(pod), "securityContext.capabilities.add"), "SYS_CHROOT"),
            cases[i].changes_root);
    }
}

TEST(a_pulled_image_gets_access_to_neither_key_nor_pvc)
{
    dc_autojson json_t *mounted = make_with_image(true), *beside = make_with_image(false);
    const json_t *volume = named(dc_json_at(mounted, "spec.volumes"), "decant-image");
    const json_t *first = dc_json_at(beside, "spec.initContainers");
    const json_t *install = json_array_get(first, 0), *image = json_array_get(first, 1);

    assert_null(dc_json_at(mounted, "spec.initContainers"));
    assert_string_equal(dc_json_str(volume, "image.reference"), PULLED);
    assert_true(
        has(json_object_get(container(mounted), "args"), "--source-image=/run/decant-image"));

    volume = named(dc_json_at(beside, "spec.volumes"), "decant-image");
    assert_non_null(dc_json_at(volume, "emptyDir"));
    assert_true(has(json_object_get(container(beside), "args"),
                    "--source-image=/run/decant-image/socket"));
    assert_string_equal(dc_json_str(install, "image"), "r/decant-node:1");
    assert_string_equal(dc_json_str(image, "image"), PULLED);
    assert_string_equal(dc_json_str(image, "restartPolicy"), "Always");
    /* The image's container mounts neither the key nor the PVC. */
    assert_int_equal(json_array_size(json_object_get(image, "volumeMounts")), 1);
}

static void put_node(struct dc_view *nodes, const char *name, const char *kubelet,
                     const char *runtime)
{
    dc_autojson json_t *node = json_pack(
        "{s{ssssss} s{s{ssss}}}", "metadata", "name", name, "uid", name, "resourceVersion", "1",
        "status", "nodeInfo", "kubeletVersion", kubelet, "containerRuntimeVersion", runtime);

    view_put(nodes, DC_KUBE_NODE, json_incref(node));
}

/* The template can also forbid them. */
TEST(image_volumes_are_used_only_if_every_node_supports_them)
{
    static const struct {
        const char *kubelet, *runtime, *wish;
        bool mounts;
    } rows[] = {
        {"v1.36.0", "containerd://2.1.0", NULL, true},
        {"v1.37.1-gke.5", "containerd://2.4.2-k3s1", "true", true},
        {"v1.36.3", "cri-o://1.36.1", NULL, true},
        {"v2.0.0", "containerd://3.0.0", NULL, true},
        {"v1.36.3", "containerd://2.4.2", "false", false},
        {"v1.35.9", "containerd://2.1.0", NULL, false},
        {"v1.36.3", "containerd://1.7.28", NULL, false},
        {"v1.36.3", "docker://29.0.0", NULL, false},
        {"", "", NULL, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *t = observe_parse(template);
        struct dc_view *nodes = view_begin();

        if (rows[i].wish)
            json_object_set_new(dc_json_at(t, "template.metadata.annotations"),
                                DC_ANNOTATION_IMAGE_VOLUMES, json_string(rows[i].wish));
        put_node(nodes, "a", "v1.36.0", "containerd://2.1.0");
        put_node(nodes, "b", rows[i].kubelet, rows[i].runtime);
        if (dc_worker_mounts_images(nodes, t) != rows[i].mounts)
            fail_msg("%s with %s", rows[i].kubelet, rows[i].runtime);
        view_end(nodes);
    }
}

TEST(a_template_without_a_container_is_rejected)
{
    dc_autojson json_t *t = observe_parse("{'template':{'spec':{'containers':[]}}}");
    dc_autojson json_t *p = observe_parse(hidden);
    const struct dc_worker_spec spec = {
        .template = t, .temporary_pvc = p, .block = true, .generation = 1};
    struct dc_err err = {0};
    json_t *pod = NULL;

    assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_null(pod);
}

/* It is signed by Decant's CA. */
TEST(the_workers_certificate_is_valid_only_for_its_temporary_pvc)
{
    dc_autojson json_t *p = observe_parse(hidden);
    const struct dc_worker_spec spec = {.temporary_pvc = p, .block = true, .generation = 2};
    struct dc_rotation ca = {0};
    struct dc_cert_facts facts;
    struct dc_err err = {0};
    dc_autojson json_t *secret = NULL;
    int64_t now = dc_clock_wall_ms() / 1000;

    assert_int_equal(dc_worker_make_secret(&spec, &ca, 3600, now, &secret, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_non_null(strstr(err.msg, "decant-ca"));
    err = (struct dc_err){0};
    assert_int_equal(dc_ca_make(now, 7200, &ca.ca.now, &err), 0);
    /* An expired CA is an error, not a crash. */
    assert_int_equal(dc_worker_make_secret(&spec, &ca, 3600, now + 7201, &secret, &err), -1);
    assert_non_null(strstr(err.msg, "decant-ca"));
    dc_err_clear(&err);
    assert_int_equal(dc_worker_make_secret(&spec, &ca, 3600, now, &secret, &err), 0);
    const json_t *data = json_object_get(secret, "stringData");
    const char *crt = json_string_value(json_object_get(data, "tls.crt"));
    assert_true(
        dc_cert_inspect(crt, json_string_value(json_object_get(data, "tls.key")), &facts));
    assert_true(facts.server && !facts.client && !facts.is_ca);
    assert_string_equal(facts.name, "decant-worker-p-1");
    assert_true(dc_ca_has_signed(ca.ca.now.crt, crt));
    assert_string_equal(json_string_value(json_object_get(data, "ca.crt")), ca.ca.now.crt);
    assert_string_equal(dc_json_str(secret, "metadata.name"), "worker-p-1-2");
    assert_true(dc_json_bool(secret, "immutable")); /* Otherwise kubelet would watch it. */
    assert_string_equal(
        dc_json_str(json_array_get(dc_json_at(secret, "metadata.ownerReferences"), 0), "uid"),
        "p-1");
    dc_secret_wipe(secret);
    dc_rotation_done(&ca);
}

static bool is_for(const char *crt, const char *host)
{
    BIO *text = BIO_new_mem_buf(crt, -1);
    X509 *x = PEM_read_bio_X509(text, NULL, NULL, NULL);
    bool yes = X509_check_host(x, host, 0, 0, NULL) == 1;

    X509_free(x);
    BIO_free(text);
    return yes;
}

/* The gateway derives the host name from the Upload's name. */
TEST(an_upload_pod_has_the_uploads_host_name_and_a_certificate_for_it)
{
    static const char host[] = "decant-upload-";
    dc_autojson json_t *t = observe_parse(template), *p = observe_parse(hidden), *pod = NULL;
    dc_autojson json_t *secret = NULL;
    const struct dc_worker_spec spec = {
        .template = t, .temporary_pvc = p, .block = true, .generation = 2};
    char expected[DC_UPLOAD_HOST_SIZE];
    struct dc_rotation ca = {0};
    struct dc_err err = {0};
    int64_t now = dc_clock_wall_ms() / 1000;

    json_object_set_new(dc_json_at(p, "metadata.labels"), DC_LABEL_CLAIM_NS, json_string("ns"));
    json_object_set_new(dc_json_at(p, "metadata.annotations"), DC_ANNOTATION_SOURCE,
                        json_string("{\"kind\":\"Import\",\"name\":\"disk\",\"spec\":{}}"));
    assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), 0);
    assert_null(dc_json_at(pod, "spec.hostname"));
    json_decref(pod);
    pod = NULL;
    json_object_set_new(dc_json_at(p, "metadata.annotations"), DC_ANNOTATION_SOURCE,
                        json_string("{\"kind\":\"Upload\",\"name\":\"disk\",\"spec\":{}}"));
    assert_int_equal(dc_upload_host("ns/disk", expected, &err), 0);
    assert_int_equal(strncmp(expected, host, strlen(host)), 0);
    assert_int_equal(strlen(expected), DC_UPLOAD_HOST_SIZE - 2);
    assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), 0);
    assert_string_equal(dc_json_str(pod, "spec.hostname"), expected);
    assert_string_equal(dc_json_str(pod, "spec.subdomain"), "decant-workers");
    assert_int_equal(dc_ca_make(now, 7200, &ca.ca.now, &err), 0);
    assert_int_equal(dc_worker_make_secret(&spec, &ca, 3600, now, &secret, &err), 0);
    const char *crt =
        json_string_value(json_object_get(json_object_get(secret, "stringData"), "tls.crt"));
    assert_true(is_for(crt, expected));
    assert_true(is_for(crt, "decant-worker-p-1"));
    assert_false(is_for(crt, "decant-node"));
    dc_secret_wipe(secret);
    dc_rotation_done(&ca);
}

TEST(a_worker_pod_opts_out_of_service_mesh_sidecars)
{
    dc_autojson json_t *plain = make(template, false, false);
    dc_autojson json_t *meshed =
        make("{'template':{'metadata':{'annotations':{'sidecar.istio.io/inject':'true'}},"
             "'spec':{'containers':[{'name':'a-proxy'},{'name':'decant-node','ports':[{'name':'"
             "fills','containerPort':9443}]}]}}}",
             false, false);

    assert_string_equal(dc_json_label(plain, "sidecar.istio.io/inject"), "false");
    assert_string_equal(dc_json_annotation(plain, "linkerd.io/inject"), "disabled");
    assert_null(dc_json_label(meshed, "sidecar.istio.io/inject"));
    assert_null(json_object_get(container(meshed), "args"));
    assert_true(dc_json_put(meshed, "status",
                            observe_parse("{'podIP':'10.0.0.7','containerStatuses':["
                                          "{'name':'a-proxy','state':{'waiting':{}}},{'name':'"
                                          "decant-node','state':{'running':{}}}]}")));
    assert_int_equal(dc_worker_state_of(meshed), DC_WORKER_RUNS);
}
