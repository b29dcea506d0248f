// SPDX-License-Identifier: Apache-2.0
/* test_cli_drivers.c - decant doctor's checks of storage drivers, and finding Decant. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "cli/common/find_installation.h"
#include "cli/doctor/check.h"
#include "cli/doctor/storage_traits.h"
#include "kube/yaml_parse.h"
#include "lib/test.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"

static json_t *parse_json(const char *text)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    if (dc_json_parse(text, strlen(text), &j, &err) != 0)
        fail_msg("%s: %s", err.msg, text);
    return j;
}

/* --- Drivers --- */

#define READY(is) "\"status\":{\"conditions\":[{\"type\":\"Ready\",\"status\":\"" is "\"}]}"
#define NODE      "{\"metadata\":{\"name\":\"node-1\"}," READY("True") "}"
#define CLASSES                                                          \
    "[{\"metadata\":{\"name\":\"fast\"},\"provisioner\":\"a.example\"}," \
    "{\"metadata\":{\"name\":\"slow\"},\"provisioner\":\"b.example\"}]"
#define DRIVERS \
    "[{\"metadata\":{\"name\":\"a.example\"}},{\"metadata\":{\"name\":\"b.example\"}}]"
#define DEPLOYMENT                                                   \
    "{\"spec\":{\"template\":{\"spec\":{\"containers\":[{\"args\":[" \
    "\"--direct-driver=a.example\",\"b.example\"]}]}}}}"
/* Both drivers are registered, but only a.example runs as a DaemonSet. */
#define CSINODE                                                             \
    "{\"metadata\":{\"name\":\"node-1\"},\"spec\":{\"drivers\":[{\"name\":" \
    "\"a.example\"},{\"name\":\"b.example\"}]}}"
#define PLUGIN                                                                               \
    "{\"metadata\":{\"namespace\":\"storage\",\"name\":\"a-node\",\"uid\":\"d\"},\"spec\":{" \
    "\"template\":{\"spec\":{\"containers\":[{\"args\":[\"--kubelet-registration-path=/var/" \
    "lib/"                                                                                   \
    "kubelet/plugins/a.example/csi.sock\"]}]}}}}"
#define PLUGIN_POD(is)                                                                  \
    "{\"metadata\":{\"name\":\"a-1\",\"ownerReferences\":[{\"uid\":\"d\"}]},\"spec\":{" \
    "\"nodeName\":\"node-1\"}," READY(is) "}"

#define REFUSED(reason, driver)                                                            \
    "[{\"metadata\":{\"namespace\":\"n\",\"name\":\"c\"},\"status\":{\"node\":\"node-1\"," \
    "\"error\":{\"reason\":\"" reason "\",\"refusedBy\":\"" driver                         \
    "\",\"message\":\"any words\"}}}]"
#define NOT_DETACHED(driver)                                                               \
    "[{\"metadata\":{\"namespace\":\"n\",\"name\":\"c\"},\"status\":{\"node\":\"node-1\"," \
    "\"error\":{\"reason\":\"Busy\",\"message\":\"words on " driver " and more\"}}}]"

/* A NULL list is that of a healthy cluster. */
static const struct {
    enum dc_kube_answer template;
    const char *csinodes, *pods, *populations;
    enum cli_level level;
    size_t wrong;
    const char *says;
} cases[] = {
    {DC_KUBE_DONE, NULL, NULL, NULL, CLI_OK, 0, "class fast: driver a.example"},
    {DC_KUBE_DONE, NULL, NULL, NULL, CLI_OK, 0, "class slow: driver b.example, by worker pods"},
    {DC_KUBE_DONE, NULL, NULL, NULL, CLI_OK, 0, "node plugins of 2 CSI drivers are running"},
    {DC_KUBE_NOT_FOUND, NULL, NULL, NULL, CLI_NOTE, 0,
     "agents may not call driver b.example and there are no worker pods"},
    {DC_KUBE_DENIED, NULL, NULL, NULL, CLI_SKIPPED, 0, "whether worker pods populate its PVCs"},
    {DC_KUBE_DONE, NULL, "[" PLUGIN_POD("False") "]", NULL, CLI_WRONG, 1,
     "driver a.example: its node plugin on node node-1, pod storage/a-1, is not ready"},
    {DC_KUBE_DONE, NULL, "[]", NULL, CLI_WRONG, 1,
     "no pod of its node plugin, DaemonSet storage/a-node, runs there"},
    {DC_KUBE_DONE,
     "[{\"metadata\":{\"name\":\"node-1\"},\"spec\":{\"drivers\":[{\"name\":\"a.example\"}]}}]",
     NULL, NULL, CLI_WRONG, 1, "driver b.example: its node plugin is registered on no node"},
    {DC_KUBE_DONE, NULL, NULL, REFUSED("Unavailable", "b.example"), CLI_WRONG, 1,
     "driver b.example: PVC n/c on node node-1: any words"},
    {DC_KUBE_DONE, NULL, NULL, NOT_DETACHED("b.example"), CLI_WRONG, 1,
     "driver b.example: PVC n/c on node node-1: words on b.example"},
    {DC_KUBE_DONE, NULL, NULL, NOT_DETACHED("nobody"), CLI_OK, 0,
     "node plugins of 2 CSI drivers are running"},
    {DC_KUBE_DONE, NULL, NULL, REFUSED("AccessDenied", "b.example"), CLI_OK, 0,
     "node plugins of 2 CSI drivers are running"},
    {DC_KUBE_DONE, NULL, NULL, REFUSED("Unavailable", ""), CLI_OK, 0,
     "node plugins of 2 CSI drivers are running"},
};

