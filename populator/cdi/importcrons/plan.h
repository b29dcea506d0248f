// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/plan.h - what happens next to a DataImportCron, and what its status says. A pure function.
 *
 *     it is time -> poll: create an Import -> its status has the digest -> write it down -> delete the Import
 *         crons with the same source that are due, too, only write it down
 *     the digest is new -> create an image: a DataVolume that is pinned to the digest
 *         -> complete -> the DataSource names it -> remove images that have not been used for longest
 *     where the StorageProfile wants snapshots: the DataSource names the claim -> take a VolumeSnapshot -> ready -> the
 *         DataSource names that -> remove the DataVolume, and its claim with it
 *     where it wants claims again: restore the snapshot -> the DataSource names the claim -> remove the snapshot
 *
 * A name does not prove an image's content. An import is therefore pinned to its version, and a second form of a stored
 * version is cloned from the first.
 *
 * An image that is there already is used again, which is what happens when a tag moves back. Conditions and reasons are
 * those of CDI, as dashboards read them (pkg/controller/dataimportcron-conditions.go).
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "runtime/schedule/schedule.h"

enum dc_ic_step { DC_IC_WAITING, DC_IC_RUNNING, DC_IC_FAILED, DC_IC_COMPLETE };

/* Why an unfinished image cannot get its data. */
enum dc_ic_obstacle {
    DC_IC_NO_OBSTACLE,
    DC_IC_SOURCE_CHANGED, /* the source offers another version */
    DC_IC_ORIGIN_DELETED, /* the stored image that it clones is gone */
};

/* A DataVolume of the cron (images.h), or a VolumeSnapshot, which has the name of its DataVolume. Texts are borrowed. */
struct dc_ic_image {
    const char *name;
    const char *used; /* when it became the current one; RFC 3339, so later times are greater */
    const char *problem; /* FAILED: why */
    enum dc_ic_step step;
    bool deleting;
    bool needed; /* somebody is reading it, waits to, or names it in another DataSource */
    bool
        may_have_data; /* although it is not COMPLETE: it is restored, or its status is behind */
    bool snapshot;
    bool has_claim;    /* of a snapshot: its DataVolume is there, too               */
    bool needs_claim;  /* of a snapshot: deleting that volume may destroy it        */
    bool has_snapshot; /* of a DataVolume: not ready (see problem), or not wanted   */
    int64_t
        rejected_s; /* when it was begun, if it has a checksum and has failed for good; else 0 */
    enum dc_ic_obstacle obstacle;
};

enum dc_ic_poll {
    DC_IC_POLL_NONE,
    DC_IC_POLL_RUNNING, /* also one that failed, and is tried again       */
    DC_IC_POLL_FOUND,   /* digest is set                                  */
    DC_IC_POLL_ENDING,
};

enum dc_ic_datasource {
    DC_IC_NO_DATASOURCE,
    DC_IC_OWN,
    DC_IC_UNMANAGED,  /* without the label of a cron: somebody else changes it */
    DC_IC_OTHER_CRON, /* which exists, and manages it                          */
};

/* Texts are borrowed; "" where there is none. Times are seconds since 1970; 0: none. */
struct dc_ic_observed {
    int64_t now_s;
    struct dc_schedule schedule;
    const char *schedule_problem;
    unsigned spread;     /* 0 to 999: which part of the time that polls are spread over */
    bool image_stream;   /* the source is one of OpenShift, which nobody here can read  */
    int64_t last_poll_s; /* of the last one that found something                        */
    int64_t created_s;   /* of the cron */
    int64_t asked_s;     /* a poll is wanted at that time, whatever the schedule        */
    bool follows_claim;  /* the source is a claim: digest is its UID, and nothing is polled */
    const char *digest;  /* that the image has to have                                  */
    bool digest_was_polled; /* false during a rollback */
    struct {
        enum dc_ic_poll state;
        bool shared;    /* it is of another cron with the same source, which ends it */
        bool gives_way; /* it is stuck: an action for the image goes first, once */
        int64_t begun_s;
        const char *digest, *problem;
    } poll;
    struct {
        enum dc_ic_datasource state;
        const char *name, *cron; /* cron: of its label */
        const char *image;       /* that it names      */
        bool snapshot;           /* ... is a snapshot  */
        const char *refusal;     /* of the last try to make it name the image; NULL: none */
    } datasource;
    bool has_image; /* one with that digest is there: */
    struct dc_ic_image image;
    const struct dc_ic_image *images; /* all, that one too */
    size_t n_images;
    bool name_taken;     /* by somebody else's object; refusal says so */
    const char *refusal; /* what the API server said to the image that was to be created */
    const char *removal_refusal; /* ... and to the last delete of an old one; NULL: none */
    bool wants_snapshots;        /* the StorageProfile would have images kept as such */
    bool lacks_class;            /* ... but there is no VolumeSnapshotClass           */
    bool wants_claims;           /* it would have them kept as claims */
    bool lacks_claim;            /* ... and the image is a snapshot without a DataVolume */
    bool keeps_all;              /* garbageCollect: Never */
    unsigned keep;
};

enum dc_ic_action {
    DC_IC_REST,
    DC_IC_START_POLL,
    DC_IC_WRITE_DIGEST,
    DC_IC_END_POLL,
    DC_IC_CREATE_DATASOURCE,
    DC_IC_CREATE_IMAGE,
    DC_IC_CREATE_SNAPSHOT,
    DC_IC_TOUCH_IMAGE, /* it becomes the current one once more */
    DC_IC_MOVE_DATASOURCE,
    DC_IC_REMOVE_IMAGE,
    DC_IC_REMOVE_CLAIM, /* of a snapshot */
};

#define DC_IC_TEXT_SIZE 768

struct dc_ic_condition {
    bool is;
    const char *reason; /* static */
    char message[DC_IC_TEXT_SIZE];
};

struct dc_ic_plan {
    enum dc_ic_action action;
    const char *victim;  /* REMOVE_IMAGE, REMOVE_CLAIM: its name                */
    int64_t wake_s;      /* look again then; DC_SCHEDULE_NEVER: something comes */
    int64_t last_poll_s; /* for the status                                      */
    int64_t next_poll_s; /* by the schedule; DC_SCHEDULE_NEVER: none            */
    struct dc_ic_condition progressing, up_to_date;
    const char *warning; /* reason of an Event with `event`; NULL: none         */
    const char *event;
};

/* When the source is to be read if no poll is under way. DC_SCHEDULE_NEVER: not at all. */
int64_t dc_ic_poll_due(const struct dc_ic_observed *o);

/* *ret borrows from o, and its event from itself. */
void dc_ic_plan_next(const struct dc_ic_observed *o, struct dc_ic_plan *ret);
