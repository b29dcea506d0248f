// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/report.c - prints the results of a StorageClass test, row by row as a
 * table or at the end as JSON.
 */
#include <stdio.h>

#include "base/text/json.h"
#include "base/text/text.h"
#include "cli/common/text_output.h"
#include "cli/doctor/class_test/class_test.h"
#include "cli/doctor/storage_traits.h"
#include "kube/object.h"
#include "runtime/storage/traits.h"

static const char *get_verdict_name(enum dc_err_kind kind)
{
    if (kind == DC_OK)
        return "passed";
    if (kind == DC_CORRUPT)
        return "failed";
    return kind == DC_UNSUPPORTED ? "not supported" : "no verdict";
}

static void print_row(const char *check, const char *result, const char *message)
{
    (void)printf("%-18s %-14s %s\n", check, result, message);
    (void)fflush(stdout);
}

void class_test_add_result(struct class_test *p, const char *check, const struct dc_err *result)
{
    const char *verdict = get_verdict_name(result->kind);
    char message[sizeof result->msg];

    (void)dc_escape_unprintable(result->kind == DC_OK ? p->success_message : result->msg,
                                message, sizeof message);
    if (p->settings->output != CLI_OUTPUT_JSON) {
        if (json_array_size(p->lines) == 0)
            print_row("CHECK", "RESULT", "DETAIL");
        print_row(check, verdict, message);
    }
    (void)json_array_append_new(p->lines, json_pack("{ss ss ss}", "check", check, "result",
                                                    verdict, "message", message));
    if (result->kind == DC_CORRUPT)
        p->exit = COPY_EXIT_WRONG;
    else if (result->kind != DC_OK && result->kind != DC_UNSUPPORTED && p->exit == COPY_EXIT_OK)
        p->exit = COPY_EXIT_CLUSTER;
}

static void add_setting(struct class_test *p, const char *annotation, const char *value,
                        const char *reason, bool is_measured)
{
    if (!dc_annotation_equals(p->class, annotation, value))
        (void)json_array_append_new(
            p->advice, json_pack("{ss ss ss sb sb}", "annotation", annotation, "value", value,
                                 "reason", reason, "measured", is_measured, "recorded", false));
}

void class_test_advise(struct class_test *p, const char *annotation, const char *value,
                       const char *reason)
{
    add_setting(p, annotation, value, reason, false);
}

void class_test_conclude(struct class_test *p, const char *annotation, const char *value,
                         const char *reason)
{
    add_setting(p, annotation, value, reason, true);
}

void class_test_conclude_safety(struct class_test *p, const char *annotation,
                                enum dc_trait known, enum class_test_result result,
                                const char *reason)
{
    const enum dc_trait value = class_test_judge_safety(known, result);

    if (value != DC_TRAIT_UNKNOWN)
        class_test_conclude(p, annotation, dc_trait_name(value), reason);
}

int class_test_record(struct class_test *p, struct dc_err *err)
{
    dc_autojson json_t *annotations = json_object(), *class = NULL;
    json_t *item;
    size_t i;

    json_array_foreach (p->advice, i, item)
        if (dc_json_bool(item, "measured") && !dc_json_bool(item, "recorded"))
            (void)json_object_set(annotations, dc_json_str(item, "annotation"),
                                  json_object_get(item, "value"));
    if (!p->settings->record || json_object_size(annotations) == 0)
        return 0;
    /* The UID makes the patch fail if the StorageClass has been replaced. */
    dc_autojson json_t *patch = json_pack("{s{ss sO}}", "metadata", "uid", dc_uid(p->class),
                                          "annotations", annotations);
    const struct dc_kube_request request = {.verb = DC_KUBE_MERGE_PATCH,
                                            .ref = dc_ref_of(DC_KUBE_STORAGECLASS, p->class),
                                            .body = patch};

    if (cli_send_request(p->session, &request, &class, err) != DC_KUBE_DONE)
        return -1;
    json_decref(p->class);
    p->class = dc_steal(class);
    json_array_foreach (p->advice, i, item)
        (void)json_object_set(item, "recorded", json_object_get(item, "measured"));
    return 0;
}

static json_t *list_driver_annotations(const struct class_test *p)
{
    return cli_select_driver_annotations(p->class, p->advice,
                                         dc_find_csi_driver(p->class, p->csi_drivers));
}

