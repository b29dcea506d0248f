// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/support/bundle.c - collects versions, objects, events and logs.
 *
 * It never requests a Secret or a ConfigMap. Everything reaches the archive through add_json()
 * or add_text(), which redact it.
 */
#include "cli/doctor/support/bundle.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "cli/doctor/support/redact.h"
#include "cli/doctor/support/tarball.h"
#include "decant/decant.h"
#include "kube/get_text.h"
#include "kube/object.h"
#include "runtime/names.h"
#include "runtime/storage/kept_volume.h"

#define PART_OF "app.kubernetes.io/part-of=decant"
#define PROGRAMS                 \
    "app.kubernetes.io/name in " \
    "(decant-controller,decant-gateway,decant-node,decant-csi,decant-worker,decant-guard)"

#define LOG_LINES 5000
#define LOG_BYTES (16 * DC_MIB)

struct bundle {
    struct cli_session *session;
    const char *ns, *volumes_ns;
    struct cli_tarball tarball;
    struct cli_redactor *redactor;
    json_t *uids;    /* The keys are the UIDs of the objects collected so far. */
    json_t *missing; /* For each file that could not be collected, the error. */
    struct dc_err *err;
};

/* --- What is collected --- */

static bool is_collected(const struct bundle *b, const json_t *object, const char *uid_path)
{
    return json_object_get(b->uids, dc_json_text_or_empty(object, uid_path));
}

/*
 * An object is related if it is temporary, or if it belongs to one that was collected before.
 */
static bool is_related(const struct bundle *b, const json_t *object)
{
    const json_t *owner = json_array_get(dc_json_at(object, "metadata.ownerReferences"), 0);

    return strcmp(dc_namespace(object), b->volumes_ns) == 0 ||
           dc_json_label(object, DC_LABEL_MANAGED_BY) ||
           dc_json_annotation(object, DC_ANNOTATION_KEPT) || dc_is_our_claim(object) ||
           is_collected(b, owner, "uid") || is_collected(b, object, "spec.claimRef.uid") ||
           is_collected(b, object, "spec.volumeSnapshotRef.uid") ||
           is_collected(b, object, "involvedObject.uid");
}

static const struct collection {
    enum dc_kube_kind kind;
    enum { ALL, SYSTEM_NAMESPACE, RELATED } scope;
    const char *labels, *fields;
    const char *name; /* File name in the archive. Defaults to the kind's plural. */
} collections[] = {
    {DC_KUBE_CRD, .labels = PART_OF},
    {DC_KUBE_NAMESPACE, .labels = PART_OF},
    {DC_KUBE_DEPLOYMENT, .labels = PART_OF},
    {DC_KUBE_DAEMONSET, .labels = PART_OF},
    {DC_KUBE_PODTEMPLATE, .labels = PART_OF},
    {DC_KUBE_SERVICE, .labels = PART_OF},
    {DC_KUBE_APISERVICE, .labels = PART_OF},
    {DC_KUBE_MUTATINGWEBHOOK, .labels = PART_OF},
    {DC_KUBE_ADMISSIONBINDING, .labels = PART_OF},
    {DC_KUBE_LEASE, SYSTEM_NAMESPACE, .fields = "metadata.name=" DC_CONTROLLER},
    {DC_KUBE_POD, .labels = PROGRAMS ",!" DC_LABEL_BUNDLE},
    {DC_KUBE_POD, .labels = DC_LABEL_BUNDLE, .name = "sidecar-pods"},
    {.kind = DC_KUBE_NODE},
    {.kind = DC_KUBE_CSINODE},
    {.kind = DC_KUBE_CSIDRIVER},
    {.kind = DC_KUBE_STORAGECLASS},
    {.kind = DC_KUBE_SNAPSHOTCLASS},
    {.kind = DC_KUBE_IMPORT},
    {.kind = DC_KUBE_CLONE},
    {.kind = DC_KUBE_UPLOAD},
    {.kind = DC_KUBE_POPULATION},
    {.kind = DC_KUBE_WORKLOADSNAPSHOT},
    {.kind = DC_KUBE_WORKLOADRESTORE},
    {.kind = DC_KUBE_VOLUMEEXPORT},
    {.kind = DC_KUBE_VMEXPORT},
    {.kind = DC_KUBE_DATAVOLUME},
    {.kind = DC_KUBE_DATASOURCE},
    {.kind = DC_KUBE_IMPORTCRON},
    {.kind = DC_KUBE_IMPORTSOURCE},
    {.kind = DC_KUBE_UPLOADSOURCE},
    {.kind = DC_KUBE_CLONESOURCE},
    {.kind = DC_KUBE_STORAGEPROFILE},
    {.kind = DC_KUBE_CDICONFIG},
    {.kind = DC_KUBE_CDI},
    {DC_KUBE_PVC, .scope = RELATED},
    {DC_KUBE_PV, .scope = RELATED},
    {DC_KUBE_VOLUMEATTACHMENT, .scope = RELATED},
    {DC_KUBE_GROUPSNAPSHOT, .scope = RELATED},
    {DC_KUBE_SNAPSHOT, .scope = RELATED},
    {DC_KUBE_SNAPSHOTCONTENT, .scope = RELATED},
    {DC_KUBE_EVENT, .scope = RELATED},
};

