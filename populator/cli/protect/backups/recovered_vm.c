// SPDX-License-Identifier: Apache-2.0
/* cli/protect/backups/recovered_vm.c - follows pkg/instancetype of KubeVirt 1.9. */
#include "cli/protect/backups/recovered_vm.h"

#include <string.h>

#include "base/time/clock.h"
#include "cli/common/manifests.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "runtime/names.h"
#include "workloads/vm_spec.h"
#include "workloads/workload.h"

/* KubeVirt updates the status at once, unless it is older than 1.5 or not running. */
#define STATUS_WAIT_MS 30000u

/* In the order of dc_workload_matcher(). */
static const struct {
    enum dc_kube_kind namespaced, cluster;
} kinds[DC_WORKLOAD_MATCHERS] = {{DC_KUBE_INSTANCETYPE, DC_KUBE_CLUSTERINSTANCETYPE},
                                 {DC_KUBE_PREFERENCE, DC_KUBE_CLUSTERPREFERENCE}};

static json_t *get_matcher(const json_t *vm, size_t i)
{
    return json_object_get(json_object_get(vm, "spec"), dc_workload_matcher(i));
}

/* KubeVirt accepts the singular and the plural, in any case. */
static bool is_namespaced(const json_t *matcher)
{
    const char *kind = dc_json_text_or_empty(matcher, "kind");

    return kind[0] && !strcasestr(kind, "cluster");
}

static bool is_from_same_backup(const json_t *object, const json_t *vm)
{
    const char *own = dc_json_annotation(object, DC_ANNOTATION_RECOVERED_FROM);
    const char *other = dc_json_annotation(vm, DC_ANNOTATION_RECOVERED_FROM);

    return own && other && strcmp(own, other) == 0;
}

/* Returns DC_KUBE_UNKNOWN for errors other than a missing or forbidden object. */
static enum dc_kube_answer get_object(struct cli_session *s, struct dc_kube_ref ref,
                                      json_t **ret, struct dc_err *err)
{
    const struct dc_kube_request get = {.verb = DC_KUBE_GET, .ref = ref};
    const enum dc_kube_answer answer = ref.name && dc_kube_is_name(ref.name)
                                           ? cli_send_request(s, &get, ret, err)
                                           : DC_KUBE_NOT_FOUND;

    if (answer != DC_KUBE_DONE && answer != DC_KUBE_NOT_FOUND && answer != DC_KUBE_DENIED)
        return DC_KUBE_UNKNOWN;
    dc_err_clear(err);
    return answer;
}

/* --- Before the objects are created --- */

struct choice {
    struct cli_session *session;
    json_t *documents, *vm;
    size_t index; /* Of the matcher. */
    json_t *matcher, *revision;
};

static enum dc_kube_answer try_creation(const struct choice *c, enum dc_kube_kind kind,
                                        const json_t *object)
{
    const struct dc_kube_request create = {.verb = DC_KUBE_CREATE,
                                           .ref = {.kind = kind, .ns = c->session->ns},
                                           .body = object,
                                           .dry_run = true};
    dc_autojson json_t *made = NULL;

    return cli_send_request(c->session, &create, &made, &(struct dc_err){0});
}

/* KubeVirt rejects a VM whose instance type or preference does not exist. */
static bool is_accepted_without_revisions(const struct choice *c)
{
    dc_autojson json_t *vm = json_deep_copy(c->vm);

    for (size_t i = 0; i < DC_WORKLOAD_MATCHERS; i++)
        (void)json_object_del(get_matcher(vm, i), "revisionName"); /* May be absent. */
    const enum dc_kube_answer answer = try_creation(c, DC_KUBE_VIRTUALMACHINE, vm);

    return answer == DC_KUBE_DONE || answer == DC_KUBE_EXISTS;
}

static void use_original(const struct choice *c)
{
    (void)json_object_del(c->matcher, "revisionName");
    for (size_t i = json_array_size(c->documents); i-- > 0;)
        if (json_array_get(c->documents, i) == c->revision)
            (void)json_array_remove(c->documents, i);
}

