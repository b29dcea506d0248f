// SPDX-License-Identifier: Apache-2.0
/*
 * exports/manifests/related_objects.c - reads a workload's related objects one by one, and
 * includes each in the backup or records why not. Field names are defined in
 * deploy/crds/volumeexports.yaml.
 */
#include "exports/manifests/related_objects.h"

#include <stdlib.h>
#include <string.h>

#include "backup_manifests/volumes.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "chain/losses.h"
#include "chain/manifests_header.h"
#include "exports/backups/backup_list.h"
#include "exports/bucket_layout.h"
#include "exports/manifests/manifest_header.h"
#include "exports/manifests/manifests.h"
#include "exports/manifests/related_manifests.h"
#include "kube/yaml_write.h"
#include "workloads/workload.h"

#define SERVICES_PAGE 200
#define PAGES_MAX     50
/* The last line is reserved for "and N more". */
#define NAMED_MAX (DC_EX_LEFT_OUT_MAX - 1)

#define NOT_INCLUDED "not in spec.include"

/*
 * The kinds in reading order. ServiceAccounts come first because they reference more Secrets;
 * ConfigMaps come last because they are the largest.
 */
static const struct related_kind {
    enum dc_kube_kind kind;
    const char *word; /* The kind's name in spec.include. */
} parts[] = {{DC_KUBE_SERVICEACCOUNT, "ServiceAccounts"},
             {DC_KUBE_SECRET, "Secrets"},
             {DC_KUBE_CONFIGMAP, "ConfigMaps"}};

static const char *get_kind_name(enum dc_kube_kind kind)
{
    return dc_kube_resource(kind)->kind;
}

void dc_ex_application_done(struct dc_ex_application *a)
{
    json_decref(a->wanted);
    json_decref(a->left_out);
    free(a->page);
    dc_ex_wipe_and_free_text(&a->documents);
    *a = (struct dc_ex_application){0};
}

static bool is_in_spec_include(const json_t *export, const char *word)
{
    return dc_json_strings_contain(dc_json_at(export, "spec.include"), word);
}

/* Returns the workload's manifest, or NULL if the snapshot has only PVCs. */
static const json_t *find_workload(const json_t *export)
{
    const json_t *all = dc_json_at(export, "status.definitions");
    const json_t *last = json_array_get(all, json_array_size(all) - 1);

    return dc_json_text_is(last, "kind", "PersistentVolumeClaim") ? NULL : last;
}

/* --- Including and omitting objects --- */

/*
 * Records that an object is omitted, or the whole kind if `name` is NULL. The name is
 * sanitised, because a pod spec may contain any text. The verdict is drawn from the list, so a
 * loss takes the last place if the list is full.
 */
static void record_omission(struct dc_ex_application *a, const char *kind, const char *name,
                            const char *why)
{
    const int len =
        name ? (int)DC_MIN(strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789.-"), 253u) : 0;
    dc_autojson json_t *line =
        json_sprintf("%s%s%.*s: %s", kind, name ? " " : "s", len, name ? name : "", why);

    if (json_array_size(a->left_out) == NAMED_MAX) {
        a->unnamed++;
        if (dc_omission_is_loss(json_string_value(line)))
            (void)json_array_set(a->left_out, NAMED_MAX - 1, line);
    } else {
        (void)json_array_append(a->left_out, line);
    }
}

/* Adds an object to the manifests if it fits. Takes ownership of `definition`. */
static void keep_object(struct dc_ex_application *a, json_t *definition)
{
    dc_autojson json_t *object = definition;
    DC_AUTO(dc_ex_wipe_and_free_text)
    struct dc_buf text = DC_BUF(a->documents.max - a->documents.len);

    if (dc_yaml_add_document(&text, object))
        (void)dc_buf_add(&a->documents, text.data, text.len);
    else
        record_omission(a, dc_json_text_or_empty(object, "kind"), dc_name(object),
                        DC_OMITTED_TOO_LARGE "960 KiB");
}

/* Returns the reason to omit an object without reading it, or NULL to read it. */
static const char *find_reason_to_omit(const json_t *export, const struct related_kind *part,
                                       const char *name)
{
    const json_t *to = dc_ex_destination(export);
    const bool is_secret = part->kind == DC_KUBE_SECRET;

    if (is_secret && dc_json_text_is(to, "encryption.secretRef", name))
        return "it contains the encryption key of this backup";
    if (is_secret && dc_json_text_is(to, "s3.secretRef", name))
        return "it contains the credentials for the bucket, which a recovery needs first";
    if (part->kind == DC_KUBE_CONFIGMAP && dc_json_text_is(to, "s3.certConfigMap", name))
        return "it contains the CA certificate of the bucket, which a recovery needs first";
    if (is_secret && !dc_json_str(to, "encryption.secretRef"))
        return "the backup is not encrypted";
    if (!is_in_spec_include(export, part->word))
        return NOT_INCLUDED;
    return dc_kube_is_name(name) ? NULL : DC_OMITTED_ABSENT;
}

/* --- Starting the collection --- */

static void keep_schedule(struct dc_view *v, const json_t *export, struct dc_ex_application *a)
{
    const json_t *owner = dc_ex_find_owner(v, export);

    if (owner == export)
        return;
    const json_t *schedule =
        dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(owner), dc_ex_source_name(owner));
    if (!is_in_spec_include(export, "Schedule") || !dc_json_str(schedule, "spec.schedule")) {
        record_omission(a, "Schedule", dc_ex_source_name(owner),
                        is_in_spec_include(export, "Schedule") ? DC_OMITTED_ABSENT
                                                               : NOT_INCLUDED);
        return;
    }
    keep_object(a, dc_ex_build_schedule_manifest(schedule, dc_ex_source_name(export)));
    keep_object(a, dc_ex_build_export_manifest(owner));
}

