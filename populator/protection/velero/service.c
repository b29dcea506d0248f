// SPDX-License-Identifier: Apache-2.0
/*
 * velero/service.c - the plugin's backup, item block and restore actions.
 *
 * Velero asks each action which resources it applies to, and then calls it for each such
 * object. Other plugins see the result, so objects unrelated to Decant are returned unchanged.
 */
#include "velero/service.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/log.h"
#include "proto/go_plugin.pb-c.h"
#include "proto/health.pb-c.h"
#include "proto/velero.pb-c.h"
#include "proto/velero_item_block.pb-c.h"
#include "rpc/msg.h"
#include "runtime/storage/claim_data.h"
#include "velero/related_objects.h"
#include "velero/restore.h"

#define SERVING GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING

/* --- The list of actions --- */

static const char *const with_related[] = {
    "persistentvolumeclaims", "datavolumes.cdi.kubevirt.io", "datasources.cdi.kubevirt.io",
    "imports.populator.cdi.kubevirt.io", "clones.populator.cdi.kubevirt.io"};
/*
 * Pods stay frozen while an item block is backed up, so a Clone's source is left out of the
 * block.
 */
static const char *const in_one_block[] = {"persistentvolumeclaims",
                                           "datavolumes.cdi.kubevirt.io",
                                           "imports.populator.cdi.kubevirt.io"};
static const char *const restored[] = {"persistentvolumeclaims",
                                       "datavolumes.cdi.kubevirt.io",
                                       "imports.populator.cdi.kubevirt.io",
                                       "clones.populator.cdi.kubevirt.io",
                                       "uploads.populator.cdi.kubevirt.io",
                                       "populations.populator.cdi.kubevirt.io",
                                       "volumeexports.protection.decant.dev",
                                       "workloadrestores.protection.decant.dev",
                                       "workloadsnapshots.protection.decant.dev"};

static const char *const actions[][2] = {
    {"BackupItemAction", "decant.dev/backup"},
    {"ItemBlockAction", "decant.dev/item-block"},
    {"RestoreItemAction", "decant.dev/restore"},
};

static int list_plugins(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    const struct dc_velero_plugin *p = service;
    Generated__ListPluginsResponse *r = (Generated__ListPluginsResponse *)reply;

    (void)call, (void)req, (void)err;
    r->plugins = dc_xcalloc(DC_LEN(actions), sizeof(Generated__PluginIdentifier *));
    for (size_t i = 0; i < DC_LEN(actions); i++) {
        Generated__PluginIdentifier *id =
            dc_xcheck(dc_msg_new(&generated__plugin_identifier__descriptor));

        r->plugins[r->n_plugins++] = id;
        id->command = dc_xstrdup(p->command);
        id->kind = dc_xstrdup(actions[i][0]);
        id->name = dc_xstrdup(actions[i][1]);
    }
    return 0;
}

static int select_resources(const char *const *resources, size_t n,
                            Generated__ResourceSelector **ret, struct dc_err *err)
{
    *ret = dc_xcheck(dc_msg_new(&generated__resource_selector__descriptor));
    return dc_msg_texts(resources, n, &(*ret)->n_includedresources, &(*ret)->includedresources,
                        err);
}

/* --- Objects --- */

static int parse_object(const ProtobufCBinaryData *bytes, const char *what, json_t **ret,
                        struct dc_err *err)
{
    if (dc_json_parse((const char *)bytes->data, bytes->len, ret, err) != 0)
        return dc_wrap(err, "%s", what);
    return 0;
}

static void copy_bytes(const void *data, size_t len, ProtobufCBinaryData *ret)
{
    ret->data = memcpy(dc_xmalloc(len), data, len);
    ret->len = len;
}

static void put_object(const json_t *object, ProtobufCBinaryData *ret)
{
    char *text = dc_json_text(object);

    *ret = (ProtobufCBinaryData){strlen(text), (uint8_t *)text};
}

static int fail_malformed(const json_t *object, struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0, "%s %s has malformed metadata or a malformed spec",
                   dc_json_text_or_empty(object, "kind"), dc_name(object));
}

