// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_storage.c - checks StorageClasses, access to Block volumes, and PVCs that
 * are stuck.
 */
#include "base/text/text_list.h"
#include "cli/doctor/check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "cli/common/pvc_status.h"
#include "cli/common/storage_warnings.h"
#include "cli/common/text_output.h"
#include "cli/doctor/storage_traits.h"
#include "kube/object.h"
#include "runtime/storage/fast_paths.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/traits.h"

#define OPTION      "--direct-driver"
#define LISTED_ONLY "--listed-drivers-only"
/* Maximum number of PVCs to report, to keep the output readable. */
#define CLAIMS_MAX 20

/* --- StorageClasses and CSI drivers --- */

/* If the controller's options cannot be read, assume that agents may call the driver. */
static struct dc_fast_path_facts gather_facts(const struct cli_observation *s,
                                              const json_t *class)
{
    const struct cli_api_call *deployment = &s->object[CLI_DEPLOYMENT];
    struct dc_fast_path_facts facts = {.driver = dc_json_text_or_empty(class, "provisioner"),
                                       .class = class,
                                       .csi_drivers = s->list[CLI_DRIVERS].body,
                                       .listed = true};
    const json_t *container;
    size_t i;

    if (deployment->answer != DC_KUBE_DONE)
        return facts;
    dc_autojson json_t *listed = cli_option_values(deployment->body, OPTION);

    facts.listed = dc_json_strings_contain(listed, facts.driver);
    json_array_foreach (dc_json_at(deployment->body, "spec.template.spec.containers"), i,
                        container)
        facts.listed_only |=
            dc_json_strings_contain(json_object_get(container, "args"), LISTED_ONLY) ||
            dc_json_strings_contain(json_object_get(container, "command"), LISTED_ONLY);
    return facts;
}

/*
 * Check a StorageClass whose driver the agents may not call. Its PVCs need worker pods, so
 * their PodTemplate must exist.
 */
static bool check_worker(const struct cli_observation *s, const char *class, const char *driver,
                         struct cli_findings *f)
{
    const struct cli_api_call *template = &s->object[CLI_WORKER_TEMPLATE];

    if (template->body && template->answer == DC_KUBE_DONE) {
        cli_add_finding(f, CLI_OK, "drivers", NULL, "class %s: driver %s, by worker pods",
                        class, driver);
        return true;
    }
    if (template->answer == DC_KUBE_DENIED || template->answer == DC_KUBE_UNKNOWN) {
        cli_add_finding(f, CLI_SKIPPED, "drivers", NULL,
                        "class %s: agents may not call driver %s, and whether worker pods "
                        "populate its PVCs cannot be checked: %s",
                        class, driver, template->err.msg);
        return true;
    }
    dc_autofree char *advice =
        dc_xasprintf("apply deploy/worker (Helm: set worker.enabled=true), so that worker pods "
                     "populate them; or add %s=%s to "
                     "the controller's args, if its node plugin is on the nodes",
                     OPTION, driver);
    cli_add_finding(f, CLI_NOTE, "drivers", advice,
                    "class %s: agents may not call driver %s and there are no worker pods, so "
                    "its PVCs cannot be populated",
                    class, driver);
    return false;
}

static bool has_agents(const struct cli_observation *s)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (s->list[CLI_PODS].body, i, pod) {
        const char *name = dc_json_label(pod, "app.kubernetes.io/name");

        if (name && strcmp(name, "decant-node") == 0)
            return true;
    }
    return false;
}

/* Untested storage works, so the advice is not a note. */
static void check_fast_paths(const struct cli_observation *s, const json_t *class,
                             struct cli_findings *f)
{
    const struct dc_fast_path_facts facts = gather_facts(s, class);
    const json_t *claim =
        dc_json_find(s->list[CLI_CLAIMS].body, "spec.storageClassName", dc_name(class));
    const unsigned wanted = DC_WANTS_DUPLICATES | (has_agents(s) ? DC_WANTS_DIRECT_MODE : 0);
    struct dc_fast_path_advice advice;

