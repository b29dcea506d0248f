// SPDX-License-Identifier: Apache-2.0
/* exports/status.c - see status.h. Links are those of KubeVirt's VirtualMachineExport, so that the same tools read them. */
#include "exports/status.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "agents/calls.h"
#include "base/clock.h"
#include "base/num.h"
#include "exports/definitions.h"
#include "exports/destination.h"
#include "kube/resource.h"

#define TOKEN_BYTES 20

/* --- Links --- */

static json_t *make_format(const char *base, const struct dc_ex_observation *s,
                           const char *format, const char *file)
{
    return json_pack("{ss so}", "format", format, "url",
                     json_sprintf("%s/v1/export/%s/%s/volumes/%s/%s", base,
                                  dc_json_text_or_empty(s->export, "metadata.namespace"),
                                  dc_json_text_or_empty(s->export, "metadata.name"), s->name,
                                  file));
}

/* Of the first one size and digest are known. */
static const struct format {
    const char *format, *file;
} disk[] = {{"raw", "disk.img"},
            {"gzip", "disk.img.gz"},
            {"zstd", "disk.img.zst"},
            {"qcow2", "disk.qcow2"}},
  tree[] = {{"tar", "disk.tar"},
            {"tar.gz", "disk.tar.gz"},
            {"tar.zst", "disk.tar.zst"},
            {"dir", "dir/"}};

static json_t *make_formats(const char *base, const struct dc_ex_state *volume)
{
    const struct dc_ex_memory *m = volume->memory;
    const struct format *formats = m->tree ? tree : disk;
    size_t n = m->tree ? DC_LEN(tree) : DC_LEN(disk);
    json_t *all = json_array();

    for (size_t i = 0; i < n; i++)
        (void)json_array_append_new(
            all, make_format(base, &volume->seen, formats[i].format, formats[i].file));
    json_t *first = json_array_get(all, 0);
    if (first && m->digest[0])
        (void)dc_json_put(first, "digest", json_string(m->digest));
    if (first)
        (void)dc_json_put(first, "size", json_integer((json_int_t)m->size));
    if (json_array_size(all) == n)
        return all;
    json_decref(all);
    return NULL;
}

/* where: "internal" or "external", which is also how the Imports of the manifests are to find the volumes. */
static json_t *make_manifest(const char *base, const char *where, const json_t *export,
                             const char *type, const char *file)
{
    return json_pack("{ss so}", "type", type, "url",
                     json_sprintf("%s/v1/export/%s/%s/%s/manifests/%s", base,
                                  dc_json_text_or_empty(export, "metadata.namespace"),
                                  dc_json_text_or_empty(export, "metadata.name"), where, file));
}

/* What a link needs besides its URLs. */
struct linked {
    const struct dc_ex_links *links;
    const struct dc_ex_state *all;
    unsigned n;
};

static json_t *make_link(const char *base, const char *where, const struct linked *l)
{
    const json_t *export = l->all->seen.export;
    dc_autojson json_t *volumes = json_array();

    for (unsigned i = 0; i < l->n; i++)
        if (json_array_append_new(volumes,
                                  json_pack("{ss so}", "name", l->all[i].seen.name, "formats",
                                            make_formats(base, &l->all[i]))) != 0)
            return NULL;
    return json_pack("{ss sO s[oo]}", "cert", l->links->ca ? l->links->ca : "", "volumes",
                     volumes, "manifests", make_manifest(base, where, export, "all", "all"),
                     make_manifest(base, where, export, "auth-header-secret", "secret"));
}

/* A Service's name leads nowhere outside the cluster. */
static bool is_internal(const char *url)
{
    size_t len = strcspn(url + strcspn(url, ":") + 3, ":/");
    const char *end = url + strcspn(url, ":") + 3 + len;

    return (len > 4 && strncmp(end - 4, ".svc", 4) == 0) ||
           (len > 18 && strncmp(end - 18, ".svc.cluster.local", 18) == 0);
}

static json_t *make_links(const struct linked *l)
{
    const char *url = l->links->url;
    char service[128];
    bool internal = is_internal(url);

    (void)snprintf(service, sizeof service, "https://decant-gateway.%.63s.svc", l->links->ns);
    return json_pack("{so so*}", "internal", make_link(internal ? url : service, "internal", l),
                     "external", internal ? NULL : make_link(url, "external", l));
}

/* --- Contents --- */