/* --- Files. After an error, nothing more is added --- */

static bool can_continue(const struct bundle *b)
{
    return b->err->kind == DC_OK && !b->session->interrupted;
}

/* Add a file to the archive. `redacted` is NULL if the redaction has failed. */
static void add_file(struct bundle *b, const char *name, const char *redacted)
{
    dc_autofree char *path = dc_xasprintf("decant-support/%s", name);

    if (!can_continue(b))
        return;
    if (redacted)
        (void)cli_add_to_tarball(&b->tarball, path, redacted, b->err);
    else
        (void)dc_fail(b->err, DC_BAD_INPUT, 0,
                      "cannot redact %s: it is too large, or is not valid UTF-8", name);
}

static void add_text(struct bundle *b, const char *name, const char *text)
{
    dc_autofree char *redacted = cli_redact_text(b->redactor, text ? text : "");

    add_file(b, name, redacted);
}

static void add_json(struct bundle *b, const char *name, const json_t *value)
{
    dc_autojson json_t *redacted = cli_redact_json(b->redactor, value);
    dc_autofree char *text = json_dumps(redacted, JSON_INDENT(2));

    add_file(b, name, text);
}

static void record_missing(struct bundle *b, const char *name, const struct dc_err *why)
{
    json_t *message = json_string(why->msg);

    (void)dc_json_put(b->missing, name,
                      message ? message : json_string(dc_err_reason(why->kind)));
}

/* --- Collecting --- */

static void add_versions(struct bundle *b)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);
    dc_autojson json_t *server = NULL;
    struct dc_err why = {0};

    if (dc_kube_get_text(b->session->kube, "/version", &b->session->interrupted, &text, &why) !=
            0 ||
        dc_json_parse(text.data, text.len, &server, &why) != 0)
        record_missing(b, "versions.json", &why);
    dc_autojson json_t *versions =
        json_pack("{ss sO?}", "decant", DC_VERSION_TEXT, "kubernetes", server);
    add_json(b, "versions.json", versions);
}

