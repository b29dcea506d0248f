// SPDX-License-Identifier: Apache-2.0
/*
 * claims/worker.h - the pod that fills V, for drivers that agents may not call: made from the
 * PodTemplate decant-worker, named as P is, with a certificate for this P alone in a Secret. Of a copy
 * whose source cannot be reached from V's node there is a second one, the lender, which reads it there.
 */
#pragma once
#include "claims/observe.h"
#include "registry/reference.h"
#include "runtime/cert_rotation.h"

#define DC_WORKER_TEMPLATE "decant-worker"
/* The headless Service of deploy/gateway, in whose domain pods that take an upload have their names. */
#define DC_WORKER_SERVICE "decant-workers"

/* "worker-", P's UID and the generation: the Secret's. */
#define DC_WORKER_SECRET_SIZE (DC_UID_SIZE + 32)
const char *dc_worker_secret_name(const char *hidden_uid, int64_t generation,
                                  char ret[DC_WORKER_SECRET_SIZE]);

/* "lend-" and U's UID: the lender's, as long as P's. */
#define DC_EXPORT_POD_NAME_SIZE DC_HIDDEN_CLAIM_NAME_SIZE
const char *dc_export_pod_name(const char *uid, char ret[DC_EXPORT_POD_NAME_SIZE]);

/* The PodTemplate; NULL: there is none. */
json_t *dc_worker_template(const struct dc_kube_cache *templates);

/* Whether pods that copy have an fsGroup, to which kubelet gives the files of all writable volumes. */
bool dc_worker_regroups(const json_t *template);

struct dc_worker_spec {
    const json_t *template; /* the PodTemplate                                     */
    const json_t *hidden;
    bool block;               /* V is a block device                                     */
    bool archive;             /* files are unpacked, with their owners                   */
    bool device_nodes;        /* ... and device nodes among them                         */
    int64_t generation;       /* of the first fill in it                                 */
    const json_t *copied;     /* the PersistentVolume that V is a copy of; NULL: of none */
    const char *source_claim; /* by which the pod has that; NULL: the usual one */
    bool replays;  /* it is writable, for its journal, unless kubelet would change its owners */
    bool two_pods; /* a lender reads that                                     */
    bool exports;  /* this is the lender                                      */
    bool for_people; /* ... and serves a VolumeExport: hidden is the claim that it reads */
    /* What the node's container runtime pulls for it, "HOST/NAME@DIGEST"; "": nothing. */
    char image[DC_REFERENCE_TEXT];
    const char *architecture; /* of that image's machines; NULL: of any              */
    bool mounts_image;        /* kubelet does; else it is a container of the pod     */
    const json_t *others;     /* further hidden claims that it fills, an array; NULL: none */
};
/* The objects to create. DC_BAD_INPUT: the template has no container. */
int dc_worker_make(const struct dc_worker_spec *spec, json_t **ret, struct dc_err *err);
/* It holds a key: dc_secret_wipe(). ca: as Secret decant-ca has it. DC_BAD_INPUT: it cannot sign. */
int dc_worker_secret(const struct dc_worker_spec *spec, const struct dc_rotation *ca,
                     uint64_t life_s, int64_t now_s, json_t **ret, struct dc_err *err);

/* Both pods and the template as the plan sees them, in s->seen.worker; after P. Learns in e. */
void dc_observe_worker(struct dc_observation *s, struct dc_entry *e);
/* 16 hex digits of the template's content; "": no memory. */
#define DC_WORKER_HASH_SIZE 17
void dc_worker_hash(const json_t *template, char ret[DC_WORKER_HASH_SIZE]);