/* Converts the result of dc_velero_list_related() to protobuf. */
static void put_identifiers(const json_t *list, size_t *n, Generated__ResourceIdentifier ***ret)
{
    const json_t *object;
    size_t i;

    *ret = dc_xcalloc(json_array_size(list), sizeof(Generated__ResourceIdentifier *));
    json_array_foreach (list, i, object) {
        Generated__ResourceIdentifier *id =
            dc_xcheck(dc_msg_new(&generated__resource_identifier__descriptor));

        (*ret)[(*n)++] = id;
        id->group = dc_xstrdup(dc_json_text_or_empty(object, "group"));
        id->resource = dc_xstrdup(dc_json_text_or_empty(object, "resource"));
        id->namespace_ = dc_xstrdup(dc_json_text_or_empty(object, "namespace"));
        id->name = dc_xstrdup(dc_json_text_or_empty(object, "name"));
    }
}

static void log_object(enum dc_log_level level, const char *msg, const json_t *object,
                       const char *why)
{
    dc_log(level, "velero", msg, {"kind", dc_json_str(object, "kind")},
           {"namespace", dc_json_str(object, "metadata.namespace")},
           {"name", dc_json_str(object, "metadata.name")}, {"why", why});
}

/* --- Backup --- */

static int backup_applies_to(void *service, struct dc_rpc_call *call,
                             const ProtobufCMessage *req, ProtobufCMessage *reply,
                             struct dc_err *err)
{
    Generated__BackupItemActionAppliesToResponse *r =
        (Generated__BackupItemActionAppliesToResponse *)reply;

    (void)service, (void)call, (void)req;
    return select_resources(with_related, DC_LEN(with_related), &r->resourceselector, err);
}

/*
 * If Velero removed the PVC's source, reads the live PVC into *ret, and saves a Decant source
 * in an annotation on `object`.
 */
static int find_source(const struct dc_velero_plugin *p, json_t *object, json_t **ret,
                       struct dc_err *err)
{
    struct dc_err why = {0};

    if (!dc_velero_lacks_source(object))
        return 0;
    if (dc_velero_read_claim(&p->account, object, ret, &why) != 0) {
        dc_log_err(DC_LOG_WARN, "velero", "cannot read the data source of a PVC", &why, NULL);
        return 0;
    }
    if (*ret && dc_velero_is_ours(*ret) && !dc_velero_save_source(object, *ret))
        return fail_malformed(object, err);
    return 0;
}

/*
 * Returns true if the PVC is bound to a PV that was not populated. If the PV cannot be read,
 * the backup continues.
 */
static bool is_unfilled(const struct dc_velero_plugin *p, const json_t *claim)
{
    dc_autojson json_t *volume = NULL;
    struct dc_err why = {0};

    if (!dc_velero_is_ours(claim) || !dc_json_text_is(claim, "status.phase", "Bound"))
        return false;
    if (dc_velero_read_volume(&p->account, claim, &volume, &why) != 0)
        dc_log_err(DC_LOG_WARN, "velero", "cannot check whether a PVC was populated", &why,
                   NULL);
    return dc_judge_claim_data(claim, volume) == DC_DATA_MISSING;
}

static int backup_object(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                         ProtobufCMessage *reply, struct dc_err *err)
{
    const Generated__ExecuteRequest *q = (const Generated__ExecuteRequest *)req;
    Generated__ExecuteResponse *r = (Generated__ExecuteResponse *)reply;
    dc_autojson json_t *object = NULL, *live = NULL;

    (void)call;
    if (parse_object(&q->item, "item", &object, err) != 0 ||
        find_source(service, object, &live, err) != 0)
        return -1;
    if (dc_velero_is_ours(object) && !dc_json_text_is(object, "status.phase", "Bound"))
        log_object(
            DC_LOG_WARN, "backed up without data", object,
            "it is still being populated; after a restore it is populated from its source");
    bool unfilled = is_unfilled(service, live ? live : object);
    if (unfilled)
        log_object(DC_LOG_WARN, "backed up without the data of its source", object,
                   "it is bound to a volume that was not populated");
    if (unfilled && !dc_velero_annotate_unpopulated(object))
        return fail_malformed(object, err);
    dc_autojson json_t *related = dc_velero_list_related(live ? live : object);
    put_identifiers(related, &r->n_additionalitems, &r->additionalitems);
    if (live || unfilled)
        put_object(object, &r->item);
    else
        copy_bytes(q->item.data, q->item.len, &r->item);
    return 0;
}

