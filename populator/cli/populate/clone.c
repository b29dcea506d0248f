// SPDX-License-Identifier: Apache-2.0
/*
 * cli/populate/clone.c - decant clone: copy a PVC, VolumeSnapshot or DataSource to a new PVC.
 */
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "cli/catalogue/query.h"
#include "cli/commands.h"
#include "cli/common/confirm.h"
#include "cli/common/object_name.h"
#include "cli/populate/populate.h"

/* The PVC that a VolumeSnapshot was taken of, or NULL if it cannot be read. */
static json_t *find_snapshot_claim(struct cli_session *s, const char *ns,
                                   const json_t *snapshot)
{
    const struct dc_kube_request get = {
        .ref = {DC_KUBE_PVC, ns, dc_json_str(snapshot, "spec.source.persistentVolumeClaimName"),
                NULL}};
    json_t *claim = NULL;

    if (get.ref.name)
        (void)cli_send_request(s, &get, &claim, &(struct dc_err){0});
    return claim;
}

static uint64_t get_source_size(const json_t *source)
{
    const uint64_t actual = DC_MAX(dc_json_quantity(source, "status.capacity.storage"),
                                   dc_json_quantity(source, "status.restoreSize"));

    return DC_MAX(actual, dc_json_quantity(source, "spec.resources.requests.storage"));
}

static int plan_claim(struct cli_population *p, const char *class, bool from_block,
                      uint64_t bytes, struct dc_err *err)
{
    p->pvc.block = from_block;
    if (cli_plan_pvc(&p->session, class[0] ? class : NULL, &p->pvc, err) != 0)
        return -1;
    if (p->pvc.bytes == 0)
        p->pvc.bytes = from_block && !p->pvc.block ? cli_choose_pvc_size(bytes, false) : bytes;
    return 0;
}

/*
 * Derive the new PVC's size, volume mode and StorageClass from the source. A ReferenceGrant
 * does not let the user read the source, so options can supply these instead.
 */
static int plan_copy(struct cli_population *p, struct dc_kube_ref ref, struct dc_err *err)
{
    struct cli_session *s = &p->session;
    const struct cli_settings *o = s->settings;
    dc_autojson json_t *source = NULL;
    const enum dc_kube_answer answer =
        cli_send_request(s, &(struct dc_kube_request){.ref = ref}, &source, err);

    if (answer != DC_KUBE_DONE && answer != DC_KUBE_DENIED && !(o->dry_run && o->size > 0))
        return -1;
    dc_err_clear(err);
    dc_autojson json_t *claim =
        ref.kind == DC_KUBE_PVC ? json_incref(source) : find_snapshot_claim(s, ref.ns, source);
    const char *class = dc_json_text_or_empty(claim, "spec.storageClassName");
    const bool from_block = dc_json_text_is(claim, "spec.volumeMode", "Block");
    /* Some drivers report only the space that a snapshot uses. */
    const uint64_t bytes = DC_MAX(get_source_size(source), get_source_size(claim));
    if ((!claim && o->volume_mode == CLI_MODE_AUTO) || (bytes == 0 && o->size == 0))
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "cannot read the size and volume mode of %s/%s. Set --size and --volume-mode",
            ref.ns, ref.name);
    return plan_claim(p, class, from_block, bytes, err);
}

static int find_in_catalogue(struct cli_session *s, struct dc_kube_ref ref, json_t **ret,
                             struct dc_err *err)
{
    dc_autojson json_t *entries = NULL;
    json_t *entry;
    size_t i;

    if (cli_query_controller(s, s->ns, DC_QUERY_CATALOGUE, &entries, err) != 0)
        return -1;
    json_array_foreach (entries, i, entry)
        if (dc_json_text_is(entry, "namespace", ref.ns) &&
            dc_json_text_is(entry, "name", ref.name)) {
            *ret = json_incref(entry);
            return 0;
        }
    return dc_fail(err, DC_NOT_FOUND, 0,
                   "DataSource %s/%s does not exist, or is not granted to this namespace. To "
                   "list those that you may clone, run: kubectl decant catalogue %s",
                   ref.ns, ref.name, s->kubectl_options);
}

