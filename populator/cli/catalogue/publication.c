// SPDX-License-Identifier: Apache-2.0
/*
 * cli/catalogue/publication.c - changes a DataSource and its ReferenceGrants, for both forms of
 * decant publish.
 */
#include "cli/catalogue/publication.h"

#include <inttypes.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "cli/common/object_name.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "runtime/cache_names.h"
#include "runtime/storage/data_sources.h"

/* --- The options --- */

static int parse_version(const char *text, struct dc_kube_ref *ret, struct dc_err *err)
{
    ret->kind = cli_strip_kind(text, DC_KUBE_SNAPSHOT) != text ? DC_KUBE_SNAPSHOT : DC_KUBE_PVC;
    ret->name = cli_strip_kind(text, ret->kind);
    if (dc_kube_is_name(ret->name))
        return 0;
    return dc_fail(
        err, DC_BAD_INPUT, 0,
        "\"%s\" cannot be published; expected pvc/NAME or volumesnapshot/NAME, in the "
        "namespace of the DataSource",
        text);
}

static int check_options(struct cli_publication *p, const struct cli_settings *o,
                         struct dc_err *err)
{
    if (!dc_kube_is_name(o->object))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "\"%s\" is not the name of a DataSource. Specify that name first, as "
                       "in: kubectl decant publish prices pvc/prices-v1",
                       o->object);
    if (o->version && parse_version(o->version, &p->version, err) != 0)
        return -1;
    if (o->from_snapshot && (!o->version || p->version.kind != DC_KUBE_PVC))
        return dc_fail(err, DC_BAD_INPUT, 0, "--snapshot requires pvc/NAME");
    if (!o->from_snapshot && (o->stop || o->name))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s requires --snapshot",
                       o->stop ? "--stop" : "--name");
    if (o->no_cache && o->spares != CLI_SPARES_UNCHANGED)
        return dc_fail(err, DC_BAD_INPUT, 0, "--spares contradicts --no-cache");
    return cli_check_grant_options(o, err);
}

/* Return the annotations of a merge patch, or NULL if the cache settings stay as they are. */
static json_t *make_cache_annotations(const struct cli_settings *o, bool is_new)
{
    const bool sets_spares = o->spares != CLI_SPARES_UNCHANGED;

    if (!is_new && !sets_spares && !o->no_cache)
        return NULL;
    return json_pack("{ss? so?}", DC_ANNOTATION_CACHE, o->no_cache ? NULL : "true",
                     DC_ANNOTATION_SPARES,
                     sets_spares && o->spares > 0 ? json_sprintf("%" PRIu64, o->spares) : NULL);
}

int cli_open_publication(struct cli_publication *p, const struct cli_settings *o,
                         struct dc_err *err)
{
    struct cli_session *s = &p->session;

    s->settings = o;
    p->name = o->object;
    if (check_options(p, o, err) != 0) {
        p->code = COPY_EXIT_USAGE;
        return -1;
    }
    if (cli_session_open(s, o, err) != 0)
        return -1;
    p->version.ns = s->ns;
    if (cli_get_optional(s, DC_KUBE_DATASOURCE, p->name, &p->previous, err) != 0)
        return -1;
    if (!p->previous && o->withdrawn.n > 0)
        return dc_fail(err, DC_NOT_FOUND, 0, "DataSource %s does not exist in namespace %s",
                       p->name, s->ns);
    const char *cron = dc_json_label(p->previous, DC_DS_LABEL_CRON);
    if (cron && o->version)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "DataImportCron %s chooses the version of DataSource %s. Publish under "
                       "another name",
                       cron, p->name);
    p->patch = json_pack("{s{so*}}", "metadata", "annotations",
                         make_cache_annotations(o, !p->previous));
    return cli_plan_grants(s, p->name, &p->grants, err);
}

/* --- The changes --- */

/* Apply a merge patch (RFC 7386) to an object. */
static void apply_merge_patch(json_t *object, json_t *patch)
{
    const char *key;
    json_t *value;

    json_object_foreach (patch, key, value)
        if (json_is_object(value))
            apply_merge_patch(dc_json_object_at(object, key), value);
        else if (json_is_null(value))
            (void)json_object_del(object, key);
        else
            (void)json_object_set(object, key, value);
}

/* Return the DataSource as it will be, without the fields that the cluster maintains. */
static json_t *make_manifest(const struct cli_publication *p)
{
    const json_t *previous = json_object_get(p->previous, "metadata");
    json_t *manifest = dc_object_new(DC_KUBE_DATASOURCE, p->session.ns, p->name,
                                     json_pack("{s{s{}}}", "spec", "source"));
    json_t *metadata = json_object_get(manifest, "metadata");

    if (!manifest)
        return NULL;
    dc_copy_member(manifest, p->previous, "spec");
    dc_copy_member(metadata, previous, "labels");
    dc_copy_member(metadata, previous, "annotations");
    apply_merge_patch(manifest, p->patch);
    (void)json_object_del(json_object_get(metadata, "annotations"),
                          "kubectl.kubernetes.io/last-applied-configuration");
    return manifest;
}

static int write_datasource(struct cli_publication *p, bool dry_run, struct dc_err *err)
{
    dc_autojson json_t *body = p->previous ? json_incref(p->patch) : make_manifest(p);
    const struct dc_kube_request request = {
        .verb = p->previous ? DC_KUBE_MERGE_PATCH : DC_KUBE_CREATE,
        .ref = {DC_KUBE_DATASOURCE, p->session.ns, p->previous ? p->name : NULL, NULL},
        .body = body,
        .dry_run = dry_run};

    if (!body)
        return cli_fail_invalid_text(err, "an argument");
    json_decref(dc_steal(p->result));
    return cli_send_request(&p->session, &request, &p->result, err) == DC_KUBE_DONE ? 0 : -1;
}