    if (dc_advise_on_fast_paths(&facts, wanted, dc_json_str(claim, "metadata.namespace"),
                                &advice))
        cli_add_finding(f, CLI_OK, "drivers", advice.command, "%s:", advice.text);
}

/* Suggest turning off unnecessary zeroing, unless it has been declared either way. */
static void check_zeroing(const struct cli_observation *s, const json_t *class,
                          struct cli_findings *f)
{
    const char *name = dc_json_text_or_empty(class, "metadata.name");
    const struct dc_storage_traits traits = dc_class_traits(class, s->list[CLI_DRIVERS].body);

    if (traits.new_space != DC_SPACE_ERASED || traits.zero_beyond_image != DC_TRAIT_UNKNOWN)
        return;
    dc_autofree char *advice = dc_xasprintf(DC_EXEMPT_TAIL_COMMAND, name);

    cli_add_finding(
        f, CLI_NOTE, "drivers", advice,
        "StorageClass %s: Block volumes are zeroed to their end, which is slow, although "
        "new disks of this driver contain nobody's data",
        name);
}

static void check_backups(const struct cli_observation *s, const json_t *class,
                          struct cli_findings *f)
{
    const json_t *driver = dc_json_find(s->list[CLI_DRIVERS].body, "metadata.name",
                                        dc_json_text_or_empty(class, "provisioner"));
    const struct cli_storage_warnings w = cli_find_storage_warnings(class, driver, false);
    dc_autofree char *test = dc_xasprintf("test it: " DC_CLASS_TEST_COMMAND, dc_name(class));

    for (size_t i = 0; i < w.n; i++)
        cli_add_finding(
            f, CLI_NOTE, "drivers",
            w.item[i].needs_test ? test : "see deploy/docs/reference/storage.md#storage-traits",
            "StorageClass %s: %s", dc_name(class), w.item[i].text);
}

/* Check a StorageClass, and return whether its PVCs can apparently be populated. */
static bool check_class(const struct cli_observation *s, const json_t *class,
                        struct cli_findings *f)
{
    const char *name = dc_json_text_or_empty(class, "metadata.name"),
               *driver = dc_json_text_or_empty(class, "provisioner");
    const enum dc_tenancy tenancy = dc_class_traits(class, s->list[CLI_DRIVERS].body).tenancy;
    char shared[128], front[DC_CLASS_NAME_SIZE];

    /* A companion StorageClass (front class) is reported with the one that it stands for. */
    if (dc_get_real_class_name(class))
        return false;
    cli_check_trait_annotations("StorageClass", class, f);
    if (dc_class_has_per_pvc_secret(class, tenancy, shared, sizeof shared)) {
        cli_add_finding(f, CLI_NOTE, "drivers",
                        "derive Secret names from the PVC's namespace or annotations",
                        "class %s: its PVCs are neither populated nor backed up (%s)", name,
                        shared);
        return false;
    }
    if (dc_class_shares_storage(class, shared, sizeof shared) &&
        dc_class_mixes_namespaces(class, tenancy)) {
        cli_add_finding(f, CLI_NOTE, "drivers",
                        "use a class that includes the name of the PV or the PVC in that path",
                        "class %s: its PVCs are not populated, because they would all share "
                        "one directory (%s)",
                        name, shared);
        return false;
    }
    if (dc_get_real_class_name(dc_json_find(s->list[CLI_CLASSES].body, "metadata.name",
                                            dc_front_name(name, front)))) {
        cli_add_finding(f, CLI_OK, "drivers", NULL,
                        "class %s has no CSI driver: PVCs with a source must use class %s",
                        name, front);
        return check_worker(s, front, driver, f);
    }
    if (!dc_json_find(s->list[CLI_DRIVERS].body, "metadata.name", driver)) {
        cli_add_finding(
            f, CLI_NOTE, "drivers",
            "install the driver; for a provisioner without CSI, the controller creates a "
            "companion StorageClass (front class)",
            "class %s: there is no CSIDriver %s, so it is not a CSI driver or is not installed",
            name, driver);
        return false;
    }
    const struct dc_fast_path_facts facts = gather_facts(s, class);

