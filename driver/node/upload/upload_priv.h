// SPDX-License-Identifier: Apache-2.0
/* node/upload/upload_priv.h - upload state shared by upload.c and service.c. */
#pragma once
#include "base/crypto/digest.h"
#include "node/agent.h"
#include "node/upload/upload.h"

#define DC_UPLOAD_NAME_MAX   512 /* For "NAMESPACE/NAME". */
#define DC_UPLOAD_SENDER_MAX 64

/* Protected by the uploads lock, the monitor in struct dc_uploads, unless noted otherwise. */
struct dc_upload {
    struct dc_agent *agent;
    struct dc_job *job; /* NULL between jobs and after closing. */
    char name[DC_UPLOAD_NAME_MAX];
    char fill_id[DC_FILL_ID_MAX + 1];
    char claim[DC_NODE_STR_MAX];
    char checksum[DC_DIGEST_TEXT];
    Decant__V1alpha1__ContentType content_type;
    struct dc_fed_source *fed_source; /* NULL between engine runs. */
    unsigned users;         /* Number of calls using `fed_source`, which keep it alive. */
    unsigned waiting;       /* Number of calls waiting for a fed source. */
    unsigned run;           /* Changes with each engine run. */
    bool active;            /* Data has arrived in this run, and the job has a run slot. */
    bool resume_file_saved; /* The size and first bytes were saved for resuming. */
    bool open;              /* The job has a thread. */
    bool restart;           /* The current run must end to make way for another upload. */
    bool client_left;       /* The run is ending because no data arrived. */
    /* The controller may have stored a checkpoint on the temporary PVC. */
    bool checkpoint_reported;
    bool needs_volume;    /* A client has sent data, but the job has no volume yet. */
    bool resumes;         /* Saved progress exists, but the job has no volume yet. */
    bool awaits_next_job; /* The job has ended, and the fill's next job will take over. */
    bool done;            /* The upload succeeded. */
    bool gone;            /* Removed from the list. */
    char sender[DC_UPLOAD_SENDER_MAX + 1];
    uint64_t last_request_ns; /* Time of the sender's last request. */
    uint64_t announced;       /* Size declared by the client, or 0 if unknown. */
    struct dc_err problem;    /* Why the last upload was rejected. */
    uint64_t total;           /* Final size in bytes, valid once `done` is set. */
    char digest[DC_DIGEST_TEXT];
    unsigned refs;
    struct dc_upload *next;
};

/*
 * Returns a reference to the upload, or NULL. An empty `fill_id` matches any fill. Prefers an
 * unfinished upload to a completed one.
 */
struct dc_upload *dc_upload_get(struct dc_uploads *all, const char *name, const char *fill_id);
void dc_upload_unref(struct dc_uploads *all, struct dc_upload *u);
/* Fills in `*ret`, taking the uploads lock. Returns false if out of memory. */
bool dc_upload_state(struct dc_upload *u, Decant__V1alpha1__UploadState *ret);
/* Returns true if a client is sending, which excludes others. Requires the uploads lock. */
bool dc_upload_busy(const struct dc_upload *u);
/*
 * Returns true if the client may pipeline chunks. The first bytes must arrive alone, because
 * they determine the format and are saved for resuming. Requires the uploads lock.
 */
bool dc_upload_allows_pipelining(const struct dc_upload *u,
                                 const struct dc_fed_source_state *s);
/*
 * Returns true if the job has no thread and waits for its first bytes or its volume. Requires
 * the uploads lock.
 */
bool dc_upload_parked(const struct dc_upload *u);
/*
 * Saves the size and first bytes, for resuming after a restart. Call with the fed source
 * acquired and without the uploads lock.
 */
void dc_upload_save_resume_file(struct dc_upload *u, struct dc_fed_source *in);
