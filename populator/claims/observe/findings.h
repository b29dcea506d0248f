// SPDX-License-Identifier: Apache-2.0
/*
 * observe/findings.h - the part of entry.h that holds what probes, Secrets and writers have
 * reported.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/text.h"
#include "kube/object.h"
#include "observe/secrets_findings.h"
#include "plan/plan.h"
#include "runtime/names.h"
#include "shared/agent_client/job_streams.h"
#include "shared/source_spec/source_spec.h"

struct dc_entry;

/*
 * The size limit of an entry's strings. Empty ones are stored as NULL, to save memory with
 * thousands of PVCs.
 */
#define DC_TEXT_SIZE 640
/* Replaces `*text` with a copy of `value`, truncated if necessary. */
void dc_text_set(char **text, const char *value);

/* How long the result of a probe stays valid. */
#define DC_PROBE_FRESH_MS 10000u

struct dc_probe_findings {
    enum dc_probe_state state;
    uint64_t virtual_bytes;
    uint64_t files; /* The number of files for contentType files, or else 0. */
    /*
     * The peak space needed to unpack an image's layers (0 if they were not read), and the
     * number of directories in the source.
     */
    uint64_t room_bytes, directories;
    char format[32]; /* For example "qcow2", or "" if unknown. */
    char reason[64];
    char *validator, *message;
    char *node;   /* The node of the last probe. */
    char *digest; /* The digest of the source as the server sends it. */
    /* A value that changes whenever the source does. Set only with spec.cache. */
    char *version;
    /* Further data by which the server identifies the file. It may differ between mirrors. */
    char *variant;
    json_t *labels; /* The labels that the source provides for the PVC, or NULL. */
    /* A PVC's chosen backup or an Import's listing (see backup_source.h), or NULL. */
    json_t *backup;
    bool is_of_backup;
    bool retryable;
    struct dc_cause cause;
    unsigned tries;
    uint64_t at_ms;      /* When the probe finished. */
    uint64_t listing_ms; /* How long listing the files took, or 0. */
};

/* Returns how much longer the probe's result is valid, or 0. */
uint64_t dc_probe_fresh_ms(const struct dc_probe_findings *p, uint64_t now_ms);

/*
 * The status of the most recently requested fill. It is valid only while `temporary_pvc_uid`
 * and `generation` match the temporary PVC.
 */
struct dc_fill_findings {
    enum dc_obs_fill_state state;
    unsigned contact_failures;
    char temporary_pvc_uid[DC_UID_SIZE];
    int64_t generation;
    uint64_t total_bytes, durable_bytes; /* Bytes in the volume. The total is 0 if unknown. */
    /* The size of the download (0 if unknown), and how much of it has arrived. */
    uint64_t served_bytes, pulled_bytes;
    uint64_t verified_bytes; /* Bytes that were read back from the volume. */
    uint64_t listed_files;   /* By a running scan of the source or its copy. */
    /* These are 0 unless contentType is files. */
    uint64_t total_files, written_files, unverified_files;
    uint64_t rate; /* The recent rate, in durable bytes per second. */
    uint64_t rate_bytes, rate_ms;
    /* The progress of zeroing the space after the image. See claims/apply/zeroing.h. */
    struct {
        uint64_t since_ms, from_bytes;
    } tail;
    char reason[64], format[32];
    char *digest, *message;
    /*
     * After a success: the image's labels, one per line, and the checksum of the volume's
     * content.
     */
    char *labels, *content_sum;
    char *refused_by; /* The CSI driver that denied the agent access to a volume. */
    bool retryable, volume_missing;
    bool has_reported_slow_tail;
    /* The agent on the source's node has released the source volume. */
    bool second_agent_ended;
    /*
     * How many tries in a row, up to the previous one, failed in the same way without progress.
     */
    unsigned repeats;
    uint64_t repeated_failure; /* A hash of how the previous try failed. */
    struct dc_cause cause;
    uint64_t at_ms;
    char *checkpoint;         /* A worker pod's latest checkpoint, or NULL. */
    bool unsaved;             /* The checkpoint has not been saved on the temporary PVC yet. */
    bool starts_over;         /* The next try cannot resume from the saved checkpoint. */
    unsigned fruitless_tries; /* The number of consecutive earlier tries without progress. */
    uint64_t saved_ms;        /* When a checkpoint was last saved, or 0. */
    uint64_t best_durable_bytes; /* The most durable bytes that any earlier try has reached. */
    uint64_t begun_ms;           /* When this controller first requested the fill. */
    uint64_t renew_ms;           /* When the agent needs new credentials, or 0 for never. */
    bool starting;               /* StartFill is in flight. */
    /* Whether the writer accepts an upload, and whether it has received nothing yet. */
    bool upload_ready, upload_empty;
    enum dc_volume_use use;
    char *upload_problem; /* Why the last upload was rejected. */
    char *download_waits; /* A message that explains why the fill is paused, and until when. */
    enum dc_fill_wait waits_for; /* The resource that a stalled fill is waiting for. */
    unsigned second_agent_failures;
    /* When stopping the job on the source's node last failed. */
    uint64_t second_agent_failed_ms;
    char *second_agent_error;
    struct dc_job_subscription subscription; /* To the stream that updates this struct. */
    uint64_t change; /* The sequence number of the last status. Older ones are ignored. */
};

/* Tracks a PVC's worker pod. */
struct dc_worker_findings {
    bool exists, has_passed_dry_run;
    bool needs_root_reader; /* This attempt has failed because its reader pod was not root. */
    uint64_t terminating_uid_hash; /* A hash of the terminating pod's UID. */
    uint64_t overdue_ms, ended_ms;
};

/* The fallback state of a Clone. See observe/clone_fallback.h. */
struct dc_fallback_findings {
    enum dc_refused refused;
    uint16_t classes_tried;
    bool failed;       /* The driver has reported a failure of the awaited operation. */
    char *counted_uid; /* The last refused PVC that was counted in classes_tried. */
    /*
     * A hash of the driver operation being waited for (0 if none), and the start of the wait.
     */
    uint64_t awaited, since_ms;
};

/* Frees and resets the result of a probe. */
void dc_probe_forget(struct dc_probe_findings *p);
/* Copies the result of a probe. */
void dc_probe_copy(struct dc_probe_findings *to, const struct dc_probe_findings *from);
void dc_secrets_forget(struct dc_secrets_findings *s);
void dc_fill_forget(struct dc_fill_findings *f);

/*
 * Returns the number of consecutive tries without progress before the latest one, or 0 if the
 * latest has progressed. Tries that this controller did not observe count as having made no
 * progress.
 */
unsigned dc_fill_count_fruitless_tries(const struct dc_fill_findings *f,
                                       const char *temporary_pvc_uid, int64_t generation);
/*
 * How many tries in a row, including the last one, have failed in the same way without
 * progress.
 */
unsigned dc_fill_count_repeats(const struct dc_fill_findings *f);
/* Stores a worker pod's checkpoint, from which another pod can resume. Ignores "". */
void dc_fill_store_checkpoint(struct dc_fill_findings *f, const char *text);
/*
 * Discards the checkpoint. The copy on the temporary PVC is cleared when the next try is
 * recorded.
 */
void dc_fill_drop_checkpoint(struct dc_fill_findings *f);
/*
 * Resets the status for a new try. For the same temporary PVC, keeps the checkpoint and the
 * back-off counters.
 */
void dc_fill_reset_for_retry(struct dc_fill_findings *f, const char *temporary_pvc_uid,
                             int64_t generation);
