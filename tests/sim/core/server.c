// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/server.c - the verbs of the API server, with checks in the same order as
 * pkg/registry/generic/registry/store.go and pkg/registry/rest in k8s.io/apiserver.
 * server_rules.c checks that both servers respond alike.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/time/clock.h"
#include "sim/core/core.h"

#define GRACE      "metadata.deletionGracePeriodSeconds"
#define VERSION    "metadata.resourceVersion"
#define PREFIX_MAX 58               /* For generateName, so that the name has 63 characters. */
#define OBJECT_MAX (3 * 512 * 1024) /* etcd's limit */

/* Lists as of their first page. A continue token is an index into this array. */
static json_t *unread_pages;

void sim_server_begin(void)
{
    unread_pages = sim_keep(json_array());
    sim_admission_begin();
}

/* --- Responses --- */

static struct sim_reply answer(int status, const json_t *body)
{
    return (struct sim_reply){.status = status, .body = body};
}

struct sim_reply sim_refusal(int status, const char *reason, const char *format, ...)
{
    SIM_FORMAT(message, format);

    return answer(status, sim_keep(json_pack("{ss ss ss ss ss si}", "kind", "Status",
                                             "apiVersion", "v1", "status", "Failure", "message",
                                             message, "reason", reason, "code", status)));
}

static struct sim_reply refuse_object(int status, const char *reason, int kind,
                                      const char *name, const char *why)
{
    const struct sim_kind *info = sim_kind_info(kind);
    struct sim_reply reply = sim_refusal(status, reason, "%s%s%s \"%s\" %s", info->plural,
                                         info->group[0] ? "." : "", info->group, name, why);

    sim_put((json_t *)reply.body, "details",
            json_pack("{ss ss}", "name", name, "kind", info->plural));
    return reply;
}

static struct sim_reply refuse_conflict(const struct sim_request *r, const char *why)
{
    return refuse_object(409, "Conflict", r->kind, r->name,
                         sim_text("cannot be written: %s", why));
}

static struct sim_reply refuse_invalid(int kind, const json_t *object, const char *wrong)
{
    const char *name = dc_json_text_or_empty(object, "metadata.name");
    size_t field = strcspn(wrong, ":");
    struct sim_reply reply = sim_refusal(422, "Invalid", "%s \"%s\" is invalid: %s",
                                         sim_kind_info(kind)->name, name, wrong);

    sim_put((json_t *)reply.body, "details",
            json_pack("{ss ss s[{ss ss# ss}]}", "name", name, "kind", sim_kind_info(kind)->name,
                      "causes", "reason", "FieldValueInvalid", "field", wrong, (int)field,
                      "message", wrong + field + 2));
    return reply;
}

static struct sim_reply refuse_path(void)
{
    return sim_refusal(404, "NotFound", "the server could not find the requested resource");
}

/* --- Lists --- */

static bool is_selectable(int kind, const char *field)
{
    static const char *const fields[SIM_KINDS] = {
        [DC_KUBE_POD] =
            (" spec.nodeName spec.restartPolicy spec.serviceAccountName status.phase "
             "status.podIP "),
        [DC_KUBE_SECRET] = " type ",
        [DC_KUBE_NAMESPACE] = " status.phase ",
        [DC_KUBE_EVENT] = (" involvedObject.kind involvedObject.namespace involvedObject.name "
                           "involvedObject.uid involvedObject.apiVersion reason type "
                           "reportingComponent "),
    };
    const char *word = sim_text(" %.*s ", (int)strcspn(field, "!="), field);

    return strstr(" metadata.name metadata.namespace ", word) ||
           (fields[kind] && strstr(fields[kind], word));
}