static void set_list(struct cli_observation *s, enum cli_listed which, const char *text)
{
    s->list[which] = (struct cli_api_call){.answer = DC_KUBE_DONE, .body = parse_json(text)};
}

static bool has_finding(const struct cli_findings *f, enum cli_level level, const char *says)
{
    for (size_t i = 0; i < f->n; i++)
        if (f->item[i].level == level && strstr(f->item[i].text, says))
            return true;
    return false;
}

TEST(classes_and_node_plugins_are_checked)
{
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct cli_observation s = {.ns = "decant-system"};
        dc_autofree struct cli_findings *f = calloc(1, sizeof *f);

        s.object[CLI_DEPLOYMENT].body = parse_json(DEPLOYMENT);
        s.object[CLI_WORKER_TEMPLATE].answer = cases[i].template;
        s.object[CLI_WORKER_TEMPLATE].body = json_object();
        set_list(&s, CLI_NODES, "[" NODE "]");
        set_list(&s, CLI_CLASSES, CLASSES);
        set_list(&s, CLI_DRIVERS, DRIVERS);
        set_list(&s, CLI_DAEMONSETS, "[" PLUGIN "]");
        set_list(&s, CLI_CSINODES, cases[i].csinodes ? cases[i].csinodes : "[" CSINODE "]");
        set_list(&s, CLI_PLUGIN_PODS,
                 cases[i].pods ? cases[i].pods : "[" PLUGIN_POD("True") "]");
        set_list(&s, CLI_POPULATIONS, cases[i].populations ? cases[i].populations : "[]");
        cli_check_drivers(&s, f);
        cli_check_plugins(&s, f);
        if (!has_finding(f, cases[i].level, cases[i].says) ||
            cli_findings_count(f, CLI_WRONG) != cases[i].wrong)
            fail_msg("case %zu: not \"%s\" and %zu wrong", i, cases[i].says, cases[i].wrong);
        cli_findings_done(f);
        for (size_t k = 0; k < CLI_LISTS; k++)
            cli_api_call_done(&s.list[k]);
        for (size_t k = 0; k < CLI_OBJECTS; k++)
            cli_api_call_done(&s.object[k]);
    }
}

#define ON_CLASS(name) "{\"" DC_PREFIX name "\":\"true\"}"
#define AGENT          "[{\"metadata\":{\"labels\":{\"app.kubernetes.io/name\":\"decant-node\"}}}]"
#define BY_WORKERS     "class fast: driver topolvm.io, by worker pods"

