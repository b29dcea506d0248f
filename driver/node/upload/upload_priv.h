// SPDX-License-Identifier: Apache-2.0
/* node/upload/upload_priv.h - one upload, as upload.c and service.c share it. */
#pragma once
#include "base/crypto/digest.h"
#include "node/agent.h"
#include "node/upload/upload.h"

#define DC_UPLOAD_NAME_MAX   512 /* namespace/name */
#define DC_UPLOAD_SENDER_MAX 64

/* All but what says otherwise is under the lock of all. */
struct dc_upload {
    struct dc_agent *agent;
    struct dc_job *job; /* NULL once it is closed */
    char name[DC_UPLOAD_NAME_MAX];
    char fill_id[DC_FILL_ID_MAX + 1];
    char claim[DC_NODE_STR_MAX];
    char checksum[DC_DIGEST_TEXT];
    Decant__V1alpha1__ContentType content_type;
    struct dc_push_source *push_source; /* of this run; NULL between runs                  */
    unsigned users;   /* calls that use the push source: it stays for them     */
    unsigned waiting; /* calls that wait for one                         */
    unsigned run;     /* another one when that is over                   */
    bool active;      /* bytes of this run have come: it has its turn    */
    bool noted;       /* the first bytes are in the file                 */
    bool open;        /* it has a thread                                 */
    bool restart;     /* the run is to end for another upload            */
    bool left;        /* ... as nobody sends anything                    */
    bool kept;        /* its checkpoint is with the hidden claim, perhaps */
    bool wanted;      /* the first bytes have come, and no volume yet    */
    bool resumes;     /* no volume, and an earlier agent has left some   */
    bool stays;       /* its fill has ended, and is to be started again  */
    bool done;        /* succeeded                                       */
    bool gone;        /* not in the list any more                        */
    char sender[DC_UPLOAD_SENDER_MAX + 1];
    uint64_t heard_ns;     /* of the sender                                   */
    uint64_t announced;    /* bytes that a sender will send; 0: not known     */
    struct dc_err problem; /* why the last upload was of no use               */
    uint64_t total;        /* done: bytes of it                               */
    char digest[DC_DIGEST_TEXT];
    unsigned refs;
    struct dc_upload *next;
};

/* A reference, or NULL. fill_id "": whichever. A live one goes before one that is done. */
struct dc_upload *dc_upload_get(struct dc_uploads *all, const char *name, const char *fill_id);
void dc_upload_unref(struct dc_uploads *all, struct dc_upload *u);
/* Fills in *ret; false: no memory. Takes the lock. */
bool dc_upload_state(struct dc_upload *u, Decant__V1alpha1__UploadState *ret);
/* Under the lock: somebody sends, and nobody else may. */
bool dc_upload_busy(const struct dc_upload *u);
/*
 * Under the lock. May the next piece come while one is put? The first ones tell the engine what it
 * reads, and are noted: they come alone.
 */
bool dc_upload_takes_ahead(const struct dc_upload *u, const struct dc_push_source_state *s);
/* Under the lock: it waits for the first bytes, or its volume, and has no thread. */
bool dc_upload_parked(const struct dc_upload *u);
/* Keep the size and the first bytes for a next agent. Without the lock; the push source is used. */
void dc_upload_note(struct dc_upload *u, struct dc_push_source *in);