/* If the copy has the original's name, the user's manifest still selects it. */
static int use_namespaced_copy(const struct choice *c, struct dc_err *err)
{
    const struct dc_kube_resource *r = dc_kube_resource(kinds[c->index].namespaced);
    const struct dc_kube_ref ref = {kinds[c->index].namespaced, c->session->ns,
                                    dc_json_str(c->matcher, "name"), NULL};
    json_t *metadata = json_object_get(c->revision, "metadata");
    dc_autojson json_t *existing = NULL;

    /* Another API version may have other fields, which would be dropped silently. */
    if (!dc_json_text_is(c->revision, "data.apiVersion", r->api_version))
        return 0;
    if (get_object(c->session, ref, &existing, err) == DC_KUBE_UNKNOWN)
        return -1;
    const bool is_free = ref.name && (!existing || is_from_same_backup(existing, c->vm));

    if (is_free)
        (void)dc_json_put(metadata, "name", json_string(ref.name));
    (void)json_object_update_new(c->revision, json_pack("{ss ss sO*}", "apiVersion",
                                                        r->api_version, "kind", r->kind, "spec",
                                                        dc_json_at(c->revision, "data.spec")));
    (void)dc_json_put(json_object_get(c->vm, "spec"), dc_workload_matcher(c->index),
                      json_pack("{ss ss}", "kind", r->kind, "name", dc_name(c->revision)));
    (void)json_object_del(c->revision, "data");
    (void)json_object_del(c->revision, "revision");
    (void)json_object_del(metadata, "labels");
    cli_notify(c->session,
               "the VM's %s is missing or has changed, so the VM gets a copy, %s %s. To "
               "select another one later, set spec.%s.kind too",
               dc_workload_matcher(c->index), r->kind, dc_name(c->revision),
               dc_workload_matcher(c->index));
    return 0;
}

static int choose_instance_type(const struct choice *c, struct dc_err *err)
{
    const bool has_namespace = is_namespaced(c->matcher);
    const struct dc_kube_ref ref = {
        has_namespace ? kinds[c->index].namespaced : kinds[c->index].cluster,
        has_namespace ? c->session->ns : NULL, dc_json_str(c->matcher, "name"), NULL};
    dc_autojson json_t *original = NULL;
    const enum dc_kube_answer answer = get_object(c->session, ref, &original, err);

    if (answer == DC_KUBE_UNKNOWN)
        return -1;
    if (json_equal(json_object_get(original, "spec"), dc_json_at(c->revision, "data.spec"))) {
        use_original(c);
        return 0;
    }
    if (try_creation(c, DC_KUBE_REVISION, c->revision) != DC_KUBE_DENIED)
        return 0;
    if (answer != DC_KUBE_DENIED || !is_accepted_without_revisions(c))
        return use_namespaced_copy(c, err);
    cli_notify(c->session,
               "warning: you may not read %s %s, so the VM uses it even if it has changed "
               "since the backup",
               dc_kube_resource(ref.kind)->kind, ref.name);
    use_original(c);
    return 0;
}

int backups_choose_instance_types(struct cli_session *s, json_t *documents, struct dc_err *err)
{
    struct choice c = {.session = s,
                       .documents = documents,
                       .vm = dc_json_find(documents, "kind", "VirtualMachine")};

    for (; c.index < DC_WORKLOAD_MATCHERS; c.index++) {
        c.matcher = get_matcher(c.vm, c.index);
        c.revision = dc_json_find(documents, "metadata.name",
                                  dc_json_text_or_empty(c.matcher, "revisionName"));
        if (dc_json_text_is(c.revision, "kind", "ControllerRevision") &&
            choose_instance_type(&c, err) != 0)
            return -1;
    }
    return 0;
}

/* --- Once the VM exists --- */

struct unpinning {
    struct cli_session *session;
    struct dc_kube_ref vm;
    const char *matcher;
    const json_t *revision;
    uint64_t until_ms;
};

static enum cli_progress unpin_revision(void *arg, struct dc_buf *state, struct dc_err *err)
{
    const struct unpinning *u = arg;
    dc_autojson json_t *vm = NULL;

