// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/source_spec.h - validates a source's spec, and converts it into a gRPC
 * message for an agent.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/program/opts.h"
#include "base/text/json.h"
#include "base/volume/directory_name.h"
#include "bucket/object_url.h"
#include "decant/err.h"
#include "proto/decant.pb-c.h"
#include "registry/reference.h"
#include "shared/source_spec/credentials.h"

/*
 * Validates the spec of an Import, Upload or Clone for a PVC of the given volume mode. Fails
 * with DC_BAD_INPUT or DC_UNSUPPORTED, and mentions the field. This repeats the CRD's
 * validation, because an older CRD may be installed.
 */
int dc_source_check(const char *kind, const json_t *spec, bool block, struct dc_err *err);

/* Returns whether the source provides files for a file system rather than a disk image. */
bool dc_source_is_tree(const json_t *spec);

/*
 * Returns whether the node's container runtime pulls the image (pullMethod: node) for a worker
 * pod.
 */
bool dc_source_is_pulled_by_node(const json_t *spec);

/*
 * Returns whether the URL may be a one-time link, which must not be requested before the
 * download.
 */
bool dc_source_is_single_request(const json_t *spec);

/*
 * Returns whether the source has a host name without dots, which means a different Service in
 * each namespace.
 */
bool dc_source_references_service(const json_t *spec);

/* Returns an Import spec that is a shallow copy of an entry in spec.folders. */
json_t *dc_directory_spec_new(const json_t *directory);

#define DC_MAX_PATTERNS 32

/*
 * Storage for a Source message and its submessages. Its strings point into the spec and the
 * credentials.
 */
struct dc_source_message {
    Decant__V1alpha1__Source source;
    Decant__V1alpha1__ContentType content;
    bool device_nodes;
    Decant__V1alpha1__Exact exact;
    Decant__V1alpha1__DiskFile disk_file;
    Decant__V1alpha1__FileStat file, directory;
    Decant__V1alpha1__Connection connection;
    Decant__V1alpha1__HttpSource http;
    Decant__V1alpha1__BlankSource blank;
    Decant__V1alpha1__RegistrySource registry;
    char image[DC_REGISTRY_URL];
    char object[DC_OBJECT_URL_SIZE];
    Decant__V1alpha1__VolumeSource volume;
    char *header[2 * DC_MAX_HEADERS];
    Decant__V1alpha1__Files files;
    char *include[DC_MAX_PATTERNS], *exclude[DC_MAX_PATTERNS];
    char owner[48];
};
/* Sets the message's source to a volume on the same node. */
void dc_source_message_copy(const Decant__V1alpha1__Volume *volume,
                            struct dc_source_message *m);
/* Sets the message's source to a volume that another agent or worker serves. */
void dc_source_message_remote(Decant__V1alpha1__RemoteSource *remote,
                              struct dc_source_message *m);
/* The administrator's settings for proxies and for registries without TLS. */
struct dc_server_settings {
    /* The registries without TLS from the command line, as "HOST[:PORT]". */
    const struct dc_opt_list *plain_registries;
    /*
     * The CDIConfig, or NULL. It mirrors the CDI object, which only administrators can modify.
     */
    const json_t *config;
    /*
     * The user's namespace, whose NetworkPolicies apply, and in which host names without dots
     * are Services.
     */
    const char *ns;
};
/* Builds the Source message for a validated spec. `plain` may be NULL. */
void dc_source_message(const json_t *spec, const struct dc_credentials *c,
                       const struct dc_server_settings *plain, struct dc_source_message *m);

/* Storage for the messages of spec.folders. */
struct dc_directory_messages {
    struct dc_source_message source[DC_DIRECTORIES_MAX];
    Decant__V1alpha1__Folder directory[DC_DIRECTORIES_MAX], *list[DC_DIRECTORIES_MAX];
};
/*
 * Adds the entries of spec.folders, if any, to a message that dc_source_message() built from
 * the same spec.
 */
void dc_source_message_directories(const json_t *spec, const struct dc_credentials *c,
                                   const struct dc_server_settings *plain,
                                   struct dc_directory_messages *storage,
                                   struct dc_source_message *m);
/* Fails with DC_BAD_INPUT if the message is too large for a gRPC call. */
int dc_source_message_check(const struct dc_source_message *m, struct dc_err *err);
