// SPDX-License-Identifier: Apache-2.0
/* exports/manifests.c - see manifests.h. Field names: deploy/crds/volumeexports.yaml and imports.yaml. */
#include "exports/manifests.h"

#include <string.h>

#include "base/buf.h"
#include "base/claim_size.h"
#include "base/clock.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "exports/destination.h"
#include "exports/objects.h"
#include "exports/retry.h"
#include "exports/status.h"
#include "kube/resource.h"
#include "kube/yaml_write.h"

/* What an agent takes in one call: StoreObject in proto/decant.proto. */
#define TEXT_MAX (960 * DC_KIB)

/* An earlier controller may have stored the volume, and recorded only what kind it is. */
static json_t *make_exact(const json_t *export, const json_t *volume, bool tree)
{
    const json_t *content = dc_json_find(dc_json_at(export, "status.contents"), "name",
                                         dc_json_text_or_empty(volume, "name"));
    json_t *recorded = json_object_get(content, "exact");

    return recorded ? json_incref(recorded)
                    : dc_ex_exact_make(dc_ex_destination(export), tree,
                                       (uint64_t)dc_json_int(volume, "size"));
}

static json_t *make_import(const json_t *export, const json_t *volume)
{
    const char *name = dc_json_text_or_empty(volume, "name");
    const bool tree = dc_json_text_is(volume, "content", "archive");
    dc_autojson json_t *from = dc_ex_volume_destination(export, name);

    return json_pack("{ss ss s{ss} s{sO sO sO ss* so}}", "apiVersion",
                     dc_kube_resource(DC_KUBE_IMPORT)->api_version, "kind", "Import",
                     "metadata", "name", name, "spec", "s3", json_object_get(from, "s3"),
                     "checksum", json_object_get(volume, "digest"), "contentType",
                     json_object_get(volume, "content"), "deviceNodes", tree ? "create" : NULL,
                     "exact", make_exact(export, volume, tree));
}

/* Whoever finds the backup may have nothing else. A text that is too long fails with the first document. */
static void add_warnings(struct dc_buf *text, const json_t *export)
{
    const json_t *all = dc_json_at(export, "status.definitions");
    const char *missing = dc_json_annotation(json_array_get(all, 0), DC_NOTE_NOT_EXPORTED);
    const char *by_name =
        dc_json_annotation(dc_json_find(all, "kind", "VirtualMachine"), DC_NOTE_NOT_EXPORTED);
    const json_t *content;
    size_t i;

    if (missing)
        (void)dc_buf_addf(text, "# This backup is partial. It lacks these volumes: %.*s\n",
                          (int)strcspn(missing, "\r\n"), missing);
    if (by_name)
        (void)dc_buf_addf(
            text, "# Of the virtual machine, this backup has only the name of: %s\n", by_name);
    json_array_foreach (dc_json_at(export, "status.contents"), i, content) {
        const char *left = dc_json_text_or_empty(content, "leftOut");

        if (left[0])
            (void)dc_buf_addf(text, "# Left out of %s: %.*s\n",
                              dc_json_text_or_empty(content, "name"),
                              (int)strcspn(left, "\r\n"), left);
    }
}

static json_t *collect_objects(const json_t *export)
{
    dc_autojson json_t *all = json_array();
    const json_t *volumes = dc_json_at(export, "status.push.volumes"), *item;
    size_t i;

    json_array_foreach (volumes, i, item)
        if (json_array_append_new(all, make_import(export, item)) != 0)
            return NULL;
    json_array_foreach (dc_json_at(export, "status.definitions"), i, item) {
        dc_autojson json_t *object = json_deep_copy(item);
        const json_t *volume =
            dc_json_find(volumes, "name", dc_json_text_or_empty(object, "metadata.name"));

        if (!object || !dc_claim_fit_disk(object, dc_json_int(volume, "size")) ||
            json_array_append(all, object) != 0)
            return NULL;
    }
    return dc_steal(all);
}

char *dc_ex_manifests_make(const json_t *export, struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(TEXT_MAX);
    dc_autojson json_t *all = collect_objects(export);
    const json_t *object;
    size_t i;

    if (!all) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "manifests");
        return NULL;
    }
    add_warnings(&text, export);
    json_array_foreach (all, i, object)
        if (!dc_yaml_add_document(&text, object)) {
            (void)dc_fail(err, DC_UNSUPPORTED, 0,
                          "the manifests of this workload have more than 960 KiB; take several "
                          "WorkloadSnapshots with fewer volumes");
            return NULL;
        }
    return dc_buf_steal(&text);
}

static void on_stored(struct dc_ex_entry *e)
{
    e->volumes.all->memory.complete_s = dc_clock_wall_ms() / 1000;
}

void dc_ex_store_manifests(struct dc_ex_entry *e, const json_t *export)
{
    struct dc_err err = {0};
    dc_autofree char *text = dc_ex_manifests_make(export, &err);
    dc_autojson json_t *to =
        dc_ex_object_destination(dc_ex_destination(export), DC_EX_MANIFESTS);

    if (text && to) {
        dc_ex_store_text(e, to, text, on_stored);
        return;
    }
    dc_ex_fail_step(e, text ? "OutOfMemory" : dc_err_reason(err.kind),
                    text ? "manifests" : err.msg);
}
