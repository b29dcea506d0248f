// SPDX-License-Identifier: Apache-2.0
/* importcrons/observe.h - what there is of a DataImportCron, its poll, its images and its DataSource. */
#pragma once
#include "importcrons/images.h"

/* What is not in the cluster: of the last poll and the last requests. "": nothing. */
struct dc_ic_memory {
    int64_t polled_s; /* when this process began its last poll; 0: never */
    char poll_problem[DC_IC_TEXT_SIZE];
    char refusal[DC_IC_TEXT_SIZE];
    char datasource_refusal[DC_IC_TEXT_SIZE];
    char poll_refusal[DC_IC_TEXT_SIZE]; /* to note what it found, or to end it */
    char removal_refusal[DC_IC_TEXT_SIZE];
    bool poll_gives_way; /* the last request was about it, and was refused */
};

/* Borrowed from the view and the memory. */
struct dc_ic_observation {
    struct dc_ic_observed observed;
    const json_t *cron, *poll, *datasource;
    /* The PVC or VolumeSnapshot that a new image is cloned from. NULL: it is imported. */
    const json_t *origin;
    struct dc_dv_storage storage; /* of the claims of images */
    struct dc_ic_image images[DC_IC_IMAGES];
    struct dc_err schedule_problem;
    char taken[DC_IC_TEXT_SIZE];
    char source[DC_DIGEST_TEXT]; /* dc_ic_poll_key() of its polls */
    char digest[DC_DIGEST_TEXT], found[DC_DIGEST_TEXT];
    char image[DC_IC_IMAGE_NAME_SIZE]; /* that the digest leads to */
};

void dc_ic_observe(struct dc_view *v, const json_t *cron, struct dc_ic_memory *memory,
                   struct dc_ic_observation *ret);
