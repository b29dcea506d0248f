// SPDX-License-Identifier: Apache-2.0
/* cli/common/storage_warnings.c - warns about retained copies and unreliable snapshots. */
#include "cli/common/storage_warnings.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/time/clock.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "runtime/storage/fast_paths.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"

static void add_warning(struct cli_storage_warnings *w, const char *text, bool needs_test)
{
    (void)snprintf(w->item[w->n].text, sizeof w->item[w->n].text, "%s", text);
    w->item[w->n++].needs_test = needs_test;
}

struct cli_storage_warnings cli_find_storage_warnings(const json_t *class,
                                                      const json_t *csi_driver, bool block)
{
    dc_autojson json_t *drivers = json_pack("[O*]", csi_driver);
    const struct dc_storage_traits traits = dc_former_volume_traits(
        dc_json_text_or_empty(class, "provisioner"), block, class, drivers);
    struct cli_storage_warnings w = {0};
    char loss[DC_LOSS_TEXT_SIZE];

    /*
     * Skip wrappers, whose real StorageClass gets the warnings, and classes of static PVs,
     * which never receive temporary copies.
     */
    if (dc_get_real_class_name(class) || dc_class_is_static(class))
        return w;
    if (!block && dc_class_may_keep_copies(class, csi_driver))
        add_warning(
            &w,
            "each backup may leave a full-size PV behind, because the reclaim policy is "
            "Retain and Decant cannot tell whether volumes share storage",
            true);
    if (dc_class_lacks_csi(class))
        return w;
    if (traits.snapshots_restorable == DC_TRAIT_NO)
        add_warning(&w, "it has no snapshots that can be restored", false);
    else if (traits.exact_restores == DC_LOSSY)
        add_warning(&w, dc_describe_snapshot_loss(&traits, true, loss), false);
    else if (traits.snapshots_restorable == DC_TRAIT_UNKNOWN ||
             traits.exact_restores == DC_EXACTNESS_UNKNOWN)
        add_warning(&w, "Decant does not know whether its snapshots can be restored exactly",
                    true);
    return w;
}

static json_t *read_csi_driver(struct cli_session *s, const json_t *class)
{
    json_t *driver = NULL;

    if (!dc_class_lacks_csi(class))
        (void)cli_get(s, DC_KUBE_CSIDRIVER, dc_json_text_or_empty(class, "provisioner"),
                      &driver, &(struct dc_err){0});
    return driver;
}

bool cli_class_may_keep_copies(struct cli_session *s, const json_t *class)
{
    dc_autojson json_t *driver = read_csi_driver(s, class);

    return dc_class_may_keep_copies(class, driver);
}

void cli_warn_about_storage(struct cli_session *s, const json_t *claim)
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_STORAGECLASS};
    const char *name = dc_json_str(claim, "spec.storageClassName");
    dc_autojson json_t *classes = NULL;

    if (!claim || cli_list(s, &list, &classes, &(struct dc_err){0}) != DC_KUBE_DONE)
        return;
    const json_t *class = name ? dc_json_find(classes, "metadata.name", name)
                               : dc_default_class(classes, DC_ANNOTATION_DEFAULT_CLASS);

    if (dc_get_real_class_name(class))
        class = dc_json_find(classes, "metadata.name", dc_get_real_class_name(class));
    if (!class)
        return;
    dc_autojson json_t *driver = read_csi_driver(s, class);
    const struct cli_storage_warnings w = cli_find_storage_warnings(
        class, driver, dc_json_text_is(claim, "spec.volumeMode", "Block"));
    bool needs_test = false;

    for (size_t i = 0; i < w.n; i++) {
        /* With --stop, volumes whose snapshots are known to be defective are copied. */
        if (s->settings->stop && !w.item[i].needs_test)
            continue;
        cli_notify(s, "warning: StorageClass %s of PVC %s: %s", dc_name(class), dc_name(claim),
                   w.item[i].text);
        needs_test |= w.item[i].needs_test;
    }
    if (needs_test)
        cli_notify(s, "an administrator can find out with: " DC_CLASS_TEST_COMMAND,
                   dc_name(class));
}

void cli_advise_stopped_copy(const struct cli_session *s, const struct cli_copy_advice *a)
{
    const char *options = s->kubectl_options, *class = s->settings->storage_class;
    char name[64];

    /* The name must be new, because a restore would replace an existing PVC. */
    (void)snprintf(name, sizeof name, "%.40s-%" PRId64, a->claim, dc_clock_wall_ms() / 1000);
    cli_notify(s, "to let Decant stop the pods of PVC %s while it copies the volume, %srun:",
               a->claim, a->waiting_name ? "interrupt this command and " : "");
    if (a->waiting_name)
        fprintf(stderr, "  kubectl delete %s %s %s\n", a->waiting_kind, a->waiting_name,
                options);
    fprintf(stderr, "  kubectl decant snapshot pvc/%s --stop --name %s %s\n", a->claim, name,
            options);
    fprintf(stderr, "  kubectl decant restore %s --to pvc/%s%s%s %s\n", name,
            a->to ? a->to : name, class ? " --storage-class " : "", class ? class : "",
            options);
    fprintf(stderr, "  kubectl delete workloadsnapshot %s %s\n", name, options);
    if (!a->to)
        fprintf(stderr, "Then download PVC %s instead, and delete it.\n", name);
}
