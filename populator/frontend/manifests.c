// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/manifests.c - generates manifests that import a VolumeExport into another cluster.
 *
 * The agents verify the token and supply each file's digest. The document contains an Import
 * per volume, followed by the PVCs and workload from status.definitions.
 *
 * Paths, object names and the choice of YAML or JSON follow KubeVirt's exports. The fields are
 * defined in deploy/crds/volumeexports.yaml and imports.yaml.
 */
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/text/buf.h"
#include "base/text/secret_text.h"
#include "base/time/clock.h"
#include "base/volume/claim_size.h"
#include "frontend/server.h"
#include "gateway/download_request.h"
#include "gateway/export_reader.h"
#include "kube/object.h"
#include "kube/resource.h"
#include "kube/yaml_write.h"

#define YAML "application/yaml"
/* A Kubernetes object is at most 1.5 MiB, but indentation makes it larger. */
#define DOCUMENT_MAX (16u * 1024 * 1024)
/*
 * How long a request waits for digests. Proxies and `decant download` time out after a minute.
 */
#define DIGEST_WAIT_MS 45000
#define PAUSE_MIN_MS   50
#define PAUSE_MAX_MS   1000

struct manifests {
    struct dc_gw_request *r;
    struct dc_gw_manifest_path path;
    char token[DC_GW_EXPORT_TOKEN_MAX];
    json_t *export, *items; /* Owned references. */
    struct dc_gw_scan scan; /* The sum for all volumes. */
};

static json_t *format_object_name(const char *prefix, const struct manifests *m)
{
    return json_sprintf("%s%s", prefix, m->path.name);
}

static bool add_item(const struct manifests *m, json_t *item)
{
    return json_array_append_new(m->items, item) == 0;
}

static int add_secret(const struct manifests *m, struct dc_err *err)
{
    json_t *secret =
        json_pack("{ss ss s{so} ss s{so}}", "apiVersion", "v1", "kind", "Secret", "metadata",
                  "name", format_object_name("header-secret-", m), "type", "Opaque",
                  "stringData", "token", json_sprintf("%s: %s", DC_GW_EXPORT_TOKEN, m->token));

    return add_item(m, secret) ? 0
                               : dc_fail(err, DC_BAD_INPUT, 0, "the token is not valid UTF-8");
}

/* --- Volumes --- */

/*
 * Fetches a file's metadata into `*ret`, and closes the reader again. The agent verifies the
 * token.
 */
static int open_file(struct manifests *m, struct dc_gw_export_reader *ret, const char *volume,
                     const char *format, int *ret_status, struct dc_err *err)
{
    struct dc_gw_file file = {.format = format, .name = dc_gw_file_name(format)};

    (void)snprintf(file.export, sizeof file.export, "%s", m->path.export);
    (void)snprintf(file.volume, sizeof file.volume, "%s", volume);
    int rc = dc_gw_export_open(ret, m->r->gw, &file, m->token, ret_status, err);
    m->scan.done += ret->scan.done;
    m->scan.total += ret->scan.total;
    dc_gw_export_close(ret);
    return rc;
}

/*
 * Builds an Import's spec.exact from the export's status. Returns NULL if nothing was recorded,
 * and the format is then detected.
 */
static json_t *make_exact_spec(const struct manifests *m, const char *volume, bool tree)
{
    const json_t *content =
        dc_json_find(dc_json_at(m->export, "status.contents"), "name", volume);
    json_t *exact = json_deep_copy(json_object_get(content, "exact"));

    /*
     * Disks are downloaded as qcow2. Without this, the Import would treat the file as raw and
     * fail its size check.
     */
    if (exact && !tree)
        (void)dc_json_put(exact, "format", json_string("qcow2"));
    return exact;
}

static bool add_import(const struct manifests *m, const json_t *link, const char *volume,
                       const char *url, const char *digest, bool tree)
{
    bool has_ca = dc_json_text_or_empty(link, "cert")[0] != '\0';
    json_t *http = json_pack("{ss s[o] so*}", "url", url, "secretExtraHeaders",
                             format_object_name("header-secret-", m), "certConfigMap",
                             has_ca ? format_object_name("export-ca-cm-", m) : NULL);
    json_t *spec = json_pack("{so ss ss ss* so*}", "http", http, "checksum", digest,
                             "contentType", tree ? "archive" : "kubevirt", "deviceNodes",
                             tree ? "create" : NULL, "exact", make_exact_spec(m, volume, tree));

    return add_item(
        m, dc_assemble_object(DC_KUBE_IMPORT, json_pack("{ss}", "name", volume), spec));
}

