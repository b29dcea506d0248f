// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/objects.c - creates the objects of a StorageClass test, and waits for
 * them.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text/json.h"
#include "base/time/clock.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"

#define POLL_MS 500

const char *class_test_make_name(const struct class_test *p, const char *role,
                                 char ret[CLASS_TEST_NAME_SIZE])
{
    (void)snprintf(ret, CLASS_TEST_NAME_SIZE, "%s%s%.30s", p->id, role[0] ? "-" : "", role);
    return ret;
}

int class_test_get_object(struct class_test *p, enum dc_kube_kind kind, const char *ns,
                          const char *name, json_t **ret, struct dc_err *err)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_GET, .ref = {kind, ns, name, NULL}};

    return cli_send_request(p->session, &request, ret, err) == DC_KUBE_DONE ? 0 : -1;
}

int class_test_get_pv(struct class_test *p, const char *role, json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *claim = NULL;
    char name[CLASS_TEST_NAME_SIZE];

    if (class_test_get_object(p, DC_KUBE_PVC, p->ns, class_test_make_name(p, role, name),
                              &claim, err) != 0)
        return -1;
    return class_test_get_object(p, DC_KUBE_PV, NULL,
                                 dc_json_text_or_empty(claim, "spec.volumeName"), ret, err);
}

int class_test_require_exports(struct class_test *p, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_VOLUMEEXPORT, .ns = p->ns}};
    dc_autojson json_t *exports = NULL;

    if (cli_list(p->session, &list, &exports, &(struct dc_err){0}) == DC_KUBE_NOT_FOUND)
        return dc_fail(err, DC_UNSUPPORTED, 0, "Decant is installed without exports");
    return 0;
}

int class_test_create_object(struct class_test *p, enum dc_kube_kind kind, const char *role,
                             json_t *body, struct dc_err *err)
{
    const char *ns = dc_kube_resource(kind)->namespaced ? p->ns : NULL;
    char name[CLASS_TEST_NAME_SIZE];
    dc_autojson json_t *object =
        dc_object_new(kind, ns, class_test_make_name(p, role, name), body);
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE, .ref = {kind, ns, NULL, NULL}, .body = object};
    dc_autojson json_t *stored = NULL;

    /*
     * Record the object for cleanup first, since it may be created even if the response is
     * lost.
     */
    dc_autojson json_t *entry = json_pack("[iO]", (int)kind, object);
    if (json_array_append(p->created, entry) != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "cannot build %s %s: a field is missing, or is not valid UTF-8",
                       dc_kube_resource(kind)->kind, name);
    if (cli_send_request(p->session, &request, &stored, err) != DC_KUBE_DONE)
        return -1;
    (void)json_array_append(entry, dc_json_at(stored, "metadata.uid"));
    return 0;
}

static json_t *make_data_source(const struct class_test *p, const struct class_test_pvc *claim)
{
    const char *group = DC_KUBE_GROUP;
    char name[CLASS_TEST_NAME_SIZE];

    if (claim->origin)
        group = strcmp(claim->source, "VolumeSnapshot") == 0 ? DC_SNAPSHOT_GROUP : NULL;
    return json_pack(
        "{ss* ss ss}", "apiGroup", group, "kind", claim->source, "name",
        class_test_make_name(p, claim->origin ? claim->origin : claim->role, name));
}

int class_test_create_pvc(struct class_test *p, const struct class_test_pvc *claim,
                          struct dc_err *err)
{
    const bool is_ours = claim->source && !claim->origin;
    const char *class = is_ours ? p->populator_class : dc_name(p->class);
    const uint64_t size = p->settings->size ? p->settings->size : DC_GIB;
    json_t *source = claim->source ? make_data_source(p, claim) : NULL;
    const char *node = claim->origin && p->source_node[0] ? p->source_node : NULL;

    return class_test_create_object(
        p, DC_KUBE_PVC, claim->role,
        json_pack("{s{s{ss ss*}} s{ss ss s[s] s{s{so}} so*}}", "metadata", "annotations",
                  DC_ANNOTATION_IMMEDIATE, "true", DC_ANNOTATION_SELECTED_NODE, node, "spec",
                  "storageClassName", claim->class ? claim->class : class, "volumeMode",
                  claim->block ? "Block" : "Filesystem", "accessModes",
                  claim->read_only ? "ReadOnlyMany" : "ReadWriteOnce", "resources", "requests",
                  "storage", json_sprintf("%" PRIu64, claim->larger ? 2 * size : size),
                  "dataSourceRef", source),
        err);
}

json_t *class_test_list_events(struct class_test *p, const char *role, const char *reason)
{
    char name[CLASS_TEST_NAME_SIZE], fields[160];
    const struct dc_kube_request list = {.ref = {DC_KUBE_EVENT, p->ns, NULL, NULL},
                                         .field_selector = fields};
    dc_autojson json_t *events = NULL;
    struct dc_err ignored = {0};

    (void)snprintf(fields, sizeof fields, "involvedObject.name=%s,%s=%s",
                   class_test_make_name(p, role, name), reason ? "reason" : "type",
                   reason ? reason : "Warning");
    return cli_list(p->session, &list, &events, &ignored) == DC_KUBE_DONE ? dc_steal(events)
                                                                          : NULL;
}

bool class_test_find_event(struct class_test *p, const char *role, const char *reason,
                           struct dc_err *ret)
{
    dc_autojson json_t *events = class_test_list_events(p, role, reason);

    if (json_array_size(events) == 0)
        return false;
    dc_err_clear(ret);
    (void)dc_fail(
        ret, DC_TIMEOUT, 0, "%s",
        dc_json_text_or_empty(json_array_get(events, json_array_size(events) - 1), "message"));
    return true;
}

int class_test_await(struct class_test *p, class_test_poll_fn *look, const char *role,
                     struct dc_err *err)
{
    const uint64_t end_ms = dc_clock_ms() + p->settings->stall_timeout_s * 1000;
    struct dc_err missing = {0};
    int got;

    while ((got = look(p, role, &missing)) == 0 && dc_clock_ms() < end_ms) {
        dc_err_clear(&missing);
        if (cli_pause(p->session, POLL_MS, err) != 0)
            return -1;
    }
    if (got > 0)
        return 0;
    if (got < 0) {
        *err = missing;
        return -1;
    }
    /*
     * Prefer the PVC's provisioning error. The pod would only report that it cannot be
     * scheduled.
     */
    if (!class_test_find_event(p, role, "ProvisioningFailed", &missing))
        (void)class_test_find_event(p, role, NULL, &missing);
    return dc_fail(err, DC_TIMEOUT, 0, "after %" PRIu64 " s: %s", p->settings->stall_timeout_s,
                   missing.msg[0] ? missing.msg : "nothing was reported");
}
