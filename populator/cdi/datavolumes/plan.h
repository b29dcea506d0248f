// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/plan.h - a pure function that decides a DataVolume's next action and its status.
 *
 *     1. With sourceRef, wait for the DataSource.
 *     2. Create the source: an Import, a Clone or an Upload.
 *     3. Without a size, wait until the Import's status reports one.
 *     4. Create the PVC, which the PVC controller populates.
 *     5. Once the PVC is bound to a populated volume, delete the source.
 *
 * A failed import is retried after a backoff; see failure.h. The status mirrors the PVC and its
 * Population. Phases, conditions and reasons follow CDI wherever KubeVirt, virtctl and others
 * read them (kubevirt.io/containerized-data-importer-api, types.go).
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "plan/plan.h"
#include "runtime/planned_condition.h"

enum dc_dv_source { DC_DV_IMPORT, DC_DV_CLONE, DC_DV_UPLOAD };

enum dc_dv_owner {
    DC_DV_NO_CLAIM,
    DC_DV_OWN,       /* The DataVolume is the PVC's controller. */
    DC_DV_ADOPTABLE, /* The PVC has no controller, and the DataVolume should adopt it. */
    DC_DV_FOREIGN,
};

/*
 * The stages of a DataVolume, in order. dc_dv_phase() combines one with the type of source into
 * a phase.
 */
enum dc_dv_step {
    DC_DV_PENDING,
    DC_DV_WAITING, /* Waiting for the first consumer. */
    DC_DV_SCHEDULED,
    DC_DV_RUNNING,
    DC_DV_SUCCEEDED,
    DC_DV_FAILED,
    DC_DV_STEPS
};

/* Whether the size of the new PVC is known. */
enum dc_dv_size {
    DC_DV_SIZE_KNOWN,
    DC_DV_SIZE_OF_ORIGIN,  /* Waiting for the clone's source, which determines the size. */
    DC_DV_SIZE_PROBING,    /* The image has not been probed yet. */
    DC_DV_SIZE_UNREPORTED, /* The image or snapshot does not report its size. */
};

/* The state of resolving spec.sourceRef, before the PVC exists. */
enum dc_dv_reference {
    DC_DV_REFERENCE_KNOWN, /* Resolved, or there is no sourceRef. */
    DC_DV_REFERENCE_WAITS, /* The DataSource is missing or not ready. */
    /* The DataSource points to a namespace for which cloning was not authorised. */
    DC_DV_REFERENCE_FORBIDDEN,
    /* The DataSource's target has changed since the Clone was created. */
    DC_DV_REFERENCE_CHANGED,
};

/* The API server's response to creating the source or the PVC. */
enum dc_dv_refusal { DC_DV_ACCEPTED, DC_DV_QUOTA, DC_DV_INVALID };

/* The input of the plan. Strings are borrowed, and are "" if absent unless stated otherwise. */
struct dc_dv_observed {
    const char *name; /* Name of both the DataVolume and its PVC. */
    enum dc_dv_source source;
    const char *member; /* The imported field of spec.source, such as "http". */
    bool deleting;
    bool pre_populated; /* Something else, such as a restore, creates the PVC. */
    bool source_given;  /* The user supplies and manages the source. */
    bool source_stays;  /* Keep the source, because deleting it would drop its cache. */
    bool source_exists; /* The source generated for this DataVolume exists. */
    bool upload_ready;  /* The Upload accepts data. */
    enum dc_dv_size size;
    /* Name of the PVC or snapshot to clone if it does not exist, or else NULL. */
    const char *missing;
    bool missing_snapshot;  /* The missing source is a snapshot, not a PVC. */
    bool origin_broken;     /* The clone's source exists, but will never become usable. */
    bool origin_local;      /* The clone's source is in the same namespace. */
    bool lacks_annotations; /* The DataVolume lacks annotations that CDI's clients expect. */
    bool lacks_labels; /* The DataVolume lacks labels that KubeVirt needs to create the VM. */
    /* The DataVolume lacks the finalizer described in pvc_protection.c. */
    bool lacks_finalizer;
    bool lacks_class; /* The StorageClass that should supply the PVC's modes does not exist. */
    /* A StorageClass whose StorageProfile does not supply modes yet, or NULL. */
    const char *class_without_modes;
    struct {
        enum dc_dv_reference state;
        const char *message; /* Why sourceRef is unresolved or forbidden. */
    } reference;
    enum dc_dv_step before; /* The stage last reported for this PVC, or DC_DV_PENDING. */
    struct {
        enum dc_dv_owner owner;
        bool deleting, bound, lost;
        bool unverified; /* The PVC is bound, but not known to be populated. */
        /* The PVC is bound to an unpopulated volume. `population` has the error. */
        bool unfilled;
        bool held; /* The PVC still has our finalizer, so populating has not finished. */
        /* The PVC has inherited a marker that could make a GitOps tool prune it. */
        bool prunable;
        /* The PVC has no Decant source, so its volume is provisioned with its data. */
        bool provided;
    } claim;
    struct {
        /* DC_PHASE_NONE if there is no Population yet and no probe error. */
        enum dc_phase phase;
        const char *reason, *message, *progress, *last_error;
        int64_t attempt;
        /* Details of the Population's error. */
        const char *cause; /* The error message, without advice about PVCs and Imports. */
        enum dc_remedy remedy;
        int http_status; /* 0 if there is none. */
        bool checksum_differs;
    } population;
    int64_t retries;    /* Retries that the DataVolume controller has requested. */
    uint64_t failed_ms; /* How long the Population has been Failed. */
    struct {
        enum dc_dv_refusal kind;
        const char *message;
    } refusal;
};

enum dc_dv_action {
    DC_DV_REST,  /* Nothing to do until a user or another controller acts. */
    DC_DV_PAUSE, /* Back off before the next retry. */
    DC_DV_CREATE_SOURCE,
    DC_DV_CREATE_CLAIM,
    DC_DV_ADD_FINALIZER,
    DC_DV_ADOPT_CLAIM,
    DC_DV_UNMARK_CLAIM,
    DC_DV_DELETE_SOURCE,
    DC_DV_ANNOTATE, /* Add missing annotations to the DataVolume. */
    DC_DV_LABEL,    /* Add missing labels to the DataVolume. */
    DC_DV_RETRY,    /* Retry the import, since the source may have been fixed. */
};

/* Fits a Population's message plus the prefix and advice from failure.h. */
#define DC_DV_TEXT_SIZE 768

/* Reason of conditions and Events when a clone's source is missing. */
#define DC_DV_WITHOUT_SOURCE "CloneWithoutSource"

struct dc_dv_plan {
    enum dc_dv_action action;
    uint64_t wait_ms; /* The delay for DC_DV_PAUSE. */
    enum dc_dv_step step;
    const char *progress;
    int64_t restarts;
    struct dc_planned_condition bound, running, ready;
    /* Reason of an Event to record if it differs from the last one, or NULL. */
    const char *event;
    /* Further reasons under which CDI's clients expect the same Event, or NULL. */
    const char *cdi_events[2];
    bool warning;
    const char *event_message; /* Points to the message of one of the conditions. */
};

/* Compute the plan. *ret borrows from `o`. Thread-safe. */
void dc_dv_plan_next(const struct dc_dv_observed *o, struct dc_dv_plan *ret);

/* Return CDI's name for the phase, such as "ImportInProgress". */
const char *dc_dv_phase(enum dc_dv_source source, enum dc_dv_step step);
/* Convert a phase to its stage. Returns DC_DV_PENDING for an unknown phase. */
enum dc_dv_step dc_dv_step_of(const char *phase);