/* Adds the Import for one volume: qcow2 for a disk, which omits zeros, or tar for files. */
static int add_volume(struct manifests *m, const json_t *link, const json_t *volume,
                      int *ret_status, struct dc_err *err)
{
    const json_t *formats = json_object_get(volume, "formats");
    const char *name = dc_json_text_or_empty(volume, "name");
    bool tree = dc_json_find(formats, "format", "tar") != NULL;
    const char *format = tree ? "tar" : "qcow2";
    const char *url = dc_json_text_or_empty(dc_json_find(formats, "format", format), "url");
    struct dc_gw_export_reader reader;

    if (open_file(m, &reader, name, format, ret_status, err) != 0)
        return -1;
    *ret_status = 503;
    if (!reader.digest[0])
        return dc_fail(err, DC_UNAVAILABLE, 0,
                       "the checksum of volume %s is being computed; try again soon", name);
    *ret_status = 500;
    return add_import(m, link, name, url, reader.digest, tree)
               ? 0
               : dc_fail(err, DC_INTERNAL, 0, "the checksum of volume %s is not valid UTF-8",
                         name);
}

/*
 * Continues past volumes that are not ready, so that all agents compute their digests in
 * parallel.
 */
static int add_volumes(struct manifests *m, const json_t *link, int *ret_status,
                       struct dc_err *err)
{
    const json_t *volume;
    struct dc_err first = {0}, each;
    int first_status = 0, status = 0;
    size_t i;

    m->scan = (struct dc_gw_scan){0};
    json_array_foreach (json_object_get(link, "volumes"), i, volume) {
        each = (struct dc_err){0};
        if (add_volume(m, link, volume, &status, &each) == 0)
            continue;
        if (first.kind == DC_OK) {
            first = each;
            first_status = status;
        }
        if (status != 503)
            break;
    }
    *ret_status = first_status;
    *err = first;
    return first.kind == DC_OK ? 0 : -1;
}

/*
 * Waits for the digests. The first request starts their computation, and virtctl does not retry
 * by default.
 */
static int await_volumes(struct manifests *m, const json_t *link, int *ret_status,
                         struct dc_err *err)
{
    const uint64_t until = dc_clock_ns() + DIGEST_WAIT_MS * DC_NS_PER_MS;
    int pause_ms = PAUSE_MIN_MS;

    while (add_volumes(m, link, ret_status, err) != 0) {
        if (*ret_status != 503 || dc_clock_ns() >= until || dc_gw_server_of(m->r)->stopping)
            return -1;
        (void)json_array_clear(m->items);
        (void)poll(NULL, 0, pause_ms);
        pause_ms = DC_MIN(2 * pause_ms, PAUSE_MAX_MS);
    }
    return 0;
}

/* --- PVCs and the workload --- */

static bool add_definitions(const struct manifests *m, const json_t *link)
{
    json_t *object;
    size_t i;

    json_array_foreach (dc_json_at(m->export, "status.definitions"), i, object) {
        const json_t *volume = dc_json_find(json_object_get(link, "volumes"), "name",
                                            dc_json_text_or_empty(object, "metadata.name"));
        const json_t *format = json_array_get(json_object_get(volume, "formats"), 0);

        if (!dc_claim_fit_disk(object, dc_json_int(format, "size")))
            return false;
        (void)json_array_append(m->items, object);
    }
    return true;
}

/* --- Collecting the objects --- */

static int add_all_manifests(struct manifests *m, const json_t *link, int *ret_status,
                             struct dc_err *err)
{
    const char *ca = dc_json_text_or_empty(link, "cert");