static void add_log(struct bundle *b, const json_t *pod, const char *container, bool previous)
{
    const struct dc_kube_ref ref = {DC_KUBE_POD, dc_namespace(pod), dc_name(pod), "log"};
    dc_autobuf struct dc_buf log = DC_BUF(LOG_BYTES);
    dc_autofree char *path = NULL;
    struct dc_err why = {0};

    if (!can_continue(b) || !dc_kube_is_name(container) ||
        dc_kube_path(&ref, &path, b->err) != 0)
        return;
    dc_autofree char *name = dc_xasprintf("logs/%s/%s/%s%s.log", ref.ns, ref.name, container,
                                          previous ? ".previous" : "");
    dc_autofree char *query = dc_xasprintf("%s?container=%s&tailLines=%d%s", path, container,
                                           LOG_LINES, previous ? "&previous=true" : "");

    if (dc_kube_get_text(b->session->kube, query, &b->session->interrupted, &log, &why) == 0)
        add_text(b, name, log.data);
    else
        record_missing(b, name, &why);
}

static void add_logs(struct bundle *b, const json_t *pod)
{
    const json_t *status;
    size_t i;

    json_array_foreach (dc_json_at(pod, "status.containerStatuses"), i, status) {
        if (!cli_is_our_container(status))
            continue;
        add_log(b, pod, dc_json_text_or_empty(status, "name"), false);
        if (dc_json_int(status, "restartCount") > 0)
            add_log(b, pod, dc_json_text_or_empty(status, "name"), true);
    }
}

static void add_collection(struct bundle *b, const struct collection *c)
{
    const struct dc_kube_request list = {
        .ref = {.kind = c->kind, .ns = c->scope == SYSTEM_NAMESPACE ? b->ns : NULL},
        .label_selector = c->labels,
        .field_selector = c->fields,
        .metadata_only = c->kind == DC_KUBE_CRD};
    dc_autojson json_t *all = NULL, *chosen = json_array();
    struct dc_err why = {0};
    const enum dc_kube_answer answer = cli_list(b->session, &list, &all, &why);
    char name[DC_CRD_NAME_SIZE];
    json_t *object;
    size_t i;

    (void)snprintf(name, sizeof name, "objects/%s.json",
                   c->name ? c->name : dc_kube_resource(c->kind)->plural);
    if (answer != DC_KUBE_DONE && answer != DC_KUBE_NOT_FOUND)
        record_missing(b, name, &why);
    json_array_foreach (all, i, object) {
        if (c->scope == RELATED && !is_related(b, object))
            continue;
        (void)json_array_append(chosen, object);
        (void)dc_json_put(b->uids, dc_json_str(object, "metadata.uid"), json_true());
        if (c->kind == DC_KUBE_POD)
            add_logs(b, object);
    }
    if (json_array_size(chosen) > 0)
        add_json(b, name, chosen);
}

static int write_bundle(struct bundle *b, const char *path, const struct cli_findings *findings)
{
    dc_autojson json_t *report = cli_findings_json(findings);

    if (cli_create_tarball(&b->tarball, path, b->err) != 0)
        return -1;
    add_json(b, "doctor.json", report);
    add_versions(b);
    for (size_t i = 0; i < DC_LEN(collections) && can_continue(b); i++)
        add_collection(b, &collections[i]);
    add_json(b, "missing.json", b->missing);
    if (b->err->kind == DC_OK && b->session->interrupted)
        (void)dc_fail(b->err, DC_CANCELLED, 0, "interrupted");
    return cli_finish_tarball(&b->tarball, b->err);
}

int cli_write_support_bundle(struct cli_session *session, const char *ns,
                             const char *volumes_ns, const struct cli_findings *findings,
                             struct dc_err *err)
{
    const char *path = session->settings->file;
    dc_autojson json_t *uids = json_object(), *missing = json_object();
    struct bundle b = {.session = session,
                       .ns = ns,
                       .volumes_ns = volumes_ns,
                       .redactor = cli_new_redactor(),
                       .uids = uids,
                       .missing = missing,
                       .err = err};
    const int rc = write_bundle(&b, path, findings);

    cli_free_redactor(b.redactor);
    if (rc == 0)
        fprintf(stderr, "Wrote %s. Review it before you share it.%s\n", path,
                json_object_size(missing) > 0
                    ? " It is incomplete: missing.json lists what could not be read."
                    : "");
    return rc;
}