int cli_validate_publication(struct cli_publication *p, struct dc_err *err)
{
    if (p->session.settings->dry_run == CLI_DRY_RUN_CLIENT)
        return 0;
    return write_datasource(p, true, err) == 0
               ? cli_validate_grants(&p->session, &p->grants, err)
               : -1;
}

int cli_print_publication(struct cli_publication *p, const struct cli_manifest *extra,
                          struct dc_err *err)
{
    dc_autojson json_t *datasource = make_manifest(p);
    struct cli_manifest manifests[2 + DC_OPT_LIST_MAX];
    const json_t *grant;
    size_t n = 0, i;

    if (extra)
        manifests[n++] = *extra;
    manifests[n++] = (struct cli_manifest){DC_KUBE_DATASOURCE, datasource};
    json_array_foreach (p->grants.to_create, i, grant)
        manifests[n++] = (struct cli_manifest){DC_KUBE_REFERENCEGRANT, grant};
    json_array_foreach (p->grants.to_delete, i, grant)
        cli_notify(&p->session, "ReferenceGrant %s would be deleted", dc_name(grant));
    return cli_print_validated_manifests(&p->session, manifests, n, err);
}

/* In this order, a namespace never sees a version that the command did not intend for it. */
int cli_apply_publication(struct cli_publication *p, struct dc_err *err)
{
    struct cli_session *s = &p->session;

    cli_set_interrupt_message(
        s, "DataSource %s may be partly set up. Run the same command to continue.\n", p->name);
    if (cli_delete_grants(s, &p->grants, err) != 0 || write_datasource(p, false, err) != 0)
        return -1;
    if (!p->previous)
        cli_notify(s, "DataSource %s created", p->name);
    return cli_create_grants(s, &p->grants, p->result, err);
}

/* --- The result --- */

/* Return the DataSource's target as an argument, such as "pvc/prices-v1", or NULL for none. */
static char *format_version(const json_t *datasource)
{
    const char *ns = dc_namespace(datasource);
    const struct dc_ds_ref ref = dc_ds_read_source(dc_json_at(datasource, "spec.source"), ns);
    const bool is_local = strcmp(ref.ns, ns) == 0;

    if (ref.kind == DC_DS_NOTHING)
        return NULL;
    return dc_xasprintf("%s/%s%s%s",
                        ref.kind == DC_DS_CLAIM      ? "pvc"
                        : ref.kind == DC_DS_SNAPSHOT ? "volumesnapshot"
                                                     : "datasource",
                        is_local ? "" : ref.ns, is_local ? "" : "/", ref.name);
}

/* `previous` is the result of format_version(). kubectl can restore what publish refuses. */
static char *format_rollback(const struct cli_publication *p, const char *previous)
{
    const json_t *source = dc_json_at(p->previous, "spec.source");
    const char *options = p->session.kubectl_options;
    struct dc_kube_ref ref;

    if (parse_version(previous, &ref, &(struct dc_err){0}) == 0)
        return dc_xasprintf("kubectl decant publish %s %s %s", p->name, previous, options);
    dc_autofree char *value = dc_xcheck(dc_json_text(source));
    if (strchr(value, '\'')) /* No object has such a name, and the shell would misread it. */
        return NULL;
    return dc_xasprintf("kubectl patch datasource %s %s --type json -p "
                        "'[{\"op\":\"replace\",\"path\":\"/spec/source\",\"value\":%s}]'",
                        p->name, options, value);
}

/* `previous` is the result of format_version(). Returns false if that cannot be checked. */
static bool is_version_deleted(struct cli_publication *p, const char *previous)
{
    dc_autojson json_t *object = NULL;
    struct dc_kube_ref ref;

    if (parse_version(previous, &ref, &(struct dc_err){0}) != 0)
        return false;
    return cli_get(&p->session, ref.kind, ref.name, &object, &(struct dc_err){0}) ==
               DC_KUBE_NOT_FOUND ||
           dc_json_is_deleting(object);
}

int cli_report_publication(struct cli_publication *p, struct dc_err *err)
{
    dc_autofree char *version = format_version(p->result),
                     *previous = format_version(p->previous);
    const bool has_changed = version && previous && strcmp(version, previous) != 0;
    dc_autofree char *rollback =
        has_changed && !is_version_deleted(p, previous) ? format_rollback(p, previous) : NULL;
    dc_autofree char *message =
        version ? dc_xasprintf("DataSource %s publishes %s", p->name, version)
                : dc_xasprintf("DataSource %s has no version yet", p->name);
    dc_autobuf struct dc_buf page = DC_BUF(CLI_OUTPUT_MAX);

    if (p->session.settings->output == CLI_OUTPUT_JSON)
        return cli_print_json(json_pack("{ss ss ss? ss? ss*}", "name", p->name, "message",
                                        message, "version", version, "previous_version",
                                        previous, "rollback", rollback),
                              err);
    cli_text_wrap(&page, message, 0, 0);
    if (rollback) {
        dc_autofree char *line = dc_xasprintf(
            "The previous version was %s. To roll back, run: %s", previous, rollback);

        cli_text_wrap(&page, line, 0, 0);
    }
    return cli_print_page(&page, err);
}

enum copy_exit cli_finish_publication(struct cli_publication *p, const struct dc_err *err)
{
    json_decref(p->previous);
    json_decref(p->patch);
    json_decref(p->result);
    cli_grant_changes_done(&p->grants);
    return cli_finish(&p->session, p->code, err);
}