    if (dc_choose_fill_mode(&facts) == DC_MODE_WORKER)
        return check_worker(s, name, driver, f);
    cli_add_finding(f, CLI_OK, "drivers", NULL, "class %s: driver %s", name, driver);
    return true;
}

void cli_check_drivers(const struct cli_observation *s, struct cli_findings *f)
{
    const json_t *class, *driver;
    size_t good = 0, i;

    if (!cli_check_response(&s->list[CLI_CLASSES], "drivers", "StorageClasses", "", f) ||
        !cli_check_response(&s->list[CLI_DRIVERS], "drivers", "CSIDriver objects", "", f))
        return;
    json_array_foreach (s->list[CLI_DRIVERS].body, i, driver)
        cli_check_trait_annotations("CSIDriver", driver, f);
    json_array_foreach (s->list[CLI_CLASSES].body, i, class) {
        if (!check_class(s, class, f))
            continue;
        good++;
        check_fast_paths(s, class, f);
        check_zeroing(s, class, f);
        check_backups(s, class, f);
    }
    if (good == 0)
        cli_add_finding(f, CLI_WRONG, "drivers",
                        "install a CSI driver with a StorageClass, such as deploy/csi (Helm: "
                        "csi.enabled=true); then apply "
                        "deploy/worker (Helm: worker.enabled=true) for worker pods, or enable "
                        "direct mode with " OPTION,
                        "there is no StorageClass whose PVCs can be populated");
    if (s->object[CLI_DEPLOYMENT].answer != DC_KUBE_DONE)
        cli_add_finding(f, CLI_SKIPPED, "drivers", NULL,
                        "cannot tell which drivers agents may call: Deployment "
                        "%s/decant-controller is not visible",
                        s->ns);
}

/* --- Ownership of block devices --- */

#define OWNERSHIP "device_ownership_from_security_context"

/*
 * The configuration section that holds the ownership option in each container runtime, by
 * prefix of a Node's containerRuntimeVersion. Source: CDI's doc/block_cri_ownership_config.md.
 */
static const struct {
    const char *version, *name, *table;
} runtimes[] = {
    {"containerd://1.", "containerd 1", "plugins.\"io.containerd.grpc.v1.cri\""},
    {"containerd://2.", "containerd 2", "plugins.\"io.containerd.cri.v1.runtime\""},
    {"cri-o://", "CRI-O", "crio.runtime"},
};

static bool has_vms(const struct cli_observation *s)
{
    const json_t *item;
    size_t i;

    json_array_foreach (s->list[CLI_DAEMONSETS].body, i, item)
        if (dc_json_text_is(item, "metadata.name", "virt-handler"))
            return true;
    json_array_foreach (s->list[CLI_CLAIMS].body, i, item)
        if (dc_json_text_is(item, "spec.volumeMode", "Block") &&
            dc_find_owner(item, "DataVolume"))
            return true;
    return false;
}

static bool has_workers_without_root(const struct cli_observation *s)
{
    const json_t *context =
        dc_json_at(s->object[CLI_WORKER_TEMPLATE].body, "template.spec.securityContext");

    return dc_json_bool(context, "runAsNonRoot") || dc_json_int(context, "runAsUser") > 0;
}

static bool has_runtime(const json_t *nodes, const char *version)
{
    const json_t *node;
    size_t i;

    json_array_foreach (nodes, i, node)
        if (strncmp(dc_json_text_or_empty(node, "status.nodeInfo.containerRuntimeVersion"),
                    version, strlen(version)) == 0)
            return true;
    return false;
}

/*
 * Agents write block devices as root, so populating can succeed although the workload cannot
 * open the device.
 */