json_t *dc_ex_exact_make(const json_t *destination, bool is_tree, uint64_t size)
{
    const char *format = dc_json_str(destination, "format");

    if (!format)
        format = !destination                               ? "raw"
                 : json_object_get(destination, "registry") ? "qcow2"
                                                            : "zstd";
    bool packed = strcmp(format, "gzip") == 0 || strcmp(format, "zstd") == 0;
    return json_pack("{ss* ss* so*}", "compression", packed ? format : NULL, "format",
                     strcmp(format, "qcow2") == 0 ? format : NULL, "size",
                     is_tree || size == 0 ? NULL : json_integer((json_int_t)size));
}

static json_t *make_stat(const struct dc_file_stat *s)
{
    return json_pack("{sI sI sI sI sI}", "uid", (json_int_t)s->uid, "gid", (json_int_t)s->gid,
                     "mode", (json_int_t)s->mode, "mtime", (json_int_t)s->mtime_s,
                     "mtimeNanoseconds", (json_int_t)s->mtime_ns);
}

static json_t *describe_content(const struct dc_ex_state *volume)
{
    const struct dc_ex_memory *m = volume->memory;
    const struct dc_volume_content *c = &m->content;
    dc_autojson json_t *exact =
        dc_ex_exact_make(dc_ex_destination(volume->seen.export), m->tree, m->size);

    if (!c->known && !dc_json_text_is(volume->seen.claim, "spec.volumeMode", "Block"))
        return json_pack(
            "{ss ss}", "name", volume->seen.name, "leftOut",
            "not known: the node agent is of an older version, which takes nothing but "
            "disk.img if the volume has that file; export it again after the upgrade");
    if (c->has_disk_file && (!dc_json_put(exact, "file", make_stat(&c->file)) ||
                             !dc_json_put(exact, "directory", make_stat(&c->directory))))
        return NULL;
    return json_pack("{ss ss sO ss*}", "name", volume->seen.name, "contentType",
                     m->tree ? "archive" : "kubevirt", "exact", exact, "leftOut",
                     c->left_out[0] ? c->left_out : NULL);
}

/* Of what is at its destination, it stays as it was first written: another controller does not know it. */
static bool add_content(json_t *contents, const struct dc_ex_state *volume)
{
    const struct dc_ex_observation *s = &volume->seen;
    json_t *before = dc_json_find(dc_json_at(s->export, "status.contents"), "name", s->name);

    if (s->observed.pushes && s->observed.pushed_s > 0 && before)
        return json_array_append(contents, before) == 0;
    bool is_known = s->observed.pushes
                        ? s->observed.pushed_s > 0 && volume->memory->pushed_s > 0
                        : volume->plan.phase == DC_EX_READY;
    return !is_known || json_array_append_new(contents, describe_content(volume)) == 0;
}

static json_t *make_contents(const struct dc_ex_state *all, unsigned n)
{
    dc_autojson json_t *contents = json_array();

    for (unsigned i = 0; i < n; i++)
        if (!add_content(contents, &all[i]))
            return NULL;
    return dc_steal(contents);
}

/* --- The rest --- */

/* Nobody reads on behind a message that all is there. */
static json_t *make_message(const char *message, const json_t *contents)
{
    const json_t *content;
    size_t i;

    json_array_foreach (contents, i, content)
        if (dc_json_str(content, "leftOut"))
            return json_sprintf("%s. Left out of %s (see status.contents): %s", message,
                                dc_json_text_or_empty(content, "name"),
                                dc_json_str(content, "leftOut"));
    return json_string(message);
}

static json_t *make_condition(const struct dc_ex_state *speaker, const json_t *contents,
                              const char *now)
{
    const struct dc_ex_plan *plan = &speaker->plan;
    bool done = plan->phase == DC_EX_READY || plan->phase == DC_EX_SUCCEEDED;
    const char *is = done ? "True" : "False";
    const json_t *before =
        dc_json_find(dc_json_at(speaker->seen.export, "status.conditions"), "type", "Ready");
    const char *since = dc_json_text_is(before, "status", is)
                            ? dc_json_text_or_empty(before, "lastTransitionTime")
                            : now;

    return json_pack("{ss ss ss so ss}", "type", "Ready", "status", is, "reason", plan->reason,
                     "message", make_message(plan->message, done ? contents : NULL),
                     "lastTransitionTime", since);
}

static json_t *make_server(const struct dc_ex_state *volume)
{
    const struct dc_ex_plan *plan = &volume->plan;
    const char *claim = dc_json_str(volume->seen.worker.claim, "metadata.uid");
    char agent[DC_AGENT_TARGET_SIZE] = "", worker[DC_WORKER_NAME_SIZE];

    if (plan->phase == DC_EX_READY)
        dc_agent_target(&volume->seen.agent, agent);
    return json_pack("{ss ss ss ss ss* sI}", "volume", volume->seen.name, "id", volume->seen.id,
                     "node", plan->node, "agent", agent, "worker",
                     plan->node[0] && claim ? dc_worker_name(claim, worker) : NULL,
                     "generation", (json_int_t)plan->generation);
}