static int block_applies_to(void *service, struct dc_rpc_call *call,
                            const ProtobufCMessage *req, ProtobufCMessage *reply,
                            struct dc_err *err)
{
    V1__ItemBlockActionAppliesToResponse *r = (V1__ItemBlockActionAppliesToResponse *)reply;

    (void)service, (void)call, (void)req;
    return select_resources(in_one_block, DC_LEN(in_one_block), &r->resourceselector, err);
}

static int get_related_items(void *service, struct dc_rpc_call *call,
                             const ProtobufCMessage *req, ProtobufCMessage *reply,
                             struct dc_err *err)
{
    const V1__ItemBlockActionGetRelatedItemsRequest *q =
        (const V1__ItemBlockActionGetRelatedItemsRequest *)req;
    V1__ItemBlockActionGetRelatedItemsResponse *r =
        (V1__ItemBlockActionGetRelatedItemsResponse *)reply;
    dc_autojson json_t *object = NULL;

    (void)service, (void)call;
    if (parse_object(&q->item, "item", &object, err) != 0)
        return -1;
    dc_autojson json_t *related = dc_velero_list_related(object);
    put_identifiers(related, &r->n_relateditems, &r->relateditems);
    return 0;
}

/* --- Restore --- */

static int restore_applies_to(void *service, struct dc_rpc_call *call,
                              const ProtobufCMessage *req, ProtobufCMessage *reply,
                              struct dc_err *err)
{
    Generated__RestoreItemActionAppliesToResponse *r =
        (Generated__RestoreItemActionAppliesToResponse *)reply;

    (void)service, (void)call, (void)req;
    return select_resources(restored, DC_LEN(restored), &r->resourceselector, err);
}

/* Fits a UID, a namespace and a name. */
#define CLAIM_KEY_SIZE 384

/* A DataVolume has the same key as its PVC. */
static const char *format_claim_key(const json_t *object, const json_t *restore,
                                    char ret[CLAIM_KEY_SIZE])
{
    (void)snprintf(ret, CLAIM_KEY_SIZE, "%s/%s/%s", dc_uid(restore), dc_namespace(object),
                   dc_name(object));
    return ret;
}

static int fail_claim(struct dc_velero_plugin *p, const struct dc_velero_facts *f,
                      const char *why, struct dc_err *err)
{
    char key[CLAIM_KEY_SIZE];

    pthread_mutex_lock(&p->lock);
    (void)dc_json_put(p->failed_claims, format_claim_key(f->from_backup, f->restore, key),
                      json_true());
    pthread_mutex_unlock(&p->lock);
    return dc_fail(err, DC_PRECONDITION, 0, "the PVC is not restored: %s", why);
}

static bool has_failed_claim(struct dc_velero_plugin *p, const json_t *datavolume,
                             const json_t *restore)
{
    char key[CLAIM_KEY_SIZE];

    pthread_mutex_lock(&p->lock);
    const bool has_failed =
        json_object_get(p->failed_claims, format_claim_key(datavolume, restore, key)) != NULL;
    pthread_mutex_unlock(&p->lock);
    return has_failed;
}

static int restore_claim(struct dc_velero_plugin *p, json_t *claim, const json_t *from_backup,
                         const json_t *restore, Generated__RestoreItemActionExecuteResponse *r,
                         struct dc_err *err)
{
    DC_AUTO(dc_velero_facts_done)
    struct dc_velero_facts facts = {
        .claim = claim, .from_backup = from_backup, .restore = restore};
    struct dc_err why = {0};

    if (dc_velero_read_facts(&p->account, &facts, &why) != 0)
        dc_log_err(DC_LOG_WARN, "velero", "cannot determine where the data of a PVC is", &why,
                   NULL);

    const struct dc_velero_plan plan = dc_velero_plan_claim(&facts);
    if (plan.verdict == DC_VELERO_FAIL)
        return fail_claim(p, &facts, plan.why, err);
    r->skiprestore = plan.verdict == DC_VELERO_SKIP;
    log_object(r->skiprestore || plan.verdict == DC_VELERO_FILL ? DC_LOG_WARN : DC_LOG_INFO,
               r->skiprestore ? "not restored" : "restored", from_backup, plan.why);
    if (!dc_velero_change_claim(claim, from_backup, plan.verdict))
        return fail_malformed(claim, err);
    if (plan.verdict == DC_VELERO_FILL) {
        dc_autojson json_t *needed = dc_velero_list_related(from_backup);

        put_identifiers(needed, &r->n_additionalitems, &r->additionalitems);
    }
    put_object(claim, &r->item);
    return 0;
}