static int begin_gathering(struct dc_view *v, const json_t *export, struct dc_ex_application *a,
                           struct dc_err *err)
{
    const json_t *workload = find_workload(export);
    dc_autofree char *rest = dc_ex_manifests_make(export, err);

    if (!rest)
        return -1;
    const size_t taken = strlen(rest) + (size_t)DC_EX_LEFT_OUT_MAX * DC_EX_LEFT_OUT_LINE;
    a->documents = DC_BUF(DC_EX_MANIFESTS_MAX - DC_MIN(taken, DC_EX_MANIFESTS_MAX));
    a->left_out = json_array();
    a->wanted = dc_workload_find_all_references(workload);
    if (workload && is_in_spec_include(export, "Services"))
        a->page = dc_xstrdup("");
    else if (workload)
        record_omission(a, "Service", NULL, NOT_INCLUDED);
    if (json_array_size(a->wanted) == DC_WORKLOAD_REFERENCES &&
        json_array_size(dc_json_at(export, "spec.include")) > 0)
        record_omission(a, "Further reference", NULL, DC_OMITTED_TOO_MANY "256 are considered");
    keep_schedule(v, export, a);
    return 0;
}

/* --- Responses --- */

static void handle_service_list(const struct dc_answer *answer, const json_t *export,
                                struct dc_ex_application *a)
{
    const char *next = dc_json_text_or_empty(answer->body, "metadata.continue");
    const json_t *service;
    size_t i;

    free(dc_steal(a->page));
    if (answer->answer != DC_KUBE_DONE) {
        record_omission(a, "Service", NULL,
                        DC_OMITTED_DENIED "list them; apply the RBAC roles of this version");
        return;
    }
    json_array_foreach (json_object_get(answer->body, "items"), i, service)
        if (dc_ex_is_service_of(service, find_workload(export)))
            keep_object(a, dc_ex_build_object_manifest(DC_KUBE_SERVICE, service));
        else if (dc_ex_may_be_service_of(service, find_workload(export)))
            record_omission(a, "Service", dc_name(service),
                            "it selects a label that the workload's template lacks");
    if (next[0] && ++a->pages == PAGES_MAX)
        record_omission(a, "Further Service", NULL,
                        DC_OMITTED_TOO_MANY "10,000 are considered");
    else if (next[0])
        a->page = dc_xstrdup(next);
}

/*
 * Finds the next object to read. Returns its entry in `parts` and sets *ret to its index in
 * a->wanted, or returns NULL if none is left.
 */
static const struct related_kind *find_next_object(const struct dc_ex_application *a,
                                                   size_t *ret)
{
    for (const struct related_kind *part = parts; part < parts + DC_LEN(parts); part++)
        for (size_t i = 0; i < json_array_size(a->wanted); i++)
            if (dc_json_text_is(json_array_get(a->wanted, i), "kind",
                                get_kind_name(part->kind))) {
                *ret = i;
                return part;
            }
    return NULL;
}

static void handle_object_response(const struct dc_answer *answer, struct dc_ex_application *a)
{
    size_t at = 0;
    const struct related_kind *part = find_next_object(a, &at);

    if (!part)
        return;
    const json_t *wanted = json_array_get(a->wanted, at);
    const char *kind = get_kind_name(part->kind), *name = dc_json_text_or_empty(wanted, "name");
    if (answer->answer == DC_KUBE_NOT_FOUND) {
        if (!dc_json_bool(wanted, "optional"))
            record_omission(a, kind, name, DC_OMITTED_ABSENT);
    } else if (answer->answer != DC_KUBE_DONE) {
        record_omission(a, kind, name, DC_OMITTED_DENIED "read it");
    } else if (part->kind == DC_KUBE_SECRET && dc_ex_is_account_token(answer->body)) {
        record_omission(a, kind, name, "it is the token of a ServiceAccount");
    } else {
        keep_object(a, dc_ex_build_object_manifest(part->kind, answer->body));
        if (part->kind == DC_KUBE_SERVICEACCOUNT)
            dc_workload_add_pull_secrets(a->wanted, answer->body);
    }
    (void)json_array_remove(a->wanted, at);
}

