// SPDX-License-Identifier: Apache-2.0
/* observe/route_record.c - writes and reads the recorded route. */
#include "observe/route_record.h"

#include <string.h>

#include "base/num.h"
#include "runtime/storage/drivers.h"
#include "runtime/storage/private_storage.h"
#include "shared/volumes/class_traits.h"
#include "shared/volumes/new_pv_binding.h"

static const char *const supplies[] = {[DC_SUPPLY_UNKNOWN] = "unknown",
                                       [DC_SUPPLY_PROVISIONED] = "provisioned",
                                       [DC_SUPPLY_DEFERRED] = "deferred",
                                       [DC_SUPPLY_PROXY] = "proxy",
                                       [DC_SUPPLY_STATIC] = "static",
                                       [DC_SUPPLY_SPARE] = "spare",
                                       NULL};
static const char *const writers[] = {[DC_WRITER_UNKNOWN] = "unknown",
                                      [DC_WRITER_AGENT] = "agent",
                                      [DC_WRITER_WORKER] = "worker",
                                      [DC_WRITER_TWO_WORKERS] = "workers",
                                      [DC_WRITER_DRIVER] = "driver",
                                      [DC_WRITER_NONE] = "none",
                                      NULL};
static const char *const storages[] = {[DC_STORAGE_UNKNOWN] = "unknown",
                                       [DC_STORAGE_PRIVATE] = "private",
                                       [DC_STORAGE_SHARED] = "shared",
                                       NULL};

#define READER "reader"

void dc_route_write(json_t *annotations, struct dc_route route, const char *waiting_node)
{
    const bool has_reader = route.writer == DC_WRITER_WORKER_WITH_READER;
    const char *writer = writers[has_reader ? DC_WRITER_WORKER : route.writer];

    dc_json_put(annotations, DC_ANNOTATION_ROUTE,
                json_sprintf("%s/%s/%s%s", supplies[route.supply], writer,
                             storages[route.storage], has_reader ? "/" READER : ""));
    if (!dc_writer_is_pod(route.writer))
        return;
    if (dc_text(waiting_node)[0])
        dc_json_put(annotations, DC_ANNOTATION_FROM, json_string(waiting_node));
    /* The scheduler chooses a pod's node, so its first generation can be recorded at once. */
    dc_json_put(annotations, DC_ANNOTATION_MODE, json_string(writer));
    dc_json_put(annotations, DC_ANNOTATION_GENERATION, json_string("1"));
}

/* Advances *text past its next word, and sets *ret to that word's index in names. */
static bool parse_enum_word(const char **text, const char *const *names, unsigned *ret)
{
    const size_t length = strcspn(*text, "/");

    for (*ret = 0; names[*ret]; ++*ret) {
        if (strlen(names[*ret]) == length && strncmp(*text, names[*ret], length) == 0) {
            *text += length + ((*text)[length] == '/');
            return true;
        }
    }
    return false;
}

static bool parse_route(const char *text, struct dc_route *ret)
{
    unsigned supply, writer, storage;

    if (!text || !parse_enum_word(&text, supplies, &supply) ||
        !parse_enum_word(&text, writers, &writer) ||
        !parse_enum_word(&text, storages, &storage))
        return false;
    if (strcmp(text, READER) == 0)
        writer = DC_WRITER_WORKER_WITH_READER;
    *ret = (struct dc_route){supply, writer, storage};
    return supply != DC_SUPPLY_UNKNOWN && writer != DC_WRITER_UNKNOWN &&
           (supply == DC_SUPPLY_SPARE) == (writer == DC_WRITER_NONE);
}

enum dc_storage dc_storage_of_class(struct dc_view *view, const json_t *class, bool is_block)
{
    const char *driver = dc_json_text_or_empty(class, "provisioner");
    char ignored[64];

    if (dc_class_shares_storage(class, ignored, sizeof ignored))
        return DC_STORAGE_SHARED;
    if (!dc_class_is_static(class) &&
        dc_class_is_private(class, is_block || dc_driver_has_private_volumes(view, driver)))
        return DC_STORAGE_PRIVATE;
    return DC_STORAGE_UNKNOWN;
}

/* --- Temporary PVCs of releases that recorded no route --- */

static enum dc_supply derive_supply(const json_t *temporary_pvc)
{
    if (dc_json_annotation(temporary_pvc, DC_ANNOTATION_SPARE_VOLUME))
        return DC_SUPPLY_SPARE;
    if (dc_json_annotation(temporary_pvc, DC_ANNOTATION_STATIC))
        return DC_SUPPLY_STATIC;
    if (dc_json_annotation(temporary_pvc, DC_ANNOTATION_MADE_IN))
        return DC_SUPPLY_PROXY;
    return dc_new_volume_is_deferred(temporary_pvc) ? DC_SUPPLY_DEFERRED
                                                    : DC_SUPPLY_PROVISIONED;
}

static enum dc_writer derive_writer(const struct dc_observation *s)
{
    if (dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_SPARE_VOLUME))
        return DC_WRITER_NONE;
    if (dc_json_text_is(s->recorded_source, "clone.way", "csi"))
        return DC_WRITER_DRIVER;
    if (dc_annotation_equals(s->temporary_pvc, DC_ANNOTATION_MODE, "workers"))
        return DC_WRITER_TWO_WORKERS;
    return dc_annotation_equals(s->temporary_pvc, DC_ANNOTATION_MODE, "worker")
               ? DC_WRITER_WORKER
               : DC_WRITER_AGENT;
}

static enum dc_storage derive_storage(const struct dc_observation *s, const json_t *class)
{
    const char *driver = dc_json_text_or_empty(s->volume, "spec.csi.driver");

    if (s->volume && !dc_json_label(s->volume, DC_LABEL_FILLABLE) &&
        dc_volume_is_private(s->volume, class, dc_driver_traits(driver)->isolates_volumes))
        return DC_STORAGE_PRIVATE;
    /*
     * Without the StorageClass, assume that a PV from a proxy PVC is its namespace's shared
     * directory.
     */
    return !class && dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_MADE_IN)
               ? DC_STORAGE_SHARED
               : DC_STORAGE_UNKNOWN;
}

struct dc_route dc_route_read(struct dc_view *view, const struct dc_observation *s)
{
    const json_t *class = dc_class_of(view, s->temporary_pvc);
    struct dc_route route;

    if (!parse_route(dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_ROUTE), &route))
        route = (struct dc_route){derive_supply(s->temporary_pvc), derive_writer(s),
                                  derive_storage(s, class)};
    /*
     * The storage type was recorded before provisioning. The PV may now show that it is a
     * separate disk, even if its StorageClass did not.
     */
    if (route.storage == DC_STORAGE_UNKNOWN && route.supply != DC_SUPPLY_STATIC &&
        dc_volume_is_private_disk(view, s->volume))
        route.storage = DC_STORAGE_PRIVATE;
    /*
     * The StorageClass may have been replaced since the route was recorded. Apply only changes
     * that protect the PV more.
     */
    if (dc_storage_of_class(view, class, false) == DC_STORAGE_SHARED)
        route.storage = DC_STORAGE_SHARED;
    if (route.storage == DC_STORAGE_PRIVATE &&
        dc_annotation_equals(s->volume, DC_ANNOTATION_PRIVATE, "false"))
        route.storage = DC_STORAGE_UNKNOWN;
    return route;
}
