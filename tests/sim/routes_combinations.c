// SPDX-License-Identifier: Apache-2.0
/* sim/routes_combinations.c - lists and names the legal combinations. */
#include <stdio.h>

#include "base/num.h"
#include "sim/routes.h"

#define KEY_IN(ns) \
    "encrypted: 'true', " SIM_KEY_SECRET "-name: key, " SIM_KEY_SECRET "-namespace: '" ns "'"
#define SUBDIR(rest) "subDir: '${pvc.metadata.namespace}" rest "'"

static const struct storage storages[] = {
    {PROVISIONED, "disk", ORDINARY, ""},
    {PROVISIONED, "local-disk", ORDINARY | NODE_LOCAL, ""},
    {PROVISIONED, "unknown-driver", DIRECTORIES, ""},
    {PROVISIONED, "class-key", ORDINARY | ENCRYPTED, KEY_IN("decant-system")},
    {PROVISIONED, "lazy-copies", ORDINARY, "lazyCopies: 'true'"},
    {DEFERRED, "disk", ORDINARY, ""},
    {DEFERRED, "local-disk", ORDINARY | NODE_LOCAL, ""},
    {TENANT, "namespace-key", ORDINARY | ENCRYPTED, KEY_IN("${pvc.namespace}")},
    {TENANT, "pvc-directory", DIRECTORIES, SUBDIR("/${pvc.metadata.name}")},
    {TENANT, "namespace-directory", DIRECTORIES | SHARED | TARGET_ONLY, SUBDIR("")},
    {TENANT, "occupied-directory", DIRECTORIES | SHARED | OCCUPIED | TARGET_ONLY, SUBDIR("")},
    {FRONT, "pv-directory", ORDINARY | DIRECTORIES | NODE_LOCAL, ""},
    {FRONT, "pvc-directory", ORDINARY | DIRECTORIES | NODE_LOCAL | TARGET_ONLY,
     "pathPattern: '{{ .PVC.Namespace }}/{{ .PVC.Name }}/'"},
    {STATIC, "disk", TARGET_ONLY, ""},
    {SPARE, "disk", ORDINARY, ""},
    {SPARE, "pvc-directory", DIRECTORIES, SUBDIR("/${pvc.metadata.name}")},
};

static const char *const supplies[] = {"provisioned", "deferred", "tenant",
                                       "front",       "static",   "spare"};
static const char *const writers[WRITERS] = {"agent",  "bundle",         "two-agents",
                                             "worker", "shared-worker",  "two-workers",
                                             "reader", "driver-restore", "driver-clone"};
static const char *const sources[SOURCES] = {
    "http", "upload", "pvc", "pvc-in-use", "snapshot", "export-pvc", "export-snapshot"};
static const char *const incidents[INCIDENTS] = {
    "finish",           "upgrade",          "retry",        "edit-source",
    "delete-pvc",       "delete-temporary", "delete-class", "delete-class-and-pvc",
    "delete-namespace", "lose-node",        "restore-etcd", "recreate-objects",
    "restore-namespace"};

bool has_trait(const struct combination *c, enum storage_trait trait)
{
    return (c->storage->traits & trait) != 0;
}

bool uses_workers(const struct combination *c)
{
    return c->writer == WORKER || c->writer == SHARED_WORKER || c->writer == TWO_WORKERS ||
           c->writer == WORKER_WITH_READER;
}

bool uses_driver(const struct combination *c)
{
    return c->writer == DRIVER_RESTORE || c->writer == DRIVER_CLONE;
}

bool uses_two_nodes(const struct combination *c)
{
    return c->writer == TWO_AGENTS || c->writer == TWO_WORKERS;
}

bool is_export(const struct combination *c)
{
    return c->source == EXPORT_PVC || c->source == EXPORT_SNAPSHOT;
}

static bool is_legal_supply(const struct combination *c)
{
    switch (c->storage->supply) {
    case PROVISIONED:
        return c->source != UPLOAD;
    case DEFERRED:
        return c->source == UPLOAD;
    case FRONT:
        return uses_workers(c) && (has_trait(c, TARGET_ONLY) ||
                                   (c->source != SNAPSHOT && c->source != EXPORT_SNAPSHOT));
    case STATIC:
        return uses_workers(c) && c->retain;
    case SPARE:
        return (c->source == HTTP || c->source == PVC) &&
               (c->writer == AGENT || c->writer == WORKER || c->writer == WORKER_WITH_READER);
    case TENANT:
        break;
    }
    return true;
}

static bool is_legal_writer(const struct combination *c)
{
    const bool from_claim = c->source == PVC || c->source == PVC_IN_USE;

    switch (c->writer) {
    case SHARED_WORKER:
        return c->source == HTTP && !has_trait(c, SHARED);
    case TWO_AGENTS:
    case TWO_WORKERS:
        return c->source == PVC;
    case WORKER_WITH_READER:
        return from_claim;
    case DRIVER_RESTORE:
        return !has_trait(c, TARGET_ONLY) &&
               (c->source == SNAPSHOT || (from_claim && c->storage->supply != TENANT));
    case DRIVER_CLONE:
        return !has_trait(c, TARGET_ONLY) && from_claim;
    case AGENT:
    case BUNDLE:
    case WORKER:
    case WRITERS:
        break;
    }
    return true;
}

static bool is_legal(const struct combination *c)
{
    /* An export has no target PVC, and its source cannot be edited. */
    if (is_export(c) && (has_trait(c, TARGET_ONLY) || c->incident == EDIT_SOURCE ||
                         c->incident == DELETE_PVC || c->incident == DELETE_CLASS_AND_PVC))
        return false;
    /* A namespace's shared directory is not empty after a restore, or is deleted too late. */
    if (c->incident == RESTORE_NAMESPACE && (is_export(c) || has_trait(c, SHARED)))
        return false;
    return !(c->block && has_trait(c, DIRECTORIES)) && is_legal_supply(c) && is_legal_writer(c);
}

static unsigned take_digit(size_t *number, unsigned base)
{
    const unsigned digit = (unsigned)(*number % base);

    *number /= base;
    return digit;
}

bool get_next_combination(size_t *cursor, struct combination *ret)
{
    do {
        size_t rest = (*cursor)++;

        ret->incident = take_digit(&rest, INCIDENTS);
        ret->retain = take_digit(&rest, 2);
        ret->block = take_digit(&rest, 2);
        ret->source = take_digit(&rest, SOURCES);
        ret->writer = take_digit(&rest, WRITERS);
        if (rest >= DC_LEN(storages))
            return false;
        ret->storage = &storages[rest];
    } while (!is_legal(ret));
    (void)snprintf(ret->name, sizeof ret->name, "%s/%s/%s/%s/%s/%s/%s",
                   supplies[ret->storage->supply], ret->storage->name, writers[ret->writer],
                   sources[ret->source], ret->block ? "Block" : "Filesystem",
                   ret->retain ? "Retain" : "Delete", incidents[ret->incident]);
    return true;
}

unsigned draw_number(const struct combination *c, unsigned long seed, const char *purpose,
                     unsigned below)
{
    char text[256];
    uint64_t hash = 0;

    (void)snprintf(text, sizeof text, "%lu %s %s", seed, purpose, c->name);
    for (const char *at = text; *at; at++) {
        hash = (hash + (unsigned char)*at) * UINT64_C(0x9e3779b97f4a7c15);
        hash ^= hash >> 32;
    }
    return (unsigned)(hash % below);
}
