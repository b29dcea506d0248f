// SPDX-License-Identifier: Apache-2.0
/*
 * cli/status/list_images.c - decant images: lists golden images and their ages. The fields are
 * defined in deploy/cdi.
 */
#include "cli/commands.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "cli/common/cluster_session.h"
#include "cli/common/text_output.h"

/* One golden image. Strings are borrowed from the API object, and are "" if absent. */
struct image {
    const char *ns, *datasource, *cron, *name;
    /* Seconds since the last import, and since the source was last polled; -1 for never. */
    int64_t age_s, checked_s;
    bool up_to_date;
    const char *reason, *message;
};

static const char unseen[] = "no controller has reported on it yet";

/*
 * Describe a DataSource without a DataImportCron. Nothing polls for new versions, so Ready
 * counts as up to date.
 */
static struct image read_datasource(const json_t *datasource, int64_t now_ms)
{
    const json_t *status = json_object_get(datasource, "status");
    const json_t *condition = dc_json_status_condition(status, "Ready");
    const char *claim = dc_json_text_or_empty(status, "source.pvc.name");
    const char *reason = dc_json_text_or_empty(condition, "reason");

    return (struct image){
        .ns = dc_json_text_or_empty(datasource, "metadata.namespace"),
        .datasource = dc_json_text_or_empty(datasource, "metadata.name"),
        .cron = "",
        .name = claim[0] ? claim : dc_json_text_or_empty(status, "source.snapshot.name"),
        .age_s = dc_time_age_s(datasource, CLI_IMAGE_CREATED, now_ms),
        .checked_s = -1,
        .up_to_date = dc_json_text_is(condition, "status", "True"),
        .reason = reason[0] ? reason : "NotSeen",
        .message = condition ? dc_json_text_or_empty(condition, "message") : unseen,
    };
}

static struct image read_image(const json_t *cron, int64_t now_ms)
{
    if (!dc_json_at(cron, "spec.managedDataSource"))
        return read_datasource(cron, now_ms);

    const json_t *status = json_object_get(cron, "status");
    const json_t *condition = dc_json_status_condition(status, "UpToDate");
    const char *reason = dc_json_text_or_empty(condition, "reason");

    return (struct image){
        .ns = dc_json_text_or_empty(cron, "metadata.namespace"),
        .datasource = dc_json_text_or_empty(cron, "spec.managedDataSource"),
        .cron = dc_json_text_or_empty(cron, "metadata.name"),
        .name = dc_json_text_or_empty(status, "lastImportedPVC.name"),
        .age_s = dc_time_age_s(status, "lastImportTimestamp", now_ms),
        .checked_s = dc_time_age_s(status, "lastExecutionTimestamp", now_ms),
        .up_to_date = dc_json_text_is(condition, "status", "True"),
        .reason = reason[0] ? reason : "NotSeen",
        .message = condition ? dc_json_text_or_empty(condition, "message") : unseen,
    };
}

static bool is_managed(const json_t *datasource, const json_t *crons)
{
    const json_t *cron;
    size_t i;

    json_array_foreach (crons, i, cron)
        if (dc_json_text_is(cron, "metadata.namespace",
                            dc_json_text_or_empty(datasource, "metadata.namespace")) &&
            dc_json_text_is(cron, "spec.managedDataSource",
                            dc_json_text_or_empty(datasource, "metadata.name")))
            return true;
    return false;
}

json_t *cli_find_unmanaged_datasources(const json_t *crons, const json_t *datasources)
{
    json_t *by_hand = json_array(), *datasource;
    size_t i;

    json_array_foreach (datasources, i, datasource)
        if (!is_managed(datasource, crons))
            (void)json_array_append(by_hand, datasource);
    return by_hand;
}

static const char *text_or_dash(const char *text)
{
    return text[0] ? text : "-";
}

static const char *age_or_dash(int64_t s, char ret[CLI_AGE_TEXT])
{
    return s < 0 ? "-" : cli_age_text(s, ret);
}

void cli_images_table(const struct cli_text *how, const json_t *images, int64_t now_ms,
                      struct dc_buf *out)
{
    static const char *const head[] = {"NAMESPACE", "DATASOURCE", "IMAGE",
                                       "AGE",       "CHECKED",    "STATE"};
    dc_autojson json_t *rows = json_array();
    const json_t *object;
    size_t i;

    json_array_foreach (images, i, object) {
        const struct image image = read_image(object, now_ms);
        char age[CLI_AGE_TEXT], checked[CLI_AGE_TEXT];
        json_t *row =
            json_pack("[sssssss]", image.ns, image.datasource, text_or_dash(image.name),
                      age_or_dash(image.age_s, age), age_or_dash(image.checked_s, checked),
                      image.reason, image.up_to_date ? "" : image.message);

        (void)json_array_append_new(rows, row);
    }
    cli_format_table(how, head, DC_LEN(head), rows, out);
}