void cli_check_devices(const struct cli_observation *s, struct cli_findings *f)
{
    const bool vms = has_vms(s), workers = has_workers_without_root(s);
    dc_autobuf struct dc_buf advice = DC_BUF(1024);

    if (!vms && !workers) {
        if (cli_check_response(&s->list[CLI_CLAIMS], "devices", "PVCs of all namespaces", "",
                               f))
            cli_add_finding(f, CLI_OK, "devices", NULL,
                            "no VM or worker pod needs Block volumes without root");
        return;
    }
    (void)dc_buf_addf(&advice, "set " OWNERSHIP " = true on each node and restart the runtime");
    for (size_t i = 0; i < DC_LEN(runtimes); i++)
        if (has_runtime(s->list[CLI_NODES].body, runtimes[i].version))
            (void)dc_buf_addf(&advice, "; for %s in [%s]", runtimes[i].name, runtimes[i].table);
    cli_add_finding(f, CLI_NOTE, "devices", advice.data,
                    "%s%s%s get \"Permission denied\" on Block volumes unless the container "
                    "runtime has " OWNERSHIP ", which the API does not show",
                    vms ? "virtual machines" : "", vms && workers ? " and " : "",
                    workers ? "worker pods without root" : "");
}

/* --- PVCs --- */

static bool is_stuck(const struct cli_observation *s, const struct cli_claim *c)
{
    return c->failing_s > (int64_t)DC_MIN(s->stuck_after_s, INT64_MAX);
}

/*
 * Sort failing PVCs first, so that truncating the findings does not hide them behind waiting
 * ones.
 */
static int compare_failing_first(const void *a, const void *b)
{
    const struct cli_claim *x = a, *y = b;

    if (x->failing_s != y->failing_s)
        return x->failing_s > y->failing_s ? -1 : 1;
    return cli_compare_claims(a, b);
}

static bool report_claim(const struct cli_observation *s, const struct cli_claim *c,
                         struct cli_findings *f)
{
    bool unseen = strcmp(c->reason, "NotSeen") == 0;
    char age[CLI_AGE_TEXT];

    if (unseen && cli_has_leader(s) && c->waiting_s > CLI_FIRST_REPORT_S) {
        cli_add_finding(f, CLI_WRONG, "claims",
                        "check the log of the leading controller for errors",
                        "PVC %s/%s: the controller has not reported on it for %s", c->ns,
                        c->name, cli_age_text(c->waiting_s, age));
        return true;
    }
    if (is_stuck(s, c)) {
        cli_add_finding(f, CLI_WRONG, "claims", NULL,
                        "PVC %s/%s has been stuck for %s%s%s: %s: %s", c->ns, c->name,
                        cli_age_text(c->failing_s, age), c->node[0] ? " on node " : "", c->node,
                        c->reason, c->last_error);
        return true;
    }
    if (!cli_claim_has_failed(c) &&
        !(cli_claim_is_waiting(c) &&
          c->waiting_s > (int64_t)DC_MIN(s->stuck_after_s, INT64_MAX)))
        return false;
    cli_add_finding(f, CLI_NOTE, "claims", NULL, "PVC %s/%s (%s, created %s ago): %s%s%s",
                    c->ns, c->name, c->phase, cli_age_text(c->waiting_s, age), c->reason,
                    c->message[0] ? ": " : "", c->message);
    return true;
}

void cli_check_claims(const struct cli_observation *s, struct cli_findings *f)
{
    DC_AUTO(cli_claim_list_done) struct cli_claim_list shown = {0};
    size_t reported = 0;

    if (!cli_check_response(&s->list[CLI_CLAIMS], "claims", "PVCs of all namespaces", "", f) ||
        !cli_check_response(&s->list[CLI_POPULATIONS], "claims",
                            "Populations of all namespaces", "", f))
        return;
    shown =
        cli_claim_list_make(s->list[CLI_CLAIMS].body, s->list[CLI_POPULATIONS].body, s->now_ms);
    if (shown.n > 1)
        qsort(shown.claims, shown.n, sizeof *shown.claims, compare_failing_first);
    for (size_t i = 0; i < shown.n; i++) {
        if (reported == CLAIMS_MAX) {
            cli_add_finding(f, CLI_NOTE, "claims",
                            "to list them all, run: kubectl decant status -A",
                            "there are more; %d are shown", CLAIMS_MAX);
            break;
        }
        reported += report_claim(s, &shown.claims[i], f);
    }
    if (shown.n == 0)
        cli_add_finding(f, CLI_OK, "claims", NULL, "no PVCs use Decant");
    else if (reported == 0)
        cli_add_finding(f, CLI_OK, "claims", NULL,
                        "no PVC has failed or is stuck (%zu checked)", shown.n);
}
