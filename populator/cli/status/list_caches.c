// SPDX-License-Identifier: Apache-2.0
/*
 * cli/status/list_caches.c - decant cache: shows the cached volumes of Imports and
 * DataSources. The fields are defined in deploy/crds/imports.yaml.
 */
#include "cli/commands.h"

#include "base/num.h"
#include "base/time/clock.h"
#include "cli/catalogue/query.h"
#include "kube/object.h"
#include "runtime/storage/cache_annotations.h"

/*
 * Summarise the cache of an Import or DataSource, whose name gets the JSON key `key`. `spec`
 * and `cache` are like an Import's spec.cache and status.cache. Returns a new reference.
 */
static json_t *make_item(const char *key, const json_t *owner, const json_t *spec,
                         const json_t *cache)
{
    return json_pack(
        "{ss ss ss ss sI sI sI sI ss?}", "namespace", dc_namespace(owner), key, dc_name(owner),
        "state", cache ? dc_json_text_or_empty(cache, "state") : "NotSeen", "message",
        cache ? dc_json_text_or_empty(cache, "message")
              : "no controller has reported on it yet",
        "volumes", (json_int_t)dc_json_int(cache, "volumes"), "spares",
        (json_int_t)dc_json_int(cache, "spares"), "wanted_spares",
        (json_int_t)dc_json_int(spec, "spares"), "bytes",
        (json_int_t)dc_json_int(cache, "bytes"), "last_used", dc_json_str(cache, "lastUsed"));
}

static json_t *make_row(const json_t *item, int64_t now_ms)
{
    json_int_t volumes = dc_json_int(item, "volumes"), spares = dc_json_int(item, "spares");
    json_int_t wanted = DC_MAX(volumes, (json_int_t)1) * dc_json_int(item, "wanted_spares");
    char size[DC_SIZE_TEXT], age[CLI_AGE_TEXT];
    int64_t used_ms;
    bool used = dc_clock_parse(dc_json_text_or_empty(item, "last_used"), &used_ms);
    bool complete = dc_json_text_is(item, "state", "Ready") && spares >= wanted;
    json_t *name = dc_json_str(item, "import")
                       ? json_incref(json_object_get(item, "import"))
                       : json_sprintf("datasource/%s", dc_json_str(item, "datasource"));

    return json_pack(
        "[sosoosss]", dc_json_str(item, "namespace"), name, dc_json_str(item, "state"),
        json_sprintf("%lld", volumes), json_sprintf("%lld/%lld", spares, wanted),
        dc_size_text((uint64_t)dc_json_int(item, "bytes"), size),
        used ? cli_age_text(DC_MAX(now_ms - used_ms, (int64_t)0) / 1000, age) : "-",
        complete ? "" : dc_json_str(item, "message"));
}

static int print_table(const json_t *items, const char *ns, struct dc_err *err)
{
    static const char *const head[] = {"NAMESPACE", "NAME", "STATE", "VOLUMES",
                                       "SPARES",    "SIZE", "USED"};
    dc_autobuf struct dc_buf page = DC_BUF(CLI_OUTPUT_MAX);
    dc_autojson json_t *rows = json_array();
    struct cli_text how = {.namespaces = !ns};
    const json_t *item;
    size_t i;

    cli_get_terminal_size(&how.columns, &how.lines);
    json_array_foreach (items, i, item)
        (void)json_array_append_new(rows, make_row(item, dc_clock_wall_ms()));
    if (json_array_size(items) > 0)
        cli_format_table(&how, head, DC_LEN(head), rows, &page);
    else if (ns)
        (void)dc_buf_addf(&page,
                          "namespace %s has no cached Import or DataSource; -A shows those of "
                          "all namespaces\n",
                          ns);
    else
        (void)dc_buf_adds(&page, "there is no cached Import or DataSource\n");
    return cli_print_page(&page, err);
}

/* Return the controller's report on the namespace's DataSources, or why there is none. */
static json_t *query_caches(struct cli_session *s, const char *ns)
{
    struct dc_err why = {0};
    json_t *caches = NULL;

    if (cli_query_controller(s, ns, DC_QUERY_CACHES, &caches, &why) == 0)
        return caches;
    return json_pack("{ss ss}", "state", "Unknown", "message", why.msg);
}

/* Clusters without DataSources, and users who may not list them, get no such items. */
static int add_datasources(struct cli_session *s, const char *ns, json_t *items,
                           struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_DATASOURCE, .ns = ns}};
    dc_autojson json_t *datasources = NULL, *reports = json_object();
    const enum dc_kube_answer answer = cli_list(s, &list, &datasources, err);
    const json_t *datasource;
    size_t i;

    if (answer != DC_KUBE_DONE && answer != DC_KUBE_NOT_FOUND && answer != DC_KUBE_DENIED)
        return -1;
    dc_err_clear(err);
    json_array_foreach (datasources, i, datasource) {
        dc_autojson json_t *spec = dc_make_cache_spec(datasource);
        const char *owner_ns = dc_namespace(datasource);

        if (!spec)
            continue;
        if (!json_object_get(reports, owner_ns))
            (void)dc_json_put(reports, owner_ns, query_caches(s, owner_ns));
        const json_t *report = json_object_get(reports, owner_ns);
        const json_t *cache =
            json_is_array(report) ? dc_json_find(report, "name", dc_name(datasource)) : report;

        (void)json_array_append_new(items, make_item("datasource", datasource, spec, cache));
    }
    return s->interrupted ? dc_fail(err, DC_CANCELLED, 0, "interrupted") : 0;
}

static int print_caches(struct cli_session *s, const char *ns, unsigned output,
                        struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_IMPORT, .ns = ns}};
    dc_autojson json_t *imports = NULL;
    dc_autojson json_t *items = json_array();
    const json_t *import;
    size_t i;

    if (cli_list(s, &list, &imports, err) != DC_KUBE_DONE)
        return -1;
    json_array_foreach (imports, i, import)
        if (dc_json_at(import, "spec.cache"))
            (void)json_array_append_new(items, make_item("import", import,
                                                         dc_json_at(import, "spec.cache"),
                                                         dc_json_at(import, "status.cache")));
    if (add_datasources(s, ns, items, err) != 0)
        return -1;
    return output == CLI_OUTPUT_JSON ? cli_print_json(json_pack("{sO}", "items", items), err)
                                     : print_table(items, ns, err);
}

enum copy_exit cli_cache(const struct cli_settings *settings)
{
    return cli_run_listing(settings, "cache", print_caches);
}
