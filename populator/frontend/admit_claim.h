// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/admit_claim.h - claims for which clients of CDI name no source, but mark them with annotations: those that virtctl
 * image-upload creates or takes, and those that import an image or clone a claim. Pure.
 *
 * Nobody can name a source later: the API server asks here while such a claim is created. The source becomes an Upload of
 * the claim's own name, or an Import or Clone that no user has named. The controller creates it; it finds the claim by a label. A
 * claim that exists already and has another source, or none, cannot be marked for an upload.
 */
#pragma once
#include "base/json.h"

#define DC_GW_UPLOAD_TARGETS \
    "/upload-targets" /* the path, as in deploy/cdi/virtctl/webhook.yaml */

/* The answer to an AdmissionReview of admission.k8s.io/v1. NULL: it is none, or no memory. */
json_t *dc_gw_admit_claim(const json_t *review);
