// SPDX-License-Identifier: Apache-2.0
/* cli/protect/schedules/schedule_options.c - the name, --cron and --include of a schedule. */
#include "cli/protect/schedules/schedule_options.h"

#include <string.h>
#include <strings.h>

#include "base/err.h"
#include "base/num.h"
#include "cli/common/object_name.h"
#include "cli/protect/operation.h"
#include "runtime/schedule/schedule.h"
#include "schedules/pvc_outcome.h"
#include "workloads/workload.h"

const char *cli_get_schedule_name(const struct cli_settings *s)
{
    const char *slash = strchr(s->object, '/');

    return s->name ? s->name : slash ? slash + 1 : s->object;
}

int cli_check_cron(const struct cli_settings *s, struct dc_err *err)
{
    struct dc_schedule parsed;

    if (!s->cron || strcmp(s->cron, DC_SCHEDULE_MANUAL) == 0)
        return 0;
    if (dc_schedule_parse(s->cron, &parsed, err) != 0)
        return dc_wrap(err, "--cron");
    return parsed.timed ? 0 : dc_fail(err, DC_BAD_INPUT, 0, "--cron is empty");
}

struct cli_schedule_traits cli_get_schedule_traits(const struct cli_settings *s)
{
    return (struct cli_schedule_traits){
        .has_bucket = s->url != NULL,
        .is_encrypted = s->key_secret != NULL,
        .has_only_claims = cli_get_namespace_argument(s->object) ||
                           cli_strip_kind(s->object, DC_KUBE_PVC) != s->object};
}

static const char *const related_kinds[] = {"Services", "ServiceAccounts", "ConfigMaps",
                                            "Secrets", "Schedule"};

/*
 * Return the related_kinds in a comma-separated list as a bit set, or 0 if a word is unknown.
 */
static unsigned parse_related_kinds(const char *text)
{
    unsigned all = 0;

    while (*text) {
        const size_t len = strcspn(text, ",");
        size_t i = 0;

        while (i < DC_LEN(related_kinds) && (strlen(related_kinds[i]) != len ||
                                             strncasecmp(text, related_kinds[i], len) != 0))
            i++;
        if (i == DC_LEN(related_kinds))
            return 0;
        all |= 1u << i;
        text += len + (text[len] == ',');
    }
    return all;
}

static unsigned parse_option(const struct dc_opt_list *option)
{
    unsigned kinds = 0;

    for (size_t i = 0; i < option->n; i++)
        kinds |= parse_related_kinds(option->item[i]);
    return kinds;
}

static unsigned get_included_kinds(const json_t *export)
{
    const json_t *kind;
    unsigned kinds = 0;
    size_t i;

    json_array_foreach (dc_json_at(export, "spec.include"), i, kind)
        kinds |= parse_related_kinds(json_string_value(kind));
    return kinds;
}

static int check_words(const char *name, const struct dc_opt_list *option, struct dc_err *err)
{
    for (size_t i = 0; i < option->n; i++)
        if (parse_related_kinds(option->item[i]) == 0)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "%s %s: expected Services, ServiceAccounts, ConfigMaps, Secrets or "
                           "Schedule",
                           name, option->item[i]);
    return 0;
}

int cli_check_related_kinds(const struct cli_settings *s, const struct cli_schedule_traits *t,
                            struct dc_err *err)
{
    const unsigned kinds = parse_option(&s->include);

    if (check_words("--include", &s->include, err) != 0 ||
        check_words("--exclude", &s->exclude, err) != 0)
        return -1;
    if (kinds & parse_option(&s->exclude))
        return dc_fail(err, DC_BAD_INPUT, 0, "--include contradicts --exclude");
    if (!t->has_bucket && s->include.n + s->exclude.n > 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s applies only to backups. Set --to",
                       kinds ? "--include" : "--exclude");
    if (kinds == 0)
        return 0;
    if (kinds != parse_related_kinds("Schedule") && t->has_only_claims)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--include adds the objects that a workload uses, but %s selects "
                       "only PVCs. Specify the workload",
                       s->object);
    if ((kinds & parse_related_kinds("Secrets")) && !t->is_encrypted)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "only encrypted backups can include Secrets. Set --key-secret");
    return 0;
}

static unsigned apply_options(const struct cli_settings *s, unsigned kinds)
{
    return (kinds | parse_option(&s->include)) & ~parse_option(&s->exclude);
}

bool cli_has_related_kinds(const struct cli_settings *s, const json_t *export)
{
    return apply_options(s, get_included_kinds(export)) == get_included_kinds(export);
}

/* An empty list is written too, because the controller fills in a missing one. */
static void set_kinds(json_t *export, unsigned kinds)
{
    json_t *spec = json_object_get(export, "spec");

    (void)dc_json_put(spec, "include", json_array());
    for (size_t i = 0; i < DC_LEN(related_kinds); i++)
        if (kinds & (1u << i))
            (void)dc_json_append(spec, "include", json_string(related_kinds[i]));
}

void cli_init_related_kinds(const struct cli_settings *s, json_t *export)
{
    const struct cli_schedule_traits t = cli_get_schedule_traits(s);
    const char *needed = t.has_only_claims ? ""
                         : t.is_encrypted  ? "Services,ServiceAccounts,ConfigMaps,Secrets"
                                           : "Services,ServiceAccounts,ConfigMaps";

    set_kinds(export, apply_options(s, parse_related_kinds(needed)));
}

void cli_change_related_kinds(const struct cli_settings *s, const json_t *stored, json_t *patch)
{
    if (!cli_has_related_kinds(s, stored))
        set_kinds(patch, apply_options(s, get_included_kinds(stored)));
}

/* --- The source --- */

int cli_list_included_pvcs(struct cli_session *s, const json_t *source, json_t **ret,
                           struct dc_err *err)
{
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes used = {0};
    dc_autojson json_t *workload = NULL, *claims = NULL;
    enum dc_kube_kind kind;
    const json_t *name;
    size_t i;

    if (cli_list_selected_claims(s, source, &claims, err) != 0 ||
        (dc_workload_parse_source_kind(source, &kind) && kind != DC_KUBE_PVC &&
         cli_get_optional(s, kind, dc_json_text_or_empty(source, "name"), &workload, err) != 0))
        return -1;
    dc_workload_find_volumes(source, workload, claims, &used);
    *ret = json_array();
    json_array_foreach (used.claims, i, name) {
        json_t *claim = dc_json_find(claims, "metadata.name", json_string_value(name));
        const struct dc_pvc_facts facts = {
            .claim = claim, .request = dc_get_pvc_request(source, json_string_value(name))};

        if (claim && dc_judge_pvc(&facts).outcome != DC_PVC_EXCLUDED)
            (void)json_array_append(*ret, claim);
    }
    return 0;
}
