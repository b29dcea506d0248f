// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/observe.h - observes a DataImportCron, its poll, its images and its DataSource.
 */
#pragma once
#include "importcrons/images.h"

/*
 * In-memory results of the last poll and requests. Error strings are "" if there was no error.
 */
struct dc_ic_memory {
    int64_t polled_s; /* When this process last started a poll, or 0. */
    char poll_problem[DC_IC_TEXT_SIZE];
    char refusal[DC_IC_TEXT_SIZE];
    char datasource_refusal[DC_IC_TEXT_SIZE];
    /* The error from recording a poll's result or deleting its Import. */
    char poll_refusal[DC_IC_TEXT_SIZE];
    char removal_refusal[DC_IC_TEXT_SIZE];
    /* The API server rejected the last request, which concerned polling the source. */
    bool poll_gives_way;
};

/* The plan's input. Pointers are borrowed from the view and from struct dc_ic_memory. */
struct dc_ic_observation {
    struct dc_ic_observed observed;
    const json_t *cron, *poll, *datasource;
    /* The PVC or VolumeSnapshot to clone the new image from, or NULL to import it. */
    const json_t *origin;
    struct dc_dv_storage storage; /* The StorageClass and profile for new images. */
    struct dc_err schedule_problem;
    char taken[DC_IC_TEXT_SIZE];
    char source[DC_DIGEST_TEXT]; /* The source's dc_ic_poll_key(). */
    char digest[DC_DIGEST_TEXT], found[DC_DIGEST_TEXT];
    char image[DC_IC_IMAGE_NAME_SIZE]; /* The name of the image for `digest`. */
};

void dc_ic_observe(struct dc_view *v, const json_t *cron, struct dc_ic_memory *memory,
                   struct dc_ic_observation *ret);