static int restore_object(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                          ProtobufCMessage *reply, struct dc_err *err)
{
    const Generated__RestoreItemActionExecuteRequest *q =
        (const Generated__RestoreItemActionExecuteRequest *)req;
    Generated__RestoreItemActionExecuteResponse *r =
        (Generated__RestoreItemActionExecuteResponse *)reply;
    dc_autojson json_t *object = NULL, *from_backup = NULL, *restore = NULL;

    (void)call;
    if (parse_object(&q->item, "item", &object, err) != 0 ||
        parse_object(&q->itemfrombackup, "itemFromBackup", &from_backup, err) != 0 ||
        parse_object(&q->restore, "restore", &restore, err) != 0)
        return -1;
    dc_velero_restore_source(object, from_backup);
    if (dc_velero_is_ours(from_backup))
        return restore_claim(service, object, from_backup, restore, r, err);
    if (dc_json_text_is(object, "kind", "DataVolume")) {
        if (!dc_velero_change_datavolume(object, from_backup,
                                         has_failed_claim(service, from_backup, restore)))
            return fail_malformed(object, err);
        put_object(object, &r->item);
        return 0;
    }

    struct dc_velero_plan plan = dc_velero_plan_object(from_backup);
    r->skiprestore = plan.verdict == DC_VELERO_SKIP;
    if (!r->skiprestore) {
        copy_bytes(q->item.data, q->item.len, &r->item);
        return 0;
    }
    log_object(DC_LOG_INFO, "not restored", from_backup, plan.why);
    /*
     * Velero needs an object even when skipping it. Drop the spec, because a WorkloadSnapshot
     * may exceed the response limit.
     */
    (void)json_object_del(object, "spec");
    put_object(object, &r->item);
    return 0;
}

/* --- The plugin itself --- */

/* Reports SERVING for any service name, because go-plugin asks about one called "plugin". */
static int check_health(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    (void)service, (void)call, (void)req, (void)err;
    ((Grpc__Health__V1__HealthCheckResponse *)reply)->status = SERVING;
    return 0;
}

static int shut_down(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                     ProtobufCMessage *reply, struct dc_err *err)
{
    const struct dc_velero_plugin *p = service;

    (void)call, (void)req, (void)reply, (void)err;
    p->stop();
    return 0;
}

void dc_velero_services(struct dc_velero_plugin *plugin,
                        struct dc_rpc_service ret[DC_VELERO_SERVICES])
{
    static const struct dc_rpc_method lister[] = {
        {.name = "ListPlugins", .unary = list_plugins}, {0}};
    static const struct dc_rpc_method backup[] = {
        {.name = "AppliesTo", .unary = backup_applies_to},
        {.name = "Execute", .unary = backup_object},
        {0}};
    static const struct dc_rpc_method block[] = {
        {.name = "AppliesTo", .unary = block_applies_to},
        {.name = "GetRelatedItems", .unary = get_related_items},
        {0}};
    static const struct dc_rpc_method restore[] = {
        {.name = "AppliesTo", .unary = restore_applies_to},
        {.name = "Execute", .unary = restore_object},
        {0}};
    static const struct dc_rpc_method health[] = {{.name = "Check", .unary = check_health},
                                                  {0}};
    static const struct dc_rpc_method controller[] = {{.name = "Shutdown", .unary = shut_down},
                                                      {0}};

    ret[0] = (struct dc_rpc_service){&generated__plugin_lister__descriptor, lister, plugin};
    ret[1] =
        (struct dc_rpc_service){&generated__backup_item_action__descriptor, backup, plugin};
    ret[2] = (struct dc_rpc_service){&v1__item_block_action__descriptor, block, plugin};
    ret[3] =
        (struct dc_rpc_service){&generated__restore_item_action__descriptor, restore, plugin};
    ret[4] = (struct dc_rpc_service){&grpc__health__v1__health__descriptor, health, plugin};
    ret[5] = (struct dc_rpc_service){&plugin__grpccontroller__descriptor, controller, plugin};
}
