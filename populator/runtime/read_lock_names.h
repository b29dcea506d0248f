// SPDX-License-Identifier: Apache-2.0
/* runtime/read_lock_names.h - the labels and annotations of shared/volumes/read_lock.h. */
#pragma once
#include "runtime/names.h"

#define DC_READ_FENCE_POLICY "decant-read-fence"

/* The label of a locked PV. Its value is the reader. */
#define DC_LABEL_READ_BY DC_PREFIX "read-by"
/* The node to attach a locked PV to. The reader removes this annotation to release the lock. */
#define DC_ANNOTATION_READ_ON DC_PREFIX "read-on"
/* The generation of the job for which the PV was locked. */
#define DC_ANNOTATION_READ_GENERATION DC_PREFIX "read-generation"
/* Describes the reader, for the message with which pods are denied. */
#define DC_ANNOTATION_READ_FOR DC_PREFIX "read-for"
/* Labels the VolumeAttachment of a PV that has a read lock. The value is the UID of the PV. */
#define DC_LABEL_READS_VOLUME DC_PREFIX "reads-volume"