    if (get_object(u->session, u->vm, &vm, err) == DC_KUBE_UNKNOWN)
        return CLI_FAILED;
    const enum dc_vm_pin pin = dc_vm_judge_pin(vm, u->matcher, dc_name(u->revision),
                                               dc_json_at(u->revision, "metadata.labels"));

    if (pin == DC_VM_PIN_REMOVABLE)
        return cli_patch_object(u->session, u->vm.kind, u->vm.name,
                                dc_vm_build_unpin_patch(vm, u->matcher), err) == 0
                   ? CLI_DONE
                   : CLI_FAILED;
    if (pin == DC_VM_PIN_UNSEEN && dc_clock_ms() < u->until_ms) {
        cli_describe_step(state, "waiting for KubeVirt to process the VM");
        return CLI_WAITS;
    }
    if (pin != DC_VM_UNPINNED)
        cli_notify(
            u->session,
            "to give VM %s another %s later, remove spec.%s.revisionName in the same edit",
            u->vm.name, u->matcher, u->matcher);
    return CLI_DONE;
}

static int hand_over(struct unpinning *u, const json_t *vm, size_t i, struct dc_err *err)
{
    const json_t *matcher = get_matcher(vm, i);
    const char *pinned = dc_json_str(matcher, "revisionName");
    const struct dc_kube_ref ref = {pinned ? DC_KUBE_REVISION : kinds[i].namespaced, u->vm.ns,
                                    pinned ? pinned : dc_json_str(matcher, "name"), NULL};
    dc_autojson json_t *copy = NULL;

    if ((pinned || is_namespaced(matcher)) &&
        get_object(u->session, ref, &copy, err) == DC_KUBE_UNKNOWN)
        return -1;
    if (!is_from_same_backup(copy, vm))
        return 0;
    if (!dc_is_owned_by(copy, vm) &&
        cli_patch_object(u->session, ref.kind, ref.name,
                         json_pack("{s{ss s[o]}}", "metadata", "uid", dc_uid(copy),
                                   "ownerReferences",
                                   dc_owner_ref(DC_KUBE_VIRTUALMACHINE, vm, false)),
                         err) != 0)
        return -1;
    u->matcher = dc_workload_matcher(i);
    u->revision = copy;
    return !pinned || cli_wait(u->session, unpin_revision, u, 0, err) == CLI_DONE ? 0 : -1;
}

int backups_hand_over_instance_types(struct cli_session *s, const json_t *vm,
                                     struct dc_err *err)
{
    struct unpinning u = {.session = s,
                          .vm = {DC_KUBE_VIRTUALMACHINE, s->ns, dc_name(vm), NULL},
                          .until_ms = dc_clock_ms() + STATUS_WAIT_MS};

    for (size_t i = 0; i < DC_WORKLOAD_MATCHERS; i++)
        if (hand_over(&u, vm, i, err) != 0)
            return dc_wrap(err,
                           "the %s could not be assigned to VM %s; run the same command to "
                           "continue",
                           dc_workload_matcher(i), dc_name(vm));
    return 0;
}

int backups_restore_uuid(struct cli_session *s, const json_t *vm, const json_t *stored,
                         struct dc_err *err)
{
    dc_autojson json_t *wanted = json_deep_copy(vm);

    if (!dc_vm_update_uuid(wanted, stored))
        return dc_fail(err, DC_INTERNAL, 0, "cannot compute the firmware UUID of VM %s",
                       dc_name(vm));
    if (json_equal(wanted, vm))
        return 0;
    json_t *firmware = dc_json_at(wanted, "spec.template.spec.domain.firmware");

    cli_notify(s, "VM %s gets the firmware UUID %s, to which the recovered TPM state belongs",
               dc_name(vm), dc_json_text_or_empty(firmware, "uuid"));
    return cli_patch_object(s, DC_KUBE_VIRTUALMACHINE, dc_name(vm),
                            json_pack("{s{ss} s{s{s{s{sO}}}}}", "metadata", "uid", dc_uid(vm),
                                      "spec", "template", "spec", "domain", "firmware",
                                      firmware),
                            err);
}