static json_t *select_objects(const struct sim_request *r)
{
    json_t *items = json_array();

    sim_each (o, r->kind, r->ns)
        if (sim_is_selected(o, r))
            json_array_append(items, r->metadata_only ? sim_metadata_of(o) : (json_t *)o);
    return sim_keep(json_pack(
        "{ss ss s{ss} so}", "apiVersion",
        r->metadata_only ? "meta.k8s.io/v1" : sim_kind_info(r->kind)->api_version, "kind",
        sim_text("%sList",
                 r->metadata_only ? "PartialObjectMetadata" : sim_kind_info(r->kind)->name),
        "metadata", "resourceVersion", sim_text("%" PRIu64, sim_version()), "items", items));
}

/* List items of built-in kinds omit their kind. */
static json_t *as_item(const struct sim_request *r, json_t *object)
{
    if (r->metadata_only || sim_is_custom(r->kind))
        return json_incref(object);
    json_t *item = json_copy(object);
    json_object_del(item, "kind");
    json_object_del(item, "apiVersion");
    return item;
}

static struct sim_reply list_objects(const struct sim_request *r)
{
    for (const char *f = r->field_selector; f && f[0]; f += strcspn(f, ","), f += f[0] == ',')
        if (!is_selectable(r->kind, f))
            return sim_refusal(400, "BadRequest", "field label not supported: %s", f);
    char *rest = NULL;
    size_t token = r->page ? strtoul(r->page, &rest, 10) : json_array_size(unread_pages);
    size_t at = rest && rest[0] ? strtoul(rest + 1, NULL, 10) : 0;
    json_t *all = r->page ? json_array_get(unread_pages, token) : select_objects(r);
    const json_t *items = json_object_get(all, "items");

    if (!all)
        return sim_refusal(400, "BadRequest", "continue key is not valid");
    json_t *page = sim_keep(json_copy(all)), *some = json_array();
    for (; at < json_array_size(items) && (!r->limit || json_array_size(some) < r->limit); at++)
        json_array_append_new(some, as_item(r, json_array_get(items, at)));
    sim_put(page, "items", some);
    if (at < json_array_size(items)) {
        sim_put(page, "metadata", json_deep_copy(json_object_get(all, "metadata")));
        sim_put(page, "metadata.continue", json_sprintf("%zu-%zu", token, at));
        if (!r->page)
            json_array_append(unread_pages, all);
    }
    return answer(200, page);
}

/* --- Creating --- */

static void copy_field(json_t *to, const json_t *from, const char *path)
{
    sim_put(to, path, json_deep_copy(dc_json_at(from, path)));
}

static json_t *make_uid(void)
{
    uint32_t parts[6];

    for (size_t i = 0; i < 6; i++)
        parts[i] = sim_random(UINT32_MAX);
    return json_sprintf("%08x-%04x-4%03x-a%03x-%04x%08x", parts[0], parts[1] & 0xffff,
                        parts[2] & 0xfff, parts[3] & 0xfff, parts[4] & 0xffff, parts[5]);
}

static void generate_name(json_t *object)
{
    static const char letters[] = "bcdfghjklmnpqrstvwxz2456789";
    const char *prefix = dc_json_str(object, "metadata.generateName");
    char suffix[6] = "";

    if (!prefix || !dc_json_text_is(object, "metadata.name", ""))
        return;
    for (size_t i = 0; i < 5; i++)
        suffix[i] = letters[sim_random(sizeof letters - 1)];
    sim_put(object, "metadata.name", json_sprintf("%.*s%s", PREFIX_MAX, prefix, suffix));
}

/* Whether the body matches the request's path. Fills in what the body omits. */
static bool fits_path(const struct sim_request *r, json_t *object)
{
    const struct sim_kind *info = sim_kind_info(r->kind);

    if (!sim_is_custom(r->kind) && !dc_json_str(object, "kind")) {
        sim_put(object, "kind", json_string(info->name));
        sim_put(object, "apiVersion", json_string(info->api_version));
    }
    if (!info->namespaced || dc_json_text_is(object, "metadata.namespace", ""))
        sim_put(object, "metadata.namespace", json_string(r->ns));
    return dc_json_text_is(object, "kind", info->name) &&
           dc_json_text_is(object, "apiVersion", info->api_version) &&
           (!r->ns || dc_json_text_is(object, "metadata.namespace", r->ns)) &&
           (!r->name || dc_json_text_is(object, "metadata.name", r->name));
}