static json_t *seconds_or_null(int64_t s)
{
    return s < 0 ? json_null() : json_integer(s);
}

json_t *cli_images_json(const json_t *images, int64_t now_ms)
{
    dc_autojson json_t *items = json_array();
    const json_t *object;
    size_t i;

    json_array_foreach (images, i, object) {
        const struct image image = read_image(object, now_ms);
        json_t *item = json_pack(
            "{ss ss ss ss so so sb ss ss}", "namespace", image.ns, "datasource",
            image.datasource, "cron", image.cron, "image", image.name, "age_seconds",
            seconds_or_null(image.age_s), "checked_seconds", seconds_or_null(image.checked_s),
            "up_to_date", image.up_to_date, "reason", image.reason, "message", image.message);

        (void)json_array_append_new(items, item);
    }
    return json_pack("{sO}", "items", items);
}

/* --- The command --- */

static int print_text(const json_t *images, const char *ns, struct dc_err *err)
{
    dc_autobuf struct dc_buf page = DC_BUF(CLI_OUTPUT_MAX);
    struct cli_text how = {.namespaces = !ns};

    cli_get_terminal_size(&how.columns, &how.lines);
    if (json_array_size(images) > 0)
        cli_images_table(&how, images, dc_clock_wall_ms(), &page);
    else if (ns)
        (void)dc_buf_addf(&page,
                          "namespace %s has no DataImportCron or DataSource; -A shows those "
                          "of all namespaces\n",
                          ns);
    else
        (void)dc_buf_adds(&page, "there is no DataImportCron or DataSource\n");
    return cli_print_page(&page, err);
}

static struct dc_kube_ref get_source_ref(const json_t *datasource)
{
    const json_t *source = dc_json_at(datasource, "status.source");
    const json_t *claim = json_object_get(source, "pvc");
    const json_t *origin = claim ? claim : json_object_get(source, "snapshot");

    return (struct dc_kube_ref){.kind = claim ? DC_KUBE_PVC : DC_KUBE_SNAPSHOT,
                                .ns = dc_json_str(origin, "namespace"),
                                .name = dc_json_str(origin, "name")};
}

/*
 * Add the creation time of its PVC or snapshot to each DataSource, where the user may read that
 * object.
 */
static void add_creation_times(struct cli_session *s, json_t *datasources)
{
    size_t n = json_array_size(datasources), asked = 0, i;
    dc_autofree struct cli_api_call *q = dc_xcalloc(n, sizeof *q);
    dc_autofree json_t **of = dc_xcalloc(n, sizeof(json_t *));
    json_t *datasource;

    json_array_foreach (datasources, i, datasource) {
        q[asked].request =
            (struct dc_kube_request){.ref = get_source_ref(datasource), .metadata_only = true};
        of[asked] = datasource;
        asked += q[asked].request.ref.name != NULL;
    }
    cli_send_requests(s, q, asked);
    for (i = 0; i < asked; i++) {
        json_t *created = dc_json_at(q[i].body, "metadata.creationTimestamp");

        if (q[i].answer == DC_KUBE_DONE && created)
            (void)json_object_set(of[i], CLI_IMAGE_CREATED, created);
        cli_api_call_done(&q[i]);
    }
}

static int list_kind(struct cli_session *s, enum dc_kube_kind kind, const char *ns,
                     json_t **ret, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = kind, .ns = ns}};
    enum dc_kube_answer answer = cli_list(s, &list, ret, err);

    if (answer == DC_KUBE_NOT_FOUND) {
        dc_err_clear(err);
        return dc_fail(
            err, DC_NOT_FOUND, 0,
            "this cluster does not serve DataImportCrons; apply deploy/cdi (Helm: set "
            "cdi.enabled=true) as described in deploy/docs/tasks/datavolumes.md");
    }
    return answer == DC_KUBE_DONE ? 0 : -1;
}

static int print_images(struct cli_session *s, const char *ns, unsigned output,
                        struct dc_err *err)
{
    dc_autojson json_t *images = NULL;
    dc_autojson json_t *datasources = NULL;

    if (list_kind(s, DC_KUBE_IMPORTCRON, ns, &images, err) != 0 ||
        list_kind(s, DC_KUBE_DATASOURCE, ns, &datasources, err) != 0)
        return -1;
    dc_autojson json_t *by_hand = cli_find_unmanaged_datasources(images, datasources);
    add_creation_times(s, by_hand);
    (void)json_array_extend(images, by_hand);
    return output == CLI_OUTPUT_JSON
               ? cli_print_json(cli_images_json(images, dc_clock_wall_ms()), err)
               : print_text(images, ns, err);
}

enum copy_exit cli_images(const struct cli_settings *settings)
{
    return cli_run_listing(settings, "images", print_images);
}