TEST(untested_drivers_get_worker_pods_and_one_command)
{
    static const struct {
        const char *args, *annotations, *pods, *mode, *untested;
    } rows[] = {
        {"[]", "{}", AGENT, BY_WORKERS, "with direct mode and duplicate PVs,"},
        {"[]", "{}", "[]", BY_WORKERS, "with duplicate PVs,"},
        {"[]", ON_CLASS("safe-duplicate-pvs"), AGENT, BY_WORKERS, "with direct mode,"},
        {"[]", ON_CLASS("safe-direct-mode"), AGENT, "class fast: driver topolvm.io",
         "with duplicate PVs,"},
        {"[\"--listed-drivers-only\"]", ON_CLASS("safe-direct-mode"), AGENT, BY_WORKERS,
         "with duplicate PVs,"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct cli_observation s = {.ns = "decant-system"};
        dc_autofree struct cli_findings *f = calloc(1, sizeof *f);
        dc_autofree char *classes =
            dc_asprintf("[{\"metadata\":{\"name\":\"fast\",\"annotations\":%s},\"provisioner\":"
                        "\"topolvm.io\"}]",
                        rows[i].annotations);
        dc_autobuf struct dc_buf page = DC_BUF(4096);

        s.object[CLI_DEPLOYMENT].body =
            json_pack("{s{s{s{s[{so}]}}}}", "spec", "template", "spec", "containers", "args",
                      parse_json(rows[i].args));
        s.object[CLI_WORKER_TEMPLATE].body = json_object();
        set_list(&s, CLI_PODS, rows[i].pods);
        set_list(&s, CLI_CLASSES, classes);
        set_list(&s, CLI_DRIVERS, "[{\"metadata\":{\"name\":\"topolvm.io\"}}]");
        cli_check_drivers(&s, f);
        assert_int_equal(f->n, 2);
        assert_int_equal(cli_findings_count(f, CLI_OK), 2);
        assert_string_equal(f->item[0].text, rows[i].mode);
        assert_non_null(strstr(f->item[1].text, rows[i].untested));
        cli_findings_text(f, 40, &page);
        assert_non_null(
            strstr(page.data, "-> kubectl decant doctor --storage-class fast --record\n"));
        cli_findings_done(f);
        for (size_t k = 0; k < CLI_LISTS; k++)
            cli_api_call_done(&s.list[k]);
        for (size_t k = 0; k < CLI_OBJECTS; k++)
            cli_api_call_done(&s.object[k]);
    }
}

TEST(misspelt_annotations_are_reported)
{
    struct cli_observation s = {.ns = "decant-system"};
    dc_autofree struct cli_findings *f = calloc(1, sizeof *f);

    set_list(&s, CLI_CLASSES,
             "[{\"metadata\":{\"name\":\"fast\",\"annotations\":{"
             "\"populator.cdi.kubevirt.io/fill-mode\":\"workers\","
             "\"populator.cdi.kubevirt.io/reads-as-zeros\":\"True\"}}}]");
    set_list(&s, CLI_DRIVERS, "[]");
    cli_check_drivers(&s, f);
    assert_non_null(strstr(f->item[0].text, "is \"workers\"; expected direct or worker"));
    assert_null(strstr(f->item[1].text, "reads-as-zeros"));
    cli_findings_done(f);
    for (size_t k = 0; k < CLI_LISTS; k++)
        cli_api_call_done(&s.list[k]);
}

TEST(ignored_annotations_with_our_prefix_are_reported)
{
    static const struct {
        const char *name;
        bool is_on_driver;
        const char *key, *value;
        /* NULL if the annotation is not reported. */
        const char *finding;
    } rows[] = {
        {"a misspelt trait of a StorageClass", false, DC_PREFIX "outlives-node", "true",
         "StorageClass x: " DC_PREFIX "outlives-node is not a known StorageClass annotation"},
        {"a misspelt trait of a CSIDriver", true, DC_PREFIX "max-snapshot", "3",
         "CSIDriver x: " DC_PREFIX "max-snapshot is not a known CSIDriver annotation"},
        {"the mode of a CSIDriver", true, DC_ANNOTATION_FILL_MODE, "direct", NULL},
        {"an invalid mode of a CSIDriver", true, DC_ANNOTATION_FILL_MODE, "true",
         "fill-mode is \"true\"; expected direct or worker"},
        {"a CSIDriver that needs the namespace", true, DC_ANNOTATION_PER_TENANT, "tags", NULL},
        {"an invalid need for the namespace", true, DC_ANNOTATION_PER_TENANT, "keys",
         "is \"keys\"; expected true, false or tags"},
        {"a CSIDriver without zeroing", true, DC_ANNOTATION_ZERO_BEYOND_IMAGE, "false", NULL},
        {"an invalid exemption from zeroing", true, DC_ANNOTATION_ZERO_BEYOND_IMAGE, "no",
         "is \"no\"; expected true or false"},
        {"an invalid private-storage of a StorageClass", false, DC_ANNOTATION_PRIVATE, "no",
         "is \"no\"; expected true or false"},
        {"a bundle on a StorageClass", false, DC_ANNOTATION_BUNDLE, "a/b",
         "bundle is not a known StorageClass annotation"},
        {"an invalid trait value of a CSIDriver", true, DC_ANNOTATION_SLOW_RESTORES, "yes",
         "slow-restores is \"yes\"; expected true or false"},
        {"an invalid private-storage of a CSIDriver", true, DC_ANNOTATION_PRIVATE, "yes",
         "private-storage is \"yes\"; expected true"},
        {"only a StorageClass can declare shared storage", true, DC_ANNOTATION_PRIVATE, "false",
         "private-storage is \"false\"; expected true"},
        {"a private CSIDriver", true, DC_ANNOTATION_PRIVATE, "True", NULL},
        {"a CSIDriver with a bundle", true, DC_ANNOTATION_BUNDLE, "a/b", NULL},
        {"a valid trait", true, DC_ANNOTATION_OUTLIVES_NODES, "true", NULL},
        {"a valid setting", false, DC_ANNOTATION_PER_TENANT, "tags", NULL},
        {"another prefix", false, "example.org/outlives-node", "true", NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct cli_observation s = {.ns = "decant-system"};
        dc_autofree struct cli_findings *f = calloc(1, sizeof *f);
        dc_autofree char *list =
            dc_asprintf("[{\"metadata\":{\"name\":\"x\",\"annotations\":{\"%s\":\"%s\"}}}]",
                        rows[i].key, rows[i].value);

        set_list(&s, CLI_CLASSES, rows[i].is_on_driver ? "[]" : list);
        set_list(&s, CLI_DRIVERS, rows[i].is_on_driver ? list : "[]");
        cli_check_drivers(&s, f);
        if (rows[i].finding ? !has_finding(f, CLI_NOTE, rows[i].finding)
                            : has_finding(f, CLI_NOTE, rows[i].key))
            fail_msg("%s", rows[i].name);
        cli_findings_done(f);
        for (size_t k = 0; k < CLI_LISTS; k++)
            cli_api_call_done(&s.list[k]);
    }
}

TEST(skipping_zeros_is_recommended_unless_the_class_is_annotated)
{
    struct cli_observation s = {.ns = "decant-system"};
    dc_autofree struct cli_findings *f = calloc(1, sizeof *f);
    unsigned recommended = 0;

    set_list(
        &s, CLI_CLASSES,
        "[{\"provisioner\":\"ebs.csi.aws.com\",\"metadata\":{\"name\":\"gp3\"}},"
        "{\"provisioner\":\"topolvm.io\",\"metadata\":{\"name\":\"lvm\"}},"
        "{\"provisioner\":\"ebs.csi.aws.com\",\"metadata\":{\"name\":\"io2\",\"annotations\":{"
        "\"populator.cdi.kubevirt.io/zero-beyond-image\":\"true\"}}}]");
    set_list(&s, CLI_DRIVERS,
             "[{\"metadata\":{\"name\":\"ebs.csi.aws.com\"}},"
             "{\"metadata\":{\"name\":\"topolvm.io\"}}]");
    s.object[CLI_WORKER_TEMPLATE].body = json_object();
    cli_check_drivers(&s, f);
    for (size_t i = 0; i < f->n; i++)
        recommended += strstr(f->item[i].text, "zeroed") != NULL;
    assert_int_equal(recommended, 1);
    assert_string_equal(f->item[2].advice, "kubectl annotate --overwrite storageclass gp3 "
                                           "populator.cdi.kubevirt.io/zero-beyond-image=false");
    cli_findings_done(f);
    cli_api_call_done(&s.object[CLI_WORKER_TEMPLATE]);
    for (size_t k = 0; k < CLI_LISTS; k++)
        cli_api_call_done(&s.list[k]);
}

#define RUNTIME(version) \
    "{\"status\":{\"nodeInfo\":{\"containerRuntimeVersion\":\"" version "\"}}}"
#define DISK(mode, owner)                                     \
    "[{\"metadata\":{\"ownerReferences\":[{\"kind\":\"" owner \
    "\"}]},\"spec\":{\"volumeMode\":\"" mode "\"}}]"
#define RESTART \
    "device_ownership_from_security_context = true on each node and restart the runtime"

TEST(block_volumes_without_root_need_a_runtime_option)
{
    static const struct {
        const char *claims, *daemonsets, *worker, *nodes;
        const char *says, *advice; /* `advice` is NULL if there is no problem. */
    } rows[] = {
        {DISK("Filesystem", "DataVolume"), "[]", "{}", "[]", "no VM", NULL},
        {DISK("Block", "StatefulSet"), "[" PLUGIN "]", "{\"runAsUser\":0}", "[]", "no VM",
         NULL},
        {DISK("Block", "DataVolume"), "[]", "{}", "[" RUNTIME("containerd://1.7.27") "]",
         "virtual machines get",
         "set " RESTART "; for containerd 1 in [plugins.\"io.containerd.grpc.v1.cri\"]"},
        {"[]", "[{\"metadata\":{\"name\":\"virt-handler\"}}]", "{\"runAsUser\":107}",
         "[" RUNTIME("other://1.0") "]", "virtual machines and worker pods without root get",
         "set " RESTART},
        {"[]", "[]", "{\"runAsNonRoot\":true}",
         "[" RUNTIME("cri-o://1.33.0") "," RUNTIME("containerd://2.1.4-k3s1") "]",
         "worker pods without root get",
         "set " RESTART "; for containerd 2 in [plugins.\"io.containerd.cri.v1.runtime\"]; for "
         "CRI-O in [crio.runtime]"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct cli_observation s = {.ns = "decant-system"};
        dc_autofree struct cli_findings *f = calloc(1, sizeof *f);

        s.object[CLI_WORKER_TEMPLATE].body = json_pack(
            "{s{s{so}}}", "template", "spec", "securityContext", parse_json(rows[i].worker));
        set_list(&s, CLI_CLAIMS, rows[i].claims);
        set_list(&s, CLI_DAEMONSETS, rows[i].daemonsets);
        set_list(&s, CLI_NODES, rows[i].nodes);
        cli_check_devices(&s, f);
        assert_int_equal(f->n, 1);
        if (!has_finding(f, rows[i].advice ? CLI_NOTE : CLI_OK, rows[i].says))
            fail_msg("row %zu: %s", i, f->item[0].text);
        if (rows[i].advice)
            assert_string_equal(f->item[0].advice, rows[i].advice);
        cli_findings_done(f);
        for (size_t k = 0; k < CLI_LISTS; k++)
            cli_api_call_done(&s.list[k]);
        cli_api_call_done(&s.object[CLI_WORKER_TEMPLATE]);
    }
}

/* Applying a kustomization would install a second copy beside the Helm release. */
TEST(a_helm_installation_gets_no_kustomize_advice)
{
    struct cli_observation s = {.ns = "release", .volumes_ns = "hidden"};
    dc_autofree struct cli_findings *f = calloc(1, sizeof *f);

    s.object[CLI_DEPLOYMENT].body = parse_json(
        "{\"metadata\":{\"annotations\":{\"meta.helm.sh/release-name\":\"decant\"}}}");
    for (size_t i = 0; i < CLI_DEPLOYMENT; i++)
        s.object[i].answer = DC_KUBE_NOT_FOUND;
    for (size_t i = 0; i < DC_KUBE_KINDS; i++)
        s.crd[i].answer = DC_KUBE_NOT_FOUND;
    assert_int_equal(
        dc_yaml_parse_all(cli_crds, strlen(cli_crds), &s.crd_manifests, &(struct dc_err){0}),
        0);
    cli_check_crds(&s, f);
    json_decref(s.crd_manifests);
    cli_check_namespaces(&s, f);
    assert_true(f->n > 4);
    for (size_t i = 0; i < f->n; i++)
        assert_null(strstr(f->item[i].advice, "build/registry"));
    cli_findings_done(f);
    cli_api_call_done(&s.object[CLI_DEPLOYMENT]);
}

/* --- Installations --- */

static json_t *make_lease(int64_t age_ms)
{
    char at[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms() - age_ms, true, at);
    return json_pack("{s{ss ss si}}", "spec", "holderIdentity", "pod-1", "renewTime", at,
                     "leaseDurationSeconds", 15);
}

#define AT(ns, program)                  \
    "{\"metadata\":{\"namespace\":\"" ns \
    "\",\"labels\":{\"app.kubernetes.io/name\":\"" program "\"}}}"

/* A NULL list cannot be read. `led` is the namespace with a current Lease, or NULL. */
static const struct {
    const char *deployments, *pods, *led, *found;
    bool unsure;
} places[] = {
    {"[]", "[]", NULL, "", false},
    {NULL, "[]", NULL, "", true},
    {"[" AT("release", "decant-controller") "]", "[" AT("release", "decant-node") "]", NULL,
     "release", false},
    {"[]", "[" AT("edge", "decant-node") "]", NULL, "edge", false},
    {"[]", "[" AT("vendor", "decant-node") "]", "own", "own", false},
    {"[" AT("b", "decant-controller") "," AT("a", "decant-controller") "]",
     "[" AT("c", "decant-controller") "]", NULL, "a, b and c", false},
};

TEST(installations_are_found)
{
    for (size_t i = 0; i < DC_LEN(places); i++) {
        dc_autojson json_t *deployments =
            places[i].deployments ? parse_json(places[i].deployments) : NULL;
        dc_autojson json_t *pods = parse_json(places[i].pods), *leases = json_array();
        struct cli_installs found;

        /* An uninstalled Decant leaves an expired Lease behind. */
        for (int old = 0; old <= 1; old++) {
            json_t *l = make_lease(old ? 600000 : 0);

            (void)json_object_set_new(
                l, "metadata",
                json_pack("{ss}", "namespace", old || !places[i].led ? "gone" : places[i].led));
            if (old || places[i].led)
                (void)json_array_append(leases, l);
            json_decref(l);
        }
        cli_installs_from_objects(&(struct cli_install_objects){.deployments = deployments,
                                                                .pods = pods,
                                                                .leases = leases,
                                                                .now_ms = dc_clock_wall_ms()},
                                  &found);
        dc_autofree char *text = cli_installs_text(&found);
        assert_string_equal(text ? text : "", places[i].found);
        assert_int_equal(found.search_incomplete, places[i].unsure);
        cli_installs_done(&found);
    }
}

/* --- Storage traits --- */

static void expect_trait(const json_t *class, const char *name, const char *value,
                         const char *source)
{
    dc_autojson json_t *traits = cli_describe_traits(class, NULL);
    const json_t *trait = dc_json_find(traits, "trait", name);

    assert_string_equal(dc_json_text_or_empty(trait, "value"), value);
    assert_non_null(strstr(dc_json_text_or_empty(trait, "source"), source));
}

TEST(an_overruled_annotation_is_not_shown_as_the_source)
{
    dc_autojson json_t *class =
        json_pack("{s{ss} s{s{ss}}}", "parameters", "encryptionKMSID", "vault", "metadata",
                  "annotations", DC_ANNOTATION_PER_TENANT, "tags");

    expect_trait(class, "provision-in-namespace", "true", "parameters");
}

TEST(traits_are_validated_and_attributed)
{
    dc_autojson json_t *class = json_pack(
        "{ss s{s{ss ss ss}}}", "provisioner", "csi.vsphere.vmware.com", "metadata",
        "annotations", DC_ANNOTATION_MAX_SNAPSHOTS, "many", DC_ANNOTATION_ACCESS_MODES,
        "ROX,RWO", DC_ANNOTATION_SNAPSHOTS_CROSS_ZONES, "yes");
    dc_autofree struct cli_findings *f = calloc(1, sizeof *f);

    cli_check_trait_annotations("StorageClass", class, f);
    assert_int_equal(f->n, 2);
    assert_true(has_finding(f, CLI_NOTE, "is \"many\"; expected a number"));
    assert_true(has_finding(f, CLI_NOTE, "is \"yes\"; expected true or false"));
    cli_findings_done(f);
    expect_trait(class, "max-snapshots", "3", "DefaultGlobalMaxSnapshotsPerBlockVolume");
    expect_trait(class, "block-access-modes", "RWO,ROX", DC_ANNOTATION_ACCESS_MODES);
    expect_trait(class, "snapshots-cross-zones", "false", "default");
}

TEST(report_shows_whether_a_detach_stops_writes)
{
    dc_autojson json_t *known = json_pack("{ss}", "provisioner", "ebs.csi.aws.com");
    dc_autojson json_t *unknown = json_pack("{ss}", "provisioner", "csi.example.org");
    dc_autojson json_t *declared =
        json_pack("{ss s{s{ss}}}", "provisioner", "csi.example.org", "metadata", "annotations",
                  DC_ANNOTATION_DETACH_STOPS_WRITES, "true");

    expect_trait(known, "detach-stops-writes", "true", "ebs");
    expect_trait(unknown, "detach-stops-writes", "false", "default");
    expect_trait(declared, "detach-stops-writes", "true", DC_ANNOTATION_DETACH_STOPS_WRITES);
}
