// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/plan.h - a pure function that decides a DataImportCron's next action and
 * conditions.
 *
 * 1. Poll: create an Import, record the digest from its status, and delete it.
 *    DataImportCrons with the same source share a poll.
 * 2. For a new digest, create an image: a DataVolume pinned to that digest.
 * 3. When it is complete, point the DataSource to it, and delete the least recently used
 *    images.
 *
 * If the StorageProfile asks for snapshots, the image is then converted to a VolumeSnapshot,
 * and back if it asks for PVCs again. The old form is deleted only after the DataSource has
 * moved.
 *
 * A name does not guarantee content, so imports are pinned to their version, and another form
 * of a stored version is cloned from the first. An existing image is reused, as when a tag
 * moves back. Conditions and reasons match CDI's, which dashboards read
 * (pkg/controller/dataimportcron-conditions.go).
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "runtime/planned_condition.h"
#include "runtime/schedule/schedule.h"

enum dc_ic_step {
    DC_IC_STEP_UNKNOWN,
    DC_IC_WAITING,
    DC_IC_RUNNING,
    DC_IC_FAILED,
    DC_IC_COMPLETE
};

/* Why an unfinished image cannot get its data. */
enum dc_ic_obstacle {
    DC_IC_NO_OBSTACLE,
    DC_IC_SOURCE_CHANGED, /* The source offers a different version. */
    DC_IC_ORIGIN_DELETED, /* The stored image that it clones is gone. */
};

/*
 * One version of a golden image: a DataVolume, PVC or VolumeSnapshot, which share its name.
 * Strings are borrowed.
 */
struct dc_ic_image {
    const char *name;
    /* When it last became the current image, in RFC 3339 so that strings sort by time. */
    const char *used;
    const char *problem; /* Why the import or snapshot failed, or "". */
    enum dc_ic_step step;
    bool deleting;
    bool needed; /* A pending clone or another DataSource references the image. */
    /* The image may hold data even if incomplete: it is restored, stale or somebody else's. */
    bool may_have_data;
    bool snapshot;
    bool has_claim;    /* For a snapshot: its DataVolume also exists. */
    bool needs_claim;  /* For a snapshot: deleting its PVC's volume may destroy it. */
    bool has_snapshot; /* For a DataVolume: it has a snapshot that is unready or unwanted. */
    /* The creation time of an import with a checksum that failed permanently, or 0. */
    int64_t rejected_s;
    enum dc_ic_obstacle obstacle;
};

enum dc_ic_poll {
    DC_IC_POLL_NONE,
    DC_IC_POLL_RUNNING, /* Includes a failed poll that is being retried. */
    DC_IC_POLL_FOUND,   /* The poll has a digest. */
    DC_IC_POLL_ENDING,
};

enum dc_ic_datasource {
    DC_IC_DATASOURCE_UNKNOWN,
    DC_IC_NO_DATASOURCE,
    DC_IC_OWN,
    DC_IC_UNMANAGED,  /* It has no DataImportCron label, so somebody else manages it. */
    DC_IC_OTHER_CRON, /* Another existing DataImportCron manages it. */
};

/*
 * The observed state of a DataImportCron. Strings are borrowed, and "" when absent unless
 * noted. Times are Unix seconds, and 0 when absent.
 */
struct dc_ic_observed {
    int64_t now_s;
    struct dc_schedule schedule;
    const char *schedule_problem;
    unsigned spread;     /* The poll jitter, in thousandths of the maximum. */
    bool image_stream;   /* The source is an OpenShift ImageStream, which is unsupported. */
    int64_t last_poll_s; /* When the last successful poll started. */
    int64_t created_s;   /* When the DataImportCron was created. */
    int64_t asked_s;     /* The nextCronTime annotation requests a poll at this time. */
    /* The source is a PVC. The digest derives from its UID, and nothing is polled. */
    bool follows_claim;
    const char *digest; /* The desired image's digest. */
    /* The desired digest is the one that the last poll found. False during a rollback. */
    bool digest_was_polled;
    struct {
        enum dc_ic_poll state;
        bool shared; /* Another DataImportCron owns the poll and deletes it. */
        /*
         * The API server is rejecting the poll's requests, so one action on the images runs
         * before the next retry.
         */
        bool gives_way;
        int64_t begun_s;
        const char *digest, *problem;
    } poll;
    struct {
        enum dc_ic_datasource state;
        /* The DataSource's name, and the DataImportCron in its label. */
        const char *name, *cron;
        const char *image; /* The image that the DataSource points to. */
        bool snapshot;     /* The DataSource points to a VolumeSnapshot. */
        /* The error from the last attempt to update the DataSource, or NULL. */
        const char *refusal;
    } datasource;
    bool has_image; /* An image with the desired digest exists, and `image` describes it. */
    struct dc_ic_image image;
    const struct dc_ic_image *images; /* All images that this DataImportCron owns. */
    size_t n_images;
    bool name_taken;             /* An unrelated object has the image's name; see `refusal`. */
    const char *refusal;         /* Why the image could not be created. */
    const char *removal_refusal; /* The error from deleting an old image, or NULL. */
    bool wants_snapshots;        /* The StorageProfile asks for images as VolumeSnapshots. */
    bool lacks_class;  /* Snapshots are wanted, but there is no VolumeSnapshotClass. */
    bool wants_claims; /* The StorageProfile asks for images as PVCs. */
    bool lacks_claim;  /* PVCs are wanted, but the image exists only as a snapshot. */
    bool keeps_all;    /* spec.garbageCollect is Never. */
    unsigned keep;
};

enum dc_ic_action {
    DC_IC_NO_ACTION,
    DC_IC_START_POLL,
    DC_IC_WRITE_DIGEST,
    DC_IC_END_POLL,
    DC_IC_CREATE_DATASOURCE,
    DC_IC_CREATE_IMAGE,
    DC_IC_CREATE_SNAPSHOT,
    DC_IC_TOUCH_IMAGE, /* Update the last-use time of an image that becomes current again. */
    DC_IC_MOVE_DATASOURCE,
    DC_IC_REMOVE_IMAGE,
    DC_IC_REMOVE_CLAIM, /* Delete the DataVolume of an image that has a snapshot. */
};

#define DC_IC_TEXT_SIZE 768

struct dc_ic_plan {
    enum dc_ic_action action;
    const char *victim; /* The image to delete, for the REMOVE actions. */
    int64_t wake_s; /* When to reconcile again, or DC_SCHEDULE_NEVER to wait for an event. */
    int64_t last_poll_s; /* For status.lastExecutionTimestamp. */
    int64_t next_poll_s; /* The next scheduled poll, or DC_SCHEDULE_NEVER. */
    struct dc_planned_condition progressing, up_to_date;
    const char *warning; /* The reason of a warning event with the message `event`, or NULL. */
    const char *event;
};

/* Returns when the next poll is due, or DC_SCHEDULE_NEVER. */
int64_t dc_ic_poll_due(const struct dc_ic_observed *o);

/* Decides the next action. *ret borrows from `o`, and ret->event may point into *ret. */
void dc_ic_plan_next(const struct dc_ic_observed *o, struct dc_ic_plan *ret);
