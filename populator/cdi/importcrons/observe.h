// SPDX-License-Identifier: Apache-2.0
/* importcrons/observe.h - a DataImportCron, its poll, its images and its DataSource. Only reads. */
#pragma once
#include "importcrons/objects.h"
#include "importcrons/plan.h"
#include "kube/cache.h"
#include "spec/spec.h"

struct dc_ic_caches {
    const struct dc_kube_cache *crons, *datasources;
    const struct dc_kube_cache
        *images; /* DataVolumes with the label of a cron                 */
    const struct dc_kube_cache
        *polls; /* Imports with it                                      */
    const struct dc_kube_cache *claims; /* of the whole cluster*/
    const struct dc_kube_cache *clones;
    const struct dc_kube_cache *snapshots; /* VolumeSnapshots with the label of a cron */
    const struct dc_kube_cache *labelled;  /* claims with it                           */
    struct dc_dv_class_caches of_class;
    const struct dc_kube_cache *datavolumes, *volumes; /* of the whole cluster */
};

/* What is not in the cluster: of the last poll and the last attempt to create an image. "": nothing. */
struct dc_ic_memory {
    char source[DC_DIGEST_TEXT]; /* dc_ic_poll_key() of the polls */
    char poll_problem[DC_IC_TEXT_SIZE];
    char refusal[DC_IC_TEXT_SIZE];
    char datasource_refusal[DC_IC_TEXT_SIZE];
};

#define DC_IC_IMAGES 64 /* looked at in one go: when some are removed, more of them come */

/* Borrowed from the caches and the memory, until the loop runs again. */
struct dc_ic_observation {
    struct dc_ic_observed observed;
    const json_t *cron, *poll, *datasource;
    struct dc_dv_storage storage; /* of the claims of images */
    struct dc_ic_image images[DC_IC_IMAGES];
    char schedule_problem[DC_IC_TEXT_SIZE], taken[DC_IC_TEXT_SIZE];
    char digest[DC_DIGEST_TEXT], found[DC_DIGEST_TEXT];
    char image[DC_IC_IMAGE_NAME_SIZE]; /* that the digest leads to */
};

/* cron: from its cache. */
void dc_ic_observe(const struct dc_ic_caches *caches, const json_t *cron, int64_t now_s,
                   struct dc_ic_memory *memory, struct dc_ic_observation *ret);

/*
 * The VolumeSnapshot, if it is ready or all that there is, or else the DataVolume, or else a claim with the label of a cron
 * and without a DataVolume: earlier releases of CDI deleted theirs. NULL: there is none of them.
 */
const json_t *dc_ic_find_image(const struct dc_ic_caches *caches, const char *ns,
                               const char *name, enum dc_kube_kind *ret_kind);