static struct sim_reply refuse_body(void)
{
    return sim_refusal(400, "BadRequest", "the object is not the one that the URL names");
}

static struct sim_reply refuse_terminating(const struct sim_request *r, const json_t *object)
{
    struct sim_reply reply = refuse_object(
        403, "Forbidden", r->kind, dc_json_text_or_empty(object, "metadata.name"),
        sim_text(
            "is forbidden: unable to create new content in namespace %s because it is being "
            "terminated",
            r->ns));

    sim_put((json_t *)reply.body, "details.causes",
            json_pack("[{ss ss}]", "reason", "NamespaceTerminating", "field",
                      "metadata.namespace"));
    return reply;
}

/*
 * A policy with parameters denies requests because of another object, which is expected. One
 * without parameters describes what the controller must never do.
 */
static struct sim_reply refuse_by_policy(const struct sim_request *r, const json_t *denial)
{
    const json_t *policy = json_object_get(denial, "policy");

    if (strcmp(sim_run.actor, "controller") == 0 && !dc_json_at(policy, "spec.paramKind"))
        sim_violate(SIM_FORBIDDEN, "the admission policy %s refuses: %s", sim_name(policy),
                    sim_describe(r));
    return sim_refusal(403, "Forbidden", "ValidatingAdmissionPolicy '%s' denied request: %s",
                       sim_name(policy), dc_json_text_or_empty(denial, "message"));
}

static struct sim_reply store_object(const struct sim_request *r, int status, const json_t *old,
                                     json_t *object)
{
    if (json_dumpb(object, NULL, 0, JSON_COMPACT) > OBJECT_MAX)
        return sim_refusal(500, "", "etcdserver: request is too large");
    if (!r->dry_run)
        sim_commit(r->kind, old, object);
    return answer(status, object);
}

static struct sim_reply create_object(const struct sim_request *r, const char **ret_dropped)
{
    json_t *object = sim_keep(json_deep_copy(r->body));
    const json_t *ns = sim_get(DC_KUBE_NAMESPACE, NULL, r->ns);

    if (sim_kind_info(r->kind)->namespaced && !r->ns)
        return sim_refusal(405, "MethodNotAllowed", "a %s needs a namespace",
                           sim_kind_info(r->kind)->name);
    if (!fits_path(r, object))
        return refuse_body();
    if (r->ns && !ns)
        return refuse_object(404, "NotFound", DC_KUBE_NAMESPACE, r->ns, "not found");
    if (dc_json_is_deleting(ns))
        return refuse_terminating(r, object);
    if (dc_json_is_deleting(sim_crd(r->kind)))
        return sim_refusal(403, "Forbidden", "create not allowed while the CRD is terminating");
    generate_name(object);
    sim_put(object, "metadata.uid", make_uid());
    sim_put(object, "metadata.creationTimestamp", json_string(sim_timestamp()));
    sim_put(object, "metadata.deletionTimestamp", NULL);
    sim_put(object, GRACE, NULL);
    if (sim_has_generation(r->kind))
        sim_put(object, "metadata.generation", json_integer(1));
    if (sim_has_status(r->kind) && r->kind != DC_KUBE_NODE)
        sim_put(object, "status", NULL);
    if (sim_crd(r->kind))
        *ret_dropped = sim_fit_schema(sim_crd(r->kind), object);
    sim_set_defaults(r->kind, object, NULL);

    const char *wrong = sim_validate(r->kind, object, NULL);
    if (wrong)
        return refuse_invalid(r->kind, object, wrong);
    const json_t *denial = sim_admit(r, object, NULL);
    if (denial)
        return refuse_by_policy(r, denial);
    if (!dc_json_text_is(object, VERSION, "") && !r->dry_run)
        return sim_refusal(500, "",
                           "resourceVersion should not be set on objects to be created");
    if (sim_get(r->kind, r->ns, sim_name(object)))
        return refuse_object(409, "AlreadyExists", r->kind, sim_name(object), "already exists");
    return store_object(r, 201, NULL, object);
}

