// SPDX-License-Identifier: Apache-2.0
/*
 * claims/source.h - an Import's spec, what it names in its namespace, and the source that an
 * agent is given. Credentials live in memory, for one fill, and are overwritten when it ends.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/json.h"
#include "base/opts.h"
#include "bucket/object_url.h"
#include "decant/err.h"
#include "proto/decant.pb-c.h"
#include "registry/reference.h"

#define DC_MAX_HEADERS 16 /* of one source, extra and secret ones alike */

/* Values that came from Secrets and ConfigMaps. Owned, NULL where there is none. Never logged. */
struct dc_credentials {
    char *user, *password;
    char *ca_pem;
    char *header[DC_MAX_HEADERS];
    size_t n_headers;
    json_t *stage, *publish;               /* of V's driver: objects of texts; NULL: none */
    json_t *copied_stage, *copied_publish; /* of the driver of what is copied */
};
void dc_credentials_done(struct dc_credentials *c); /* overwrites, frees, zeroes */

/*
 * Whether this version can use the spec of a source of that kind ("Import", ...) for a claim of
 * this volumeMode: DC_BAD_INPUT or DC_UNSUPPORTED say why not, naming the field. What the API server's validation has refused before is refused here again: an older
 * CRD may be installed.
 */
int dc_source_check(const char *kind, const json_t *spec, bool block, struct dc_err *err);

/* Whether the container runtime of a node is to pull its image, for a pod there that fills. */
bool dc_source_node_pulls(const json_t *spec);
enum dc_needs_kind {
    DC_NEEDS_LOGIN,
    DC_NEEDS_CA,
    DC_NEEDS_HEADERS,
    DC_NEEDS_STAGE,        /* of the PersistentVolume, for its driver's node plugin */
    DC_NEEDS_PUBLISH,      /* the same */
    DC_NEEDS_COPIED_STAGE, /* of the PersistentVolume that is copied */
    DC_NEEDS_COPIED_PUBLISH,
};
/* An object that the source, or the volume, names. Strings are borrowed from there. */
struct dc_need {
    enum dc_needs_kind kind; /* CA: a ConfigMap; all others: a Secret */
    const char *name;
    const char *ns;    /* NULL: U's */
    const char *image; /* LOGIN and CA, of a registry: its url; NULL: of others */
    const char *field; /* LOGIN and CA: "spec.s3"; NULL: "spec.http"            */
};
#define DC_MAX_NEEDS (DC_MAX_HEADERS + 6)
/* What has to be read before the source can be used; how many. spec has been checked. */
size_t dc_source_needs(const json_t *spec, struct dc_need ret[DC_MAX_NEEDS]);
/*
 * What its driver needs beside that, to be filled or to be copied; volume NULL: nothing. n are in ret
 * already; the new count.
 */
size_t dc_volume_needs(const json_t *volume, bool copied, struct dc_need ret[DC_MAX_NEEDS],
                       size_t n);

/*
 * Take from object (a Secret or ConfigMap) what the need is for. DC_NOT_FOUND: a key is not in
 * it. DC_BAD_INPUT: it cannot be used; the text names object and key, never a value.
 */
int dc_credentials_take(struct dc_credentials *c, const struct dc_need *need,
                        const json_t *object, struct dc_err *err);

/* The message for an agent, borrowing from spec and credentials. Storage for it is in *m. */
struct dc_source_message {
    Decant__V1alpha1__Source source;
    Decant__V1alpha1__ContentType content;
    bool device_nodes;
    Decant__V1alpha1__Exact exact;
    Decant__V1alpha1__DiskFile disk_file;
    Decant__V1alpha1__FileStat file, directory;
    Decant__V1alpha1__HttpSource http;
    Decant__V1alpha1__BlankSource blank;
    Decant__V1alpha1__RegistrySource registry;
    char image[DC_REGISTRY_URL];
    char object[DC_OBJECT_URL];
    Decant__V1alpha1__VolumeSource volume;
    char *header[2 * DC_MAX_HEADERS];
};
/* In m: a copy of that volume. */
void dc_source_message_copy(const Decant__V1alpha1__Volume *volume,
                            struct dc_source_message *m);
/* The same of one that is lent. */
void dc_source_message_remote(Decant__V1alpha1__RemoteSource *remote,
                              struct dc_source_message *m);
/* Registries that an administrator lets be read without TLS, "HOST[:PORT]". */
struct dc_plain_registries {
    const struct dc_opt_list *given; /* by option */
    /* The CDIConfig, or NULL. It repeats what is in the CDI object, which only an administrator may write. */
    const json_t *config;
};
/* plain: NULL: none. */
void dc_source_message(const json_t *spec, const struct dc_credentials *c,
                       const struct dc_plain_registries *plain, struct dc_source_message *m);
