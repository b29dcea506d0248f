// SPDX-License-Identifier: Apache-2.0
/* runtime/cdi_names.h - the annotations of CDI that its clients set, or wait for. */
#pragma once

/*
 * Annotations on a PVC that receives a virtctl upload. Decant has no upload pod, and emulates
 * its state; see uploadtargets/controller.c.
 */
#define DC_ANNOTATION_CDI_TARGET    "cdi.kubevirt.io/storage.upload.target"
#define DC_ANNOTATION_CDI_CONTENT   "cdi.kubevirt.io/storage.contentType"
#define DC_ANNOTATION_CDI_POD_READY "cdi.kubevirt.io/storage.pod.ready"
#define DC_ANNOTATION_CDI_POD_PHASE "cdi.kubevirt.io/storage.pod.phase"
/*
 * Annotations with which a PVC requests an import or clone. The first is a key prefix.
 * DC_ANNOTATION_CDI_CLONE_DONE becomes "true" when the clone is complete.
 */
#define DC_ANNOTATION_CDI_IMPORT        "cdi.kubevirt.io/storage.import."
#define DC_ANNOTATION_CDI_CLONE         "k8s.io/CloneRequest"
#define DC_ANNOTATION_CDI_CLONE_DONE    "k8s.io/CloneOf"
#define DC_ANNOTATION_CDI_PREALLOCATION "cdi.kubevirt.io/storage.preallocation.requested"
/* Annotations that Decant sets for CDI's clients once a PVC is populated. */
#define DC_ANNOTATION_CDI_PROGRESS    "cdi.kubevirt.io/storage.populator.progress"
#define DC_ANNOTATION_CDI_CLONE_PHASE "cdi.kubevirt.io/clonePhase"
/* Annotation on a PVC: the PriorityClass of its worker pod. */
#define DC_ANNOTATION_CDI_PRIORITY "cdi.kubevirt.io/storage.pod.priorityclassname"
/*
 * Annotation on a DataVolume whose PVC is created by something else, such as a restore. Its
 * source is not read.
 */
#define DC_ANNOTATION_CDI_PRE_POPULATED "cdi.kubevirt.io/storage.prePopulated"
/* Annotation on a pre-populated PVC: the name of the DataVolume that should adopt it. */
#define DC_ANNOTATION_CDI_POPULATED_FOR "cdi.kubevirt.io/storage.populatedFor"

/* The APIService and the webhook through which the API server calls the gateway. */
#define DC_UPLOAD_API_SERVICE "v1beta1.upload.cdi.kubevirt.io"
#define DC_UPLOAD_WEBHOOK     "decant-upload-targets"

/* The name of the only CDIConfig. */
#define DC_CDI_CONFIG_NAME "config"