/* --- Changing --- */

static bool is_held(int kind, const json_t *object)
{
    return json_array_size(dc_json_at(object, "metadata.finalizers")) > 0 ||
           dc_json_int(object, GRACE) > 0 ||
           (kind == DC_KUBE_NAMESPACE &&
            json_array_size(dc_json_at(object, "spec.finalizers")) > 0);
}

static void count_generation(json_t *object, const json_t *old)
{
    int64_t generation = dc_json_int(old, "metadata.generation");

    if (generation > 0)
        sim_put(object, "metadata.generation", json_integer(generation + 1));
}

static bool differs_beside_metadata(json_t *object, const json_t *old)
{
    dc_autojson json_t *same = json_copy(object);

    json_object_set(same, "metadata", json_object_get(old, "metadata"));
    return !json_equal(same, old);
}

/*
 * Limits the new object to the fields that this request may change. A write to a custom
 * resource's status ignores all other fields, even a different UID; see
 * pkg/registry/customresource/status_strategy.go in apiextensions-apiserver.
 */
static json_t *limit_change(const struct sim_request *r, json_t *wanted, const json_t *old)
{
    bool status = r->subresource && strcmp(r->subresource, "status") == 0;

    if (status && sim_is_custom(r->kind)) {
        json_t *object = sim_keep(json_deep_copy(old));

        copy_field(object, wanted, "status");
        return object;
    }
    if (status || (r->kind == DC_KUBE_NAMESPACE && !r->subresource))
        copy_field(wanted, old, "spec");
    if (!status && sim_has_status(r->kind))
        copy_field(wanted, old, "status");
    if (dc_json_text_is(wanted, "metadata.uid", ""))
        copy_field(wanted, old, "metadata.uid");
    if (dc_json_is_deleting(old)) {
        copy_field(wanted, old, "metadata.deletionTimestamp");
        copy_field(wanted, old, GRACE);
    }
    copy_field(wanted, old, "metadata.creationTimestamp");
    copy_field(wanted, old, "metadata.generation");
    copy_field(wanted, old, VERSION);
    return wanted;
}

static struct sim_reply update_object(const struct sim_request *r, json_t *wanted,
                                      const json_t *old, const char **ret_dropped)
{
    bool versioned = !dc_json_text_is(wanted, VERSION, ""), put = r->verb == DC_KUBE_REPLACE;

    if (!fits_path(r, wanted))
        return refuse_body();
    if (put && sim_uid(wanted) && !sim_equal(wanted, old, "metadata.uid"))
        return refuse_conflict(r, "the precondition on the UID failed");
    if (!versioned && put && (sim_is_custom(r->kind) || r->kind == DC_KUBE_LEASE))
        return refuse_invalid(r->kind, wanted, VERSION ": must be specified for an update");
    if (versioned && !sim_equal(wanted, old, VERSION))
        return refuse_conflict(r, "the object has been modified");

    if (sim_crd(r->kind))
        *ret_dropped = sim_fit_schema(sim_crd(r->kind), wanted);
    json_t *object = limit_change(r, wanted, old);
    sim_set_defaults(r->kind, object, old);
    const char *wrong = sim_validate(r->kind, object, old);
    if (wrong)
        return refuse_invalid(r->kind, object, wrong);
    const json_t *denial = sim_admit(r, object, old);
    if (denial)
        return refuse_by_policy(r, denial);
    if (!r->subresource && differs_beside_metadata(object, old))
        count_generation(object, old);
    if (json_equal(object, old))
        return answer(200, old);
    if (!dc_json_is_deleting(old) || is_held(r->kind, object))
        return store_object(r, 200, old, object);
    if (!r->dry_run)
        sim_commit(r->kind, old, NULL);
    return answer(200, object);
}