void dc_ex_handle_object_response(const struct dc_view *v, const json_t *export,
                                  struct dc_ex_application *a, struct dc_ex_failure *failure)
{
    const struct dc_answer *answer = v->answers;

    if (v->n_answers == 0)
        return;
    if (answer->answer == DC_KUBE_UNKNOWN) {
        if (dc_ex_find_refusal(v))
            dc_ex_record_failure(failure, v, "Unavailable", answer->err.msg);
        return;
    }
    dc_ex_forget_failure(failure);
    if (answer->answer == DC_KUBE_EXPIRED)
        dc_ex_application_done(a);
    else if (a->page)
        handle_service_list(answer, export, a);
    else
        handle_object_response(answer, a);
}

/* --- Requests --- */

/* Requests the next object or page of Services. Returns false if nothing is left to read. */
static bool read_next(const json_t *export, struct dc_ex_application *a, struct dc_outcome *out)
{
    const struct dc_kube_request list = {
        .verb = DC_KUBE_LIST,
        .ref = {DC_KUBE_SERVICE, dc_namespace(export), NULL, NULL},
        .continue_token = a->page && a->page[0] ? a->page : NULL,
        .limit = SERVICES_PAGE};
    const struct related_kind *part;
    size_t at = 0;

    if (a->page) {
        dc_add_request(out, &list, NULL);
        return true;
    }
    for (; (part = find_next_object(a, &at)); (void)json_array_remove(a->wanted, at)) {
        const char *name = dc_json_text_or_empty(json_array_get(a->wanted, at), "name");
        const char *objection = find_reason_to_omit(export, part, name);

        if (!objection) {
            dc_read(out, part->kind, dc_namespace(export), name);
            return true;
        }
        record_omission(a, get_kind_name(part->kind), name, objection);
    }
    return false;
}

bool dc_ex_gather_application(struct dc_view *v, const json_t *export,
                              struct dc_ex_application *a, struct dc_ex_failure *failure,
                              struct dc_outcome *out)
{
    struct dc_err err = {0};

    if (!a->wanted && begin_gathering(v, export, a, &err) != 0) {
        dc_ex_fail_step(failure, v, dc_err_reason(err.kind), err.msg, out);
        return false;
    }
    if (read_next(export, a, out)) {
        out->step = DC_EX_STEP_APPLICATION;
        out->tolerates_4xx = true;
        return false;
    }
    if (a->unnamed > 0)
        (void)json_array_append_new(a->left_out, json_sprintf("and %zu more", a->unnamed));
    a->unnamed = 0;
    if (!a->documents.failed)
        return true;
    dc_ex_application_done(a);
    out->incomplete = true;
    return false;
}

/* --- After the manifests are stored --- */

bool dc_ex_accept_manifests(const json_t *export, const struct dc_buf *text,
                            struct dc_ex_application *a)
{
    dc_autojson json_t *stored = dc_ex_list_included_volumes(export), *found = NULL;
    const json_t *volume;
    struct dc_err ignored = {0};
    size_t i;

    if (dc_recovery_read_volumes(text->data, text->len, &found, &ignored) != 0 ||
        json_array_size(found) != json_array_size(stored))
        return false;
    json_array_foreach (stored, i, volume)
        if (!json_equal(
                dc_json_at(dc_json_find(found, "name", dc_json_text_or_empty(volume, "name")),
                           "import.spec.checksum"),
                json_object_get(volume, "digest")))
            return false;
    dc_ex_application_done(a);
    a->left_out = dc_ex_manifests_read_left_out(text->data);
    return true;
}

/* Returns the first omission that the user did not choose with spec.include, or NULL. */
static const char *find_unexpected_omission(const json_t *left_out)
{
    const json_t *line;
    size_t i;

    json_array_foreach (left_out, i, line)
        if (json_is_string(line) && !strstr(json_string_value(line), ": " NOT_INCLUDED))
            return json_string_value(line);
    return NULL;
}

void dc_ex_report_application(const json_t *export, const json_t *child, struct dc_outcome *out)
{
    json_t *before = dc_json_at(export, "status.objectsLeftOut");
    json_t *now =
        dc_ex_has_stored(child) ? dc_json_at(child, "status.push.objectsLeftOut") : before;
    const char *unexpected = find_unexpected_omission(now);

    if (now)
        (void)json_object_set(out->status, "objectsLeftOut", now);
    if (unexpected && json_array_size(dc_json_at(export, "spec.include")) > 0 &&
        !json_equal(before, now))
        dc_add_event(out, DC_KUBE_WARNING, "ObjectsLeftOut",
                     "backup %s lacks %s. See status.objectsLeftOut for the full list",
                     dc_ex_source_name(child), unexpected);
}