/* Of a WorkloadSnapshot all, from the beginning: this is where its volumes are kept in mind. */
static json_t *make_servers(const struct dc_ex_state *all, unsigned n)
{
    dc_autojson json_t *servers = json_array();
    bool several = dc_ex_is_of_workload(all->seen.export);

    for (unsigned i = 0; i < n; i++)
        if (all[i].seen.name[0] && (several || all[i].plan.generation > 0) &&
            json_array_append_new(servers, make_server(&all[i])) != 0)
            return NULL;
    return dc_steal(servers);
}

/* Of a WorkloadSnapshot once, because it may be deleted before the export is. */
static json_t *make_definitions(const struct dc_ex_state *all, const json_t *snapshot,
                                bool ready)
{
    const json_t *export = all->seen.export;
    json_t *before = dc_json_at(export, "status.definitions");

    if (!dc_ex_is_of_workload(export))
        return ready ? json_pack("[o]", dc_ex_claim_define(all->seen.name, all->seen.claim))
                     : NULL;
    if (before)
        return json_incref(before);
    return snapshot ? dc_ex_workload_define(snapshot) : NULL;
}

/* So that all volumes are of the same one, if there is another with its name later. */
static json_t *make_source_uid(const json_t *export, const json_t *snapshot)
{
    json_t *before = dc_json_at(export, "status.sourceUID");

    return json_incref(before ? before : dc_json_at(snapshot, "metadata.uid"));
}

json_t *dc_ex_status_make(const struct dc_ex_state *all, unsigned n, const json_t *snapshot,
                          const struct dc_ex_links *links, const char *now)
{
    const struct dc_ex_state *speaker = dc_ex_speaker(all, n);
    const struct dc_ex_observed *o = &speaker->seen.observed;
    const struct linked linked = {links, all, n};
    bool ready = speaker->plan.phase == DC_EX_READY;
    dc_autojson json_t *contents = make_contents(all, n);
    char expires[DC_RFC3339_SIZE];

    if (!contents)
        return NULL;
    if (o->expires_s != DC_EX_NEVER)
        dc_clock_rfc3339(o->expires_s * 1000, false, expires);
    return json_pack(
        "{ss ss* ss* s[o] so so* so* so* so* sO*}", "phase",
        dc_ex_phase_name(speaker->plan.phase), "tokenSecretRef", o->pushes ? NULL : o->secret,
        "ttlExpirationTime", o->expires_s == DC_EX_NEVER ? NULL : expires, "conditions",
        make_condition(speaker, contents, now), "servers", make_servers(all, n), "links",
        ready ? make_links(&linked) : NULL, "push",
        dc_ex_stores_workload(all->seen.export) ? dc_ex_workload_push_status(all, n)
                                                : dc_ex_push_status(&all->seen, all->memory),
        "definitions", make_definitions(all, snapshot, ready), "sourceUID",
        make_source_uid(all->seen.export, snapshot), "contents",
        json_array_size(contents) > 0 ? contents : NULL);
}

json_t *dc_ex_secret_make(const struct dc_ex_observation *s)
{
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_VOLUMEEXPORT);
    unsigned char bytes[TOKEN_BYTES];
    char token[2 * TOKEN_BYTES + 1];

    if (getrandom(bytes, sizeof bytes, 0) != (ssize_t)sizeof bytes)
        return NULL;
    for (size_t i = 0; i < sizeof bytes; i++)
        (void)snprintf(token + 2 * i, 3, "%02x", bytes[i]);
    json_t *made =
        json_pack("{ss ss s{ss ss s{ss ss} s[{ss ss ss ss}]} ss s{ss}}", "apiVersion", "v1",
                  "kind", "Secret", "metadata", "name", s->observed.secret, "namespace",
                  dc_json_text_or_empty(s->export, "metadata.namespace"), "labels",
                  "app.kubernetes.io/managed-by", DC_CONTROLLER, DC_LABEL_NO_BACKUP, "true",
                  "ownerReferences", "apiVersion", r->api_version, "kind", r->kind, "name",
                  dc_json_text_or_empty(s->export, "metadata.name"), "uid",
                  dc_json_text_or_empty(s->export, "metadata.uid"), "type", "Opaque",
                  "stringData", "token", token);
    explicit_bzero(token, sizeof token);
    return made;
}