    if (await_volumes(m, link, ret_status, err) != 0)
        return -1;
    if (ca[0])
        (void)json_array_append_new(
            m->items, json_pack("{ss ss s{so} s{ss}}", "apiVersion", "v1", "kind", "ConfigMap",
                                "metadata", "name", format_object_name("export-ca-cm-", m),
                                "data", "ca.pem", ca));
    *ret_status = 500;
    if (add_secret(m, err) != 0)
        return -1;
    return add_definitions(m, link)
               ? 0
               : dc_fail(err, DC_INTERNAL, 0,
                         "a PVC in status.definitions requests no storage");
}

/* Adds only the Secret, after an agent has verified the token. */
static int add_only_secret(struct manifests *m, const json_t *link, int *ret_status,
                           struct dc_err *err)
{
    const json_t *volume = json_array_get(json_object_get(link, "volumes"), 0);
    const json_t *format = json_array_get(json_object_get(volume, "formats"), 0);
    struct dc_gw_export_reader reader;

    if (open_file(m, &reader, dc_json_text_or_empty(volume, "name"),
                  dc_json_text_or_empty(format, "format"), ret_status, err) != 0)
        return -1;
    *ret_status = 500;
    return add_secret(m, err);
}

static int collect_items(struct manifests *m, int *ret_status, struct dc_err *err)
{
    if (dc_gw_export_get(m->r->gw, m->path.export, &m->export, ret_status, err) != 0)
        return -1;
    const json_t *links = dc_json_at(m->export, "status.links");
    const json_t *link = json_object_get(links, m->path.where);
    if (!links)
        return dc_gw_export_fail_unready(m->export, m->path.export, ret_status, err);
    *ret_status = 404;
    if (!link)
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "the gateway has no address outside the cluster; use the URL in "
                       "status.links.internal");
    return (m->path.secret ? add_only_secret : add_all_manifests)(m, link, ret_status, err);
}

/* --- Rendering the response --- */

static char *write_yaml(json_t *items)
{
    dc_autobuf struct dc_buf b = DC_BUF(DOCUMENT_MAX);
    const json_t *item;
    size_t i;

    json_array_foreach (items, i, item)
        if (!dc_yaml_add_document(&b, item))
            return NULL;
    return dc_steal(b.data);
}

static char *write_list(json_t *items)
{
    dc_autojson json_t *list =
        json_pack("{ss ss sO}", "apiVersion", "v1", "kind", "List", "items", items);

    return json_dumps(list, JSON_INDENT(4));
}

static void wipe_secret(const json_t *items)
{
    const json_t *item;
    size_t i;

    json_array_foreach (items, i, item) {
        const char *token = dc_json_text_or_empty(item, "stringData.token");

        if (token[0])
            explicit_bzero((char *)(uintptr_t)token, strlen(token));
    }
}

static void answer_manifests(struct manifests *m)
{
    const char *accept = dc_gw_header(m->r, "Accept");
    bool yaml = accept && strstr(accept, YAML);
    struct dc_err err = {0};
    int status = 500;

    if (collect_items(m, &status, &err) != 0) {
        dc_gw_export_refuse(m->r, status, m->scan, &err);
        return;
    }
    DC_AUTO(dc_secret_free) char *text = (yaml ? write_yaml : write_list)(m->items);
    if (text)
        dc_gw_reply_document(m->r, yaml ? YAML : "application/json", text);
    else
        dc_gw_reply(m->r, 500, "Internal", NULL, "the manifests are too large");
}

bool dc_gw_handle_manifests(struct dc_gw_request *r)
{
    struct manifests m = {.r = r};

    if (!dc_gw_manifest_parse(r->info->local_uri, &m.path))
        return false;
    r->protocol = DC_GW_EXPORT;
    (void)snprintf(r->upload, sizeof r->upload, "%s", m.path.export);
    m.items = json_array();
    if (strcmp(r->method, "GET") != 0 && strcmp(r->method, "HEAD") != 0)
        dc_gw_reply(r, 405, "BadInput", "Allow: GET, HEAD\r\n", "expected GET or HEAD");
    else if (dc_gw_export_token(r, m.token))
        answer_manifests(&m);
    explicit_bzero(m.token, sizeof m.token);
    wipe_secret(m.items);
    json_decref(m.items);
    json_decref(m.export);
    return true;
}
