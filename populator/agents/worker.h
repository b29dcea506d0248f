// SPDX-License-Identifier: Apache-2.0
/*
 * agents/worker.h - the pod that fills or serves a volume whose driver agents may not call.
 *
 * It is made from the PodTemplate decant-worker, has the name of the hidden claim, and has a certificate for that
 * hidden claim alone in a Secret. If the source of a copy cannot be reached from the volume's node, a second pod, the
 * export pod, reads it where it is.
 *
 * Its status is kubelet's and the scheduler's; what kubelet cannot attach or mount is only in an Event. Their words are
 * passed on under one of our few reasons.
 */
#pragma once
#include "base/text/json.h"
#include "plan/observed_worker.h"
#include "registry/reference.h"
#include "runtime/certs/cert_rotation.h"
#include "runtime/frame/reconciler.h"
#include "runtime/frame/view.h"
#include "runtime/names.h"

/* QEMU's user in the images of KubeVirt, which finds disk.img as its own. */
#define DC_WORKER_UID 107

#define DC_WORKER_TEMPLATE "decant-worker"
/* The headless Service of deploy/gateway, in whose domain pods that take an upload have their names. */
#define DC_WORKER_SERVICE "decant-workers"

/* "worker-", the hidden claim's UID and the generation: the Secret's. */
#define DC_WORKER_SECRET_SIZE (DC_UID_SIZE + 32)
const char *dc_worker_secret_name(const char *hidden_uid, int64_t generation,
                                  char ret[DC_WORKER_SECRET_SIZE]);

/* "lend-" and the claim's UID: the export pod's, as long as the hidden claim's. */
#define DC_EXPORT_POD_NAME_SIZE DC_HIDDEN_CLAIM_NAME_SIZE
const char *dc_export_pod_name(const char *uid, char ret[DC_EXPORT_POD_NAME_SIZE]);

/* The PodTemplate; NULL: there is none. */
const json_t *dc_worker_template(struct dc_view *view);

/*
 * The same with the node placement, resources and pull Secrets of the CDIConfig, and the priority class of the user's claim.
 * Borrowed from the view, which has the kind CDIConfig. NULL also for no memory.
 */
const json_t *dc_worker_template_for(struct dc_view *view, const json_t *claim);
/* That which the claim asks for and may have; NULL: none. */
const char *dc_worker_priority_class(const json_t *claim);

/* Whether pods that copy have an fsGroup, to which kubelet gives the files of all writable volumes. */
bool dc_worker_regroups(const json_t *template);

struct dc_worker_spec {
    const json_t *template; /* the PodTemplate */
    const json_t *hidden;
    bool block;           /* The volume is a block device */
    bool archive;         /* files are unpacked, with their owners */
    bool device_nodes;    /* ... and device nodes among them */
    int64_t generation;   /* of the first fill in it */
    const json_t *copied; /* the PersistentVolume that the volume is a copy of; NULL: of none */
    const char *source_claim; /* by which the pod has that; NULL: the usual one */
    bool replays;  /* it is writable, for its journal, unless kubelet would change its owners */
    bool two_pods; /* an export pod reads that */
    bool exports;  /* this is the export pod */
    bool for_people; /* ... and serves a VolumeExport: hidden is the claim that it reads */
    /* What the node's container runtime pulls for it, "HOST/NAME@DIGEST"; "": nothing. */
    char image[DC_REFERENCE_TEXT];
    const char *architecture; /* of that image's machines; NULL: of any */
    bool mounts_image;        /* kubelet does; else it is a container of the pod */
    const json_t *others;     /* further hidden claims that it fills, an array; NULL: none */
    json_t *failed_nodes;     /* An object whose values are nodes to avoid, or NULL. */
};
/* The objects to create. DC_BAD_INPUT: the template has no container. */
int dc_worker_make(const struct dc_worker_spec *spec, json_t **ret, struct dc_err *err);
/* Asks the scheduler to prefer nodes other than spec->failed_nodes. False: no memory. */
bool dc_worker_avoid_failed_nodes(json_t *pod, const struct dc_worker_spec *spec);
/* Create that pod, which is stolen, on the nodes where it can have its volumes. */
void dc_worker_create(const struct dc_view *view, json_t *pod, struct dc_outcome *out);
/* It holds a key: dc_secret_wipe(). ca: as Secret decant-ca has it. DC_BAD_INPUT: it cannot sign. */
int dc_worker_secret(const struct dc_worker_spec *spec, const struct dc_rotation *ca,
                     uint64_t life_s, int64_t now_s, json_t **ret, struct dc_err *err);

/* 16 hex digits of the template's content; "": no memory. */
#define DC_WORKER_HASH_SIZE 17
void dc_worker_hash(const json_t *template, char ret[DC_WORKER_HASH_SIZE]);

/* A hidden claim's annotation "source", parsed. DC_CORRUPT: it is not there or cannot be read. */
int dc_hidden_claim_source(const json_t *hidden, json_t **ret, struct dc_err *err);

/* --- A container image that the node pulls --- */

/* Whether all nodes support image volumes, because the pod may run on any of them, and the PodTemplate allows it. */
bool dc_worker_mounts_images(struct dc_view *view, const json_t *template);
/* Add spec->image, which must be set, to the pod. False: no memory. */
bool dc_worker_add_image(json_t *pod, json_t *container, const struct dc_worker_spec *spec);

/* --- Whether it runs, and why not --- */

struct dc_worker_report {
    enum dc_worker_state state;
    bool outdated;      /* it waits, and the template is another one by now */
    const char *reason; /* static; "": nothing is wrong */
    char message[512];
};

/* template: the PodTemplate, or NULL. problem: of the latest Event about the pod, "" or NULL. */
void dc_worker_report(const json_t *pod, const json_t *template, const char *problem,
                      struct dc_worker_report *ret);
enum dc_worker_state dc_worker_state_of(const json_t *pod);
/* Whether its container has run. */
bool dc_worker_has_started(const json_t *pod);
/* For which it was made; 0: it does not say. */
int64_t dc_worker_generation(const json_t *pod);