/* Returns NULL if a JSON Patch does not apply. */
static json_t *apply_body(const struct sim_request *r, const json_t *old)
{
    sim_require(r->verb != DC_KUBE_APPLY, "server-side apply is not simulated");
    if (r->verb == DC_KUBE_MERGE_PATCH)
        return sim_keep(sim_merge_patch(json_deep_copy(old), r->body));
    json_t *wanted = sim_keep(json_deep_copy(r->verb == DC_KUBE_REPLACE ? r->body : old));
    return r->verb == DC_KUBE_REPLACE || sim_json_patch(wanted, r->body) ? wanted : NULL;
}

static struct sim_reply refuse_patch(void)
{
    return sim_refusal(422, "Invalid",
                       "the server rejected our request due to an error in our request");
}

/* --- Subresources --- */

static json_t *as_scale(const json_t *workload)
{
    json_t *scale = sim_yaml(
        "{kind: Scale, apiVersion: autoscaling/v1, spec: {}, status: {replicas: %" PRId64 "}}",
        dc_json_int(workload, "status.replicas"));

    copy_field(scale, workload, "metadata.name");
    copy_field(scale, workload, "metadata.namespace");
    copy_field(scale, workload, "metadata.uid");
    copy_field(scale, workload, VERSION);
    if (dc_json_int(workload, "spec.replicas") != 0)
        copy_field(scale, workload, "spec.replicas");
    return scale;
}

/* pkg/registry/apps/statefulset/storage/storage.go */
static struct sim_reply serve_scale(const struct sim_request *r, const json_t *old)
{
    if (r->verb == DC_KUBE_GET)
        return answer(200, as_scale(old));
    const json_t *scale = apply_body(r, as_scale(old));
    json_t *wanted = sim_keep(json_deep_copy(old));
    struct sim_request whole = *r;
    const char *dropped;

    if (!scale)
        return refuse_patch();
    if (sim_uid(scale) && !sim_equal(scale, old, "metadata.uid"))
        return refuse_conflict(r, "the precondition on the UID failed");
    sim_put(wanted, "spec.replicas", json_integer(dc_json_int(scale, "spec.replicas")));
    copy_field(wanted, scale, VERSION);
    const json_t *denial = sim_admit(r, as_scale(wanted), as_scale(old));
    if (denial)
        return refuse_by_policy(r, denial);
    whole.subresource = whole.user = NULL; /* Policies see only the Scale object. */
    struct sim_reply reply = update_object(&whole, wanted, old, &dropped);
    return reply.status == 200 ? answer(200, as_scale(reply.body)) : reply;
}

static struct sim_reply bind_pod(const struct sim_request *r, const json_t *old)
{
    json_t *pod = sim_keep(json_deep_copy(old));

    if (dc_json_str(old, "spec.nodeName") || dc_json_is_deleting(old))
        return refuse_conflict(r, "the pod has a node, or is being deleted");
    sim_put(pod, "spec.nodeName", json_string(dc_json_str(r->body, "target.name")));
    return store_object(r, 201, old, pod);
}

/* The token is "NAMESPACE:NAME:AUDIENCE:END", with seconds of the wall clock. pkg/registry/core/serviceaccount/storage/token.go */
static struct sim_reply make_token(const struct sim_request *r)
{
    json_t *made = sim_keep(json_deep_copy(r->body));

    if (json_array_size(dc_json_at(made, "spec.audiences")) == 0)
        sim_put(made, "spec.audiences", json_pack("[s]", SIM_SERVER));
    if (!dc_json_at(made, "spec.expirationSeconds"))
        sim_put(made, "spec.expirationSeconds", json_integer(3600));
    const int64_t seconds = dc_json_int(made, "spec.expirationSeconds");
    if (seconds < 600)
        return refuse_invalid(
            r->kind, made,
            "spec.expirationSeconds: may not specify a duration less than 10 minutes");
    const json_t *denial = sim_admit(r, made, NULL);
    if (denial)
        return refuse_by_policy(r, denial);
    sim_put(
        made, "status.token",
        json_sprintf("%s:%s:%s:%" PRId64, r->ns, r->name,
                     json_string_value(json_array_get(dc_json_at(made, "spec.audiences"), 0)),
                     sim_wall_ms() / 1000 + seconds));
    return answer(201, made);
}