/* Users publish these reports, so omit the values of the StorageClass's parameters. */
static json_t *make_json_report(struct class_test *p)
{
    dc_autojson json_t *node = NULL;
    json_t *parameters = json_array(), *value;
    struct dc_err ignored = {0};
    const char *key;

    json_object_foreach (json_object_get(p->class, "parameters"), key, value)
        (void)json_array_append_new(parameters, json_string(key));
    if (p->node[0])
        (void)class_test_get_object(p, DC_KUBE_NODE, NULL, p->node, &node, &ignored);
    return json_pack("{ss ss so s{ss ss* ss* ss*} sO sO sO so so}", "storageClass",
                     dc_name(p->class), "provisioner", dc_json_str(p->class, "provisioner"),
                     "parameters", parameters, "versions", "decant", DECANT_VERSION, "kubelet",
                     dc_json_str(node, "status.nodeInfo.kubeletVersion"), "kernel",
                     dc_json_str(node, "status.nodeInfo.kernelVersion"), "runtime",
                     dc_json_str(node, "status.nodeInfo.containerRuntimeVersion"), "checks",
                     p->lines, "settings", p->advice, "retained", p->retained, "traits",
                     cli_describe_traits(p->class, p->csi_drivers), "driverAnnotations",
                     list_driver_annotations(p));
}

static void add_traits(const struct class_test *p, struct dc_buf *page)
{
    dc_autojson json_t *traits = cli_describe_traits(p->class, p->csi_drivers);
    const json_t *item;
    size_t i;

    (void)dc_buf_addf(page, "\n%-25s %-12s %s\n", "TRAIT", "VALUE", "SOURCE");
    json_array_foreach (traits, i, item)
        (void)dc_buf_addf(page, "%-25s %-12s %s\n", dc_json_text_or_empty(item, "trait"),
                          dc_json_text_or_empty(item, "value"),
                          dc_json_text_or_empty(item, "source"));
}

static void add_settings(const struct class_test *p, bool recorded, struct dc_buf *page)
{
    const char *heading =
        recorded ? "\nRecorded on the StorageClass:\n" : "\nRecommended settings:\n";
    const json_t *item;
    size_t i;

    json_array_foreach (p->advice, i, item) {
        if (dc_json_bool(item, "recorded") != recorded)
            continue;
        (void)dc_buf_addf(page, "%s  # %s\n  ", heading, dc_json_text_or_empty(item, "reason"));
        if (!recorded)
            (void)dc_buf_addf(page, "kubectl annotate --overwrite storageclass %s ",
                              dc_name(p->class));
        (void)dc_buf_addf(page, "%s=%s\n", dc_json_text_or_empty(item, "annotation"),
                          dc_json_text_or_empty(item, "value"));
        heading = "";
    }
}

static void add_driver_annotations(const struct class_test *p, struct dc_buf *page)
{
    dc_autojson json_t *annotations = list_driver_annotations(p);
    const char *key;
    json_t *value;

    if (json_object_size(annotations) == 0)
        return;
    (void)dc_buf_addf(page,
                      "\nIf all StorageClasses of this driver behave alike, add this to "
                      "CSIDriver %s:\nmetadata:\n  annotations:\n",
                      dc_json_text_or_empty(p->class, "provisioner"));
    json_object_foreach (annotations, key, value) {
        dc_autofree char *quoted = json_dumps(value, JSON_ENCODE_ANY);

        (void)dc_buf_addf(page, "    %s: %s\n", key, quoted);
    }
}

static void add_advice(const struct class_test *p, struct dc_buf *page)
{
    const json_t *item;
    size_t i;

    if (json_array_size(p->advice) == 0 && p->exit != COPY_EXIT_INTERRUPTED)
        (void)dc_buf_adds(page, "\nNo settings are needed.\n");
    add_settings(p, true, page);
    add_settings(p, false, page);
    add_driver_annotations(p, page);
    json_array_foreach (p->retained, i, item)
        (void)dc_buf_addf(page, "%s  %s\n", i == 0 ? "\nRetained, for you to remove:\n" : "",
                          json_string_value(item));
}

int class_test_print_report(struct class_test *p, struct dc_err *err)
{
    dc_autobuf struct dc_buf page = DC_BUF(CLI_OUTPUT_MAX);

    if (p->settings->output == CLI_OUTPUT_JSON)
        return cli_print_json(make_json_report(p), err);
    add_traits(p, &page);
    add_advice(p, &page);
    return cli_print_page(&page, err);
}