/* Like plan_copy(), for a DataSource. A dry run with all options needs no controller. */
static int plan_published_copy(struct cli_population *p, struct dc_kube_ref ref,
                               struct dc_err *err)
{
    const struct cli_settings *o = p->session.settings;
    dc_autojson json_t *entry = NULL;

    if (!(o->dry_run && o->size > 0 && o->volume_mode != CLI_MODE_AUTO) &&
        find_in_catalogue(&p->session, ref, &entry, err) != 0)
        return -1;
    const uint64_t bytes = dc_json_quantity(entry, "size");

    if (bytes == 0 && o->size == 0)
        return dc_fail(err, DC_PRECONDITION, 0, "DataSource %s/%s has no %s yet. Set --size",
                       ref.ns, ref.name, dc_json_str(entry, "version") ? "size" : "version");
    return plan_claim(p, dc_json_text_or_empty(entry, "storageClassName"),
                      dc_json_text_is(entry, "volumeMode", "Block"), bytes, err);
}

/* Return the argument without its kind. */
static const char *split_source(const char *text, enum dc_kube_kind *ret_kind)
{
    *ret_kind = cli_strip_kind(text, DC_KUBE_SNAPSHOT) != text     ? DC_KUBE_SNAPSHOT
                : cli_strip_kind(text, DC_KUBE_DATASOURCE) != text ? DC_KUBE_DATASOURCE
                                                                   : DC_KUBE_PVC;
    return *ret_kind == DC_KUBE_PVC ? text : cli_strip_kind(text, *ret_kind);
}

static int run_clone(struct cli_population *p, struct dc_err *err)
{
    const struct cli_settings *s = p->session.settings;
    enum dc_kube_kind kind;
    const char *path = split_source(s->object, &kind), *slash = strchr(path, '/');
    const char *name = slash ? slash + 1 : path;
    dc_autofree char *prefix = dc_xstrndup(path, strcspn(path, "/"));
    const char *ns = slash ? prefix : s->source_ns;
    const struct dc_kube_ref ref = {kind, ns ? ns : p->session.ns, name, NULL};
    dc_autojson json_t *spec = json_pack(
        "{s{ss ss* ss} ss*}", "source", "kind", dc_kube_resource(ref.kind)->kind, "namespace",
        ns, "name", name, "ifNone", s->if_none == CLI_IF_NONE_EMPTY ? "Empty" : NULL);

    p->code = COPY_EXIT_USAGE;
    if (!dc_kube_is_name(name) || slash == path)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is not PVC, NAMESPACE/PVC, volumesnapshot/NAME or datasource/NAME",
                       s->object);
    if (!spec)
        return cli_fail_invalid_text(err, "the source's namespace");
    if (s->if_none != CLI_IF_NONE_WAIT && kind != DC_KUBE_DATASOURCE)
        return dc_fail(err, DC_BAD_INPUT, 0, "--if-none requires datasource/NAME");
    if (s->source_ns && strcmp(s->source_ns, ref.ns) != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s already specifies a namespace. Remove --source-namespace",
                       s->object);
    if (ref.kind == DC_KUBE_PVC && strcmp(name, s->claim) == 0 &&
        strcmp(ref.ns, p->session.ns) == 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a clone needs another name than its source. To change the StorageClass "
                       "or size of the PVC itself, use `kubectl decant move`");
    cli_set_accepted_losses(s, NULL, spec);
    p->code = COPY_EXIT_OK;
    p->spec = spec;
    if ((kind == DC_KUBE_DATASOURCE ? plan_published_copy : plan_copy)(p, ref, err) != 0)
        return -1;
    return cli_populate(p, err);
}

enum copy_exit cli_clone(const struct cli_settings *s)
{
    struct cli_population p = {.pvc.source_kind = DC_KUBE_CLONE};
    struct dc_err err = {0};

    if (cli_session_open(&p.session, s, &err) == 0)
        (void)run_clone(&p, &err);
    return cli_finish(&p.session, p.code, &err);
}
