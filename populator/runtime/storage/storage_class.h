// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/storage_class.h - what a StorageClass says of how its volumes have to be
 * asked for.
 *
 * A provisioner without CSI gives a claim an empty volume, whatever its dataSourceRef says. So
 * our claims name a front class, which nobody provisions, and only their hidden claims name the
 * class behind it. A class may be NULL in all of these functions.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "runtime/names.h"

struct dc_view;

/* deploy/rbac/admission-classes.yaml has these two as well. */
#define DC_FRONT_PROVISIONER DC_PREFIX "front"
#define DC_FRONT_SUFFIX      "-decant"
#define DC_CLASS_NAME_SIZE   (254 + sizeof DC_FRONT_SUFFIX)

/* Annotations by which an administrator decides what a class's driver and parameters do not. */
#define DC_NOTE_PER_TENANT          DC_PREFIX "provision-in-namespace"
#define DC_NOTE_ZEROED              DC_PREFIX "reads-as-zeros"
#define DC_NOTE_ZERO_BEYOND_IMAGE   DC_PREFIX "zero-beyond-image"
#define DC_NOTE_EXACT_RESTORES      DC_PREFIX "exact-restores"
#define DC_NOTE_BACKGROUND_RESTORES DC_PREFIX "background-restores"
#define DC_NOTE_FILL_MODE           DC_PREFIX "fill-mode" /* "direct" or "worker" */

/* On a PVC, for local-path-provisioner: "local" requests a PV to which fsGroup applies. */
#define DC_NOTE_VOLUME_TYPE "volumeType"

#define DC_NOTE_CLONE_STRATEGY "cdi.kubevirt.io/clone-strategy"
#define DC_NOTE_DEFAULT_CLASS  "storageclass.kubernetes.io/is-default-class"

/*
 * The newest class with this annotation, and of those the first by name, as Kubernetes chooses
 * (pkg/volume/util/storageclass.go, GetDefaultClass). NULL: there is none.
 */
const json_t *dc_default_class(const json_t *classes, const char *note);

/* Whether the annotation is this word, in any case of letters. */
bool dc_is_declared(const json_t *object, const char *note, const char *word);
/* An annotation that is "true" or "false"; `otherwise` if it is neither. */
bool dc_declared_or(const json_t *object, const char *note, bool otherwise);

/* Whether an administrator has exempted the space beyond an image from zeroing. */
static inline bool dc_class_exempts_tail(const json_t *class)
{
    return dc_is_declared(class, DC_NOTE_ZERO_BEYOND_IMAGE, "false");
}

/* A format for the command that does so, which takes the name of the StorageClass. */
#define DC_EXEMPT_TAIL_COMMAND \
    "kubectl annotate --overwrite storageclass %s " DC_NOTE_ZERO_BEYOND_IMAGE "=false"

/* Drivers take the name of a parameter in any case of letters. NULL: it is not set. */
const char *dc_class_parameter(const json_t *class, const char *name);
/* The file system that the class names, else ext4, which is the default of most drivers. */
const char *dc_class_fs_type(const json_t *class);

/* ceph-csi takes every spelling that Go's ParseBool does, so any other than "false" counts. */
bool dc_parameter_is_on(const char *value);

/* --- Who fills and reads the volumes --- */

enum dc_fill_mode {
    DC_MODE_WORKER,
    DC_MODE_KNOWN,  /* agents, and worker pods where that fails */
    DC_MODE_LISTED, /* agents in any case, as an administrator has said so */
};

struct dc_driver_trust {
    bool bundled;             /* it has agents of its own */
    bool listed, listed_only; /* by the controller's options */
    bool known;               /* to serve agents as it serves kubelet */
};

enum dc_fill_mode dc_class_fill_mode(const json_t *class, struct dc_driver_trust driver);

/* --- Classes without CSI --- */

/* Whether administrators make its volumes by hand. */
bool dc_class_is_static(const json_t *class);
/* Whether the provisioner has a name that no CSI driver can have. */
bool dc_class_lacks_csi(const json_t *class);
/* The name of the class behind a front class; NULL: this is no front class. */
const char *dc_class_behind(const json_t *class);
const char *dc_front_name(const char *class, char ret[DC_CLASS_NAME_SIZE]);

/* The view has the kind StorageClass, here and below. */
bool dc_class_needs_front(struct dc_view *view, const json_t *class);
/* The name of the class in which a claim's volume is made. NULL: the claim names none. */
const char *dc_claim_class_name(struct dc_view *view, const json_t *claim);
/* That class, also of a PersistentVolume; NULL: there is none. */
const json_t *dc_class_of(struct dc_view *view, const json_t *claim);

/* --- Classes that depend on the claim --- */

/* Whether a parameter's value has a template for the claim's namespace. */
bool dc_names_namespace(const char *value);
/* Whether the driver has to see the user's namespace: for a directory, a tag or a key. */
bool dc_class_is_per_tenant(const json_t *class);
/* Whether even a temporary volume is of no use without the Secrets of that namespace. */
bool dc_class_has_tenant_keys(const json_t *class);
/* Whether it names a Secret that no claim of ours can have; ret says by what, "KEY: VALUE". */
bool dc_class_names_claim(const json_t *class, char *ret, size_t size);
/* Whether the provisioner or a template reads this key of a PVC's "labels" or "annotations". */
bool dc_class_reads(const json_t *class, const char *where, const char *key);