/* --- Deleting --- */

/* An explicit propagation policy replaces the finalizer of another one. */
static void set_policy(json_t *object, const char *policy)
{
    const json_t *old = dc_json_at(object, "metadata.finalizers");
    const char *wanted = strcmp(policy, "Orphan") == 0       ? "orphan"
                         : strcmp(policy, "Foreground") == 0 ? "foregroundDeletion"
                                                             : "";
    json_t *all = sim_keep(json_array()), *one;
    size_t i;

    json_array_foreach (old, i, one) {
        const char *name = json_string_value(one);

        if (strcmp(name, wanted) == 0 ||
            (strcmp(name, "orphan") != 0 && strcmp(name, "foregroundDeletion") != 0))
            json_array_append(all, one);
    }
    if (wanted[0] && !sim_contains(all, wanted))
        json_array_append_new(all, json_string(wanted));
    sim_put(object, "metadata.finalizers", json_array_size(all) > 0 ? json_incref(all) : NULL);
}

/* Only a pod that may be running gets a grace period; see pkg/registry/core/pod/strategy.go. */
static int64_t choose_grace(const struct sim_request *r, const json_t *old)
{
    if (r->kind != DC_KUBE_POD || !dc_json_str(old, "spec.nodeName") ||
        dc_json_text_is(old, "status.phase", "Succeeded") ||
        dc_json_text_is(old, "status.phase", "Failed"))
        return 0;
    return dc_json_at(r->body, "gracePeriodSeconds")
               ? dc_json_int(r->body, "gracePeriodSeconds")
               : dc_json_int(old, "spec.terminationGracePeriodSeconds");
}

static void mark_deleted(const struct sim_request *r, json_t *object, const json_t *old)
{
    int64_t grace = choose_grace(r, old);
    char when[DC_RFC3339_SIZE];

    if (dc_json_is_deleting(old)) {
        if (dc_json_at(r->body, "gracePeriodSeconds") && grace < dc_json_int(old, GRACE))
            sim_put(object, GRACE, json_integer(grace));
        return;
    }
    dc_clock_rfc3339(sim_wall_ms() + grace * 1000, false, when);
    sim_put(object, "metadata.deletionTimestamp", json_string(when));
    sim_put(object, GRACE, json_integer(grace));
    count_generation(object, old);
    if (r->kind == DC_KUBE_NAMESPACE)
        sim_put(object, "status.phase", json_string("Terminating"));
    if (r->kind == DC_KUBE_CRD)
        dc_json_append(json_object_get(object, "metadata"), "finalizers",
                       json_string("customresourcecleanup.apiextensions.k8s.io"));
}

static struct sim_reply delete_object(const struct sim_request *r, const json_t *old)
{
    const char *uid = dc_json_str(r->body, "preconditions.uid");
    const char *version = dc_json_str(r->body, "preconditions.resourceVersion");
    const char *policy = dc_json_str(r->body, "propagationPolicy");
    json_t *object = sim_keep(json_deep_copy(old));

