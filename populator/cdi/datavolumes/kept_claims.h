// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/kept_claims.h - claims stay when the kind DataVolume is deleted.
 *
 * Kubernetes deletes all DataVolumes with their CRD, and then the claims that they own. So a DataVolume with a claim
 * has a finalizer, which the controller of DataVolumes sets and this one removes:
 *
 *     a DataVolume is deleted -> read the CRD -> it is being deleted: take the owner reference off the claim
 *         -> remove the finalizer
 *
 * It is a controller of its own because the roles of deploy/cdi go with the CRD, or with a value of the chart. It needs
 * only those of deploy/rbac.
 *
 * After --release-claims nobody is left to remove the finalizer, so "orphan" takes its place, which the garbage collector
 * serves. That counts for deletions without a propagation policy, as those of a CRD's objects are (apiextensions-apiserver,
 * pkg/controller/finalizer). It is no substitute otherwise: the claim of a deleted virtual machine stays, too.
 */
#pragma once
#include "runtime/controller.h"

extern const struct dc_controller dc_kept_claims_controller; /* without settings */
