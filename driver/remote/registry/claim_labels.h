// SPDX-License-Identifier: Apache-2.0
/*
 * registry/claim_labels.h - what an image with a disk says of the machines for it, as labels of a claim. Pure.
 *
 * containerDisks name KubeVirt's instance type and preference in their environment, as CDI reads them:
 * INSTANCETYPE_KUBEVIRT_IO_DEFAULT_PREFERENCE=fedora is instancetype.kubevirt.io/default-preference.
 */
#pragma once
#include <stddef.h>

#include "base/json.h"

/* Of an image's config: "KEY=VALUE\n" for each, without those that Kubernetes would refuse, or that find no room. */
void dc_oci_claim_labels(const json_t *config, char *ret, size_t cap);
