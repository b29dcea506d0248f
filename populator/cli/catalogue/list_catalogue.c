// SPDX-License-Identifier: Apache-2.0
/* cli/catalogue/list_catalogue.c - decant catalogue: shows what a namespace may clone. */
#include "cli/commands.h"

#include "base/num.h"
#include "base/system/required_memory.h"
#include "cli/catalogue/query.h"

static const char *get_text_or_dash(const json_t *entry, const char *key)
{
    return dc_json_str(entry, key) ? dc_json_str(entry, key) : "-";
}

static json_t *make_row(const json_t *entry)
{
    return json_pack("[sssssss]", get_text_or_dash(entry, "namespace"),
                     get_text_or_dash(entry, "name"), get_text_or_dash(entry, "version"),
                     get_text_or_dash(entry, "size"), get_text_or_dash(entry, "volumeMode"),
                     get_text_or_dash(entry, "state"), dc_json_text_or_empty(entry, "message"));
}

static void add_usage(const struct cli_session *s, const json_t *entry, struct dc_buf *page)
{
    const char *name = get_text_or_dash(entry, "name");
    dc_autofree char *command =
        dc_xasprintf("kubectl decant clone datasource/%s --source-namespace %s --to my-%s %s",
                     name, get_text_or_dash(entry, "namespace"), name, s->kubectl_options);

    (void)dc_buf_adds(
        page, "\nTo create a PVC from one, or with --dry-run to print the manifests:\n");
    cli_text_wrap(page, command, 2, 0);
}

static int print_table(const struct cli_session *s, const json_t *entries, struct dc_err *err)
{
    static const char *const head[] = {"NAMESPACE", "NAME", "VERSION", "SIZE", "MODE", "STATE"};
    const json_t *ready = dc_json_find(entries, "state", "Ready"), *entry;
    dc_autobuf struct dc_buf page = DC_BUF(CLI_OUTPUT_MAX);
    dc_autojson json_t *rows = json_array();
    struct cli_text how = {.namespaces = true};
    size_t i;

    cli_get_terminal_size(&how.columns, &how.lines);
    json_array_foreach (entries, i, entry)
        (void)json_array_append_new(rows, make_row(entry));
    if (json_array_size(entries) > 0)
        cli_format_table(&how, head, DC_LEN(head), rows, &page);
    else
        (void)dc_buf_addf(&page,
                          "no DataSource is available to namespace %s. Its owner can grant one "
                          "with: kubectl decant publish NAME --to %s\n",
                          s->ns, s->ns);
    if (ready)
        add_usage(s, ready, &page);
    return cli_print_page(&page, err);
}

static json_t *make_item(const json_t *entry)
{
    const uint64_t bytes = dc_json_quantity(entry, "size");

    return json_pack(
        "{ss? ss? ss? so? ss? ss? sb ss? ss}", "namespace", dc_json_str(entry, "namespace"),
        "name", dc_json_str(entry, "name"), "version", dc_json_str(entry, "version"), "bytes",
        bytes > 0 ? json_integer((json_int_t)bytes) : NULL, "volume_mode",
        dc_json_str(entry, "volumeMode"), "storage_class",
        dc_json_str(entry, "storageClassName"), "ready",
        dc_json_text_is(entry, "state", "Ready"), "state", dc_json_str(entry, "state"),
        "message", dc_json_text_or_empty(entry, "message"));
}

static int print_catalogue(struct cli_session *s, const char *ns, unsigned output,
                           struct dc_err *err)
{
    dc_autojson json_t *entries = NULL, *items = json_array();
    const json_t *entry;
    size_t i;

    if (cli_query_controller(s, ns, DC_QUERY_CATALOGUE, &entries, err) != 0)
        return -1;
    if (output != CLI_OUTPUT_JSON)
        return print_table(s, entries, err);
    json_array_foreach (entries, i, entry)
        (void)json_array_append_new(items, make_item(entry));
    return cli_print_json(json_pack("{sO}", "items", items), err);
}

enum copy_exit cli_catalogue(const struct cli_settings *settings)
{
    return cli_run_listing(settings, "catalogue", print_catalogue);
}