    if ((uid && !dc_json_text_is(old, "metadata.uid", uid)) ||
        (version && !dc_json_text_is(old, VERSION, version)))
        return refuse_conflict(r, "a precondition failed");
    const json_t *denial = sim_admit(r, NULL, old);
    if (denial)
        return refuse_by_policy(r, denial);
    if (policy && r->kind != DC_KUBE_EVENT)
        set_policy(object, policy);
    mark_deleted(r, object, old);
    if (is_held(r->kind, object))
        return json_equal(object, old) ? answer(200, old) : store_object(r, 200, old, object);
    if (!r->dry_run)
        sim_commit(r->kind, old, NULL);
    if (r->kind == DC_KUBE_POD || r->kind == DC_KUBE_PVC || r->kind == DC_KUBE_PV)
        return answer(200, object);
    return answer(200, sim_keep(json_pack("{ss ss ss s{ss ss}}", "kind", "Status", "apiVersion",
                                          "v1", "status", "Success", "details", "name", r->name,
                                          "uid", sim_uid(old))));
}

/* --- Requests --- */

static bool is_subresource(const struct sim_request *r, int kind, const char *name)
{
    return r->kind == kind && r->subresource && strcmp(r->subresource, name) == 0;
}

static struct sim_reply serve_object(const struct sim_request *r, const json_t *old,
                                     const char **ret_dropped)
{
    if (r->kind == DC_KUBE_RUNNINGMACHINE)
        return answer(200, NULL);
    if (is_subresource(r, DC_KUBE_POD, "exec"))
        return dc_json_text_is(old, "status.phase", "Running")
                   ? answer(200, sim_yaml("{exitCode: 0, output: ''}"))
                   : sim_refusal(400, "BadRequest", "pod %s does not run", r->name);
    if (is_subresource(r, DC_KUBE_SERVICEACCOUNT, "token"))
        return make_token(r);
    if (is_subresource(r, DC_KUBE_POD, "binding"))
        return bind_pod(r, old);
    if (is_subresource(r, DC_KUBE_POD, "eviction"))
        return sim_serve_eviction(r, old);
    if (is_subresource(r, DC_KUBE_DEPLOYMENT, "scale") ||
        is_subresource(r, DC_KUBE_STATEFULSET, "scale"))
        return serve_scale(r, old);
    if (r->subresource && !is_subresource(r, DC_KUBE_NAMESPACE, "finalize") &&
        !(is_subresource(r, r->kind, "status") && sim_has_status(r->kind)))
        return refuse_path();
    if (r->verb == DC_KUBE_GET)
        return answer(200, r->metadata_only ? sim_metadata_of(old) : old);
    if (r->verb == DC_KUBE_DELETE)
        return delete_object(r, old);
    json_t *wanted = apply_body(r, old);
    return wanted ? update_object(r, wanted, old, ret_dropped) : refuse_patch();
}

struct sim_reply sim_serve(const struct sim_request *r, const char **ret_dropped)
{
    int kind = r->kind == DC_KUBE_RUNNINGMACHINE ? DC_KUBE_MACHINEINSTANCE : r->kind;

    if (sim_is_custom(kind) && !sim_crd(kind))
        return refuse_path();
    if (kind == DC_KUBE_SUBJECTACCESSREVIEW)
        return sim_review_access(r->body);
    if (r->verb == DC_KUBE_LIST)
        return list_objects(r);
    if (r->verb == DC_KUBE_CREATE && !r->subresource)
        return create_object(r, ret_dropped);
    const json_t *old = sim_get(kind, r->ns, r->name);
    /* AllowCreateOnUpdate in pkg/registry/coordination/lease/strategy.go */
    if (!old && kind == DC_KUBE_LEASE && r->verb == DC_KUBE_REPLACE)
        return sim_may(r, "create") ? create_object(r, ret_dropped)
                                    : sim_refusal(403, "Forbidden", "may not create a Lease");
    return old ? serve_object(r, old, ret_dropped)
               : refuse_object(404, "NotFound", kind, r->name, "not found");
}

struct sim_reply sim_send(const struct sim_request *request)
{
    const char *dropped = NULL;

    sim_trace(request);
    struct sim_reply reply = sim_may(request, sim_verb_name(request->verb))
                                 ? sim_serve(request, &dropped)
                                 : sim_refusal(403, "Forbidden", "%s may not %s", request->user,
                                               sim_describe(request));
    sim_trace_reply(&reply);
    return reply;
}
