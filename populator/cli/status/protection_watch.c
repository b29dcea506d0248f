// SPDX-License-Identifier: Apache-2.0
/*
 * cli/status/protection_watch.c - follows snapshots, schedules, backups and restores for status
 * -w.
 */
#include "cli/status/protection_watch.h"

#include "cli/common/wait.h"

/* Ignore watch errors, because the PVC watch already reports an outage. */
static void ignore_watch_error(void *arg, const struct dc_err *err)
{
    (void)arg, (void)err;
}

int cli_protection_watch_start(struct cli_session *s, const char *ns,
                               struct dc_kube_watch_events events,
                               struct cli_protection_watch *ret, struct dc_err *err)
{
    events.on_error = ignore_watch_error;
    for (size_t k = 0; k < CLI_PROTECTION_KINDS; k++) {
        const struct dc_kube_watch_spec spec = {.kind = cli_protection_kinds[k], .ns = ns};
        const struct dc_kube_request list = {
            .verb = DC_KUBE_LIST, .ref = {.kind = spec.kind, .ns = ns}, .metadata_only = true};
        dc_autojson json_t *page = NULL;
        struct dc_err why = {0};
        const enum dc_kube_answer answer = cli_send_request(s, &list, &page, &why);

        if (answer == DC_KUBE_DENIED)
            cli_notify(s, "%ss are not shown: %s", dc_kube_resource(spec.kind)->kind, why.msg);
        else if (answer != DC_KUBE_NOT_FOUND &&
                 dc_kube_watch_start(s->kube, &spec, &events, &ret->watch[k], err) != 0)
            return -1;
    }
    return 0;
}

void cli_protection_watch_stop(struct cli_protection_watch *w)
{
    for (size_t k = 0; k < CLI_PROTECTION_KINDS; k++)
        dc_kube_watch_stop(w->watch[k]);
}

json_t *cli_protection_watch_items(const struct cli_protection_watch *w)
{
    dc_autojson json_t *manual_schedules = json_object();
    json_t *items = json_array();

    for (size_t k = 0; k < CLI_PROTECTION_KINDS; k++) {
        if (!w->watch[k])
            continue;
        const struct dc_kube_cache *cache = dc_kube_watch_cache(w->watch[k]);
        for (void *it = dc_kube_cache_first(cache); it; it = dc_kube_cache_next(cache, it))
            cli_add_protection_item(items, manual_schedules, cli_protection_kinds[k],
                                    dc_kube_cache_object(it));
    }
    return items;
}

static json_t *select_most_urgent(const json_t *items, size_t most)
{
    static const char *const order[] = {"Failing", "InProgress", "OK", NULL};
    json_t *selected = json_array(), *item;
    size_t i;

    for (const char *const *health = order; *health; health++)
        json_array_foreach (items, i, item)
            if (json_array_size(selected) < most && dc_json_text_is(item, "health", *health))
                (void)json_array_append(selected, item);
    return selected;
}

void cli_protection_watch_draw(const struct cli_protection_watch *w, const struct cli_text *how,
                               struct dc_buf *out)
{
    dc_autojson json_t *items = cli_protection_watch_items(w);
    const size_t rows = how->lines > 0 ? how->lines / 2 : SIZE_MAX;
    dc_autojson json_t *shown = select_most_urgent(items, rows);

    do {
        dc_buf_reset(out);
        cli_format_protection(how, shown, out);
        if (json_array_size(shown) < json_array_size(items))
            (void)dc_buf_addf(out, "... and %zu more\n",
                              json_array_size(items) - json_array_size(shown));
    } while (out->data && cli_count_rows(out->data, how->columns) > rows &&
             json_array_remove(shown, json_array_size(shown) - 1) == 0);
}
