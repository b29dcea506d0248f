// SPDX-License-Identifier: Apache-2.0
/* runtime/reader_names.h - the names that belong to reader pods. See shared/reader_pod. */
#pragma once
#include "runtime/names.h"

/*
 * The anchor's UID follows. The policy decant-readers reserves these names for the controller.
 */
#define DC_READER_PREFIX "decant-reader-"
/* The value of the label app.kubernetes.io/name, and the name of the container. */
#define DC_READER_APP  "decant-reader"
#define DC_READER_PORT 9443

/* On an anchor, and repeated on its pod: which PVC to read, and how. */
#define DC_ANNOTATION_READER_REQUEST DC_PREFIX "reader-request"
/* On an anchor: how far that request has got. */
#define DC_ANNOTATION_READER_STATE DC_PREFIX "reader-state"
