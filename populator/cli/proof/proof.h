// SPDX-License-Identifier: Apache-2.0
/*
 * cli/proof/proof.h - decant doctor --storage-class: tries a class as users would, with claims
 * and pods of its own.
 *
 * Each check is one line of the report. The kind of its error is its verdict:
 *
 *   none             passed
 *   DC_CORRUPT       failed: data is wrong, or Decant has given up
 *   DC_UNSUPPORTED   not supported: the class lacks something that Decant does without
 *   any other        no verdict, such as a time-out or a full quota
 */
#pragma once
#include <limits.h>

#include "base/num.h"
#include "cli/cluster_session.h"
#include "runtime/storage/storage_class.h"

#define PROOF_NAME_SIZE 64

struct proof {
    struct cli_session *session;
    const struct cli_settings *settings;
    const char *system_ns, *volumes_ns; /* Decant's */
    const char *ns;                     /* of the claims and pods */
    uint64_t seed;
    char id[32];           /* with which the names of all its objects begin */
    char folder[PATH_MAX]; /* for local files */
    json_t *class;
    char
        named[DC_CLASS_NAME_SIZE]; /* what claims with a source name: the class, or its front */
    json_t *template;              /* of worker pods, for the image */
    json_t *created;               /* [[kind, object]] */

    /* What checks have found, for later ones. */
    bool is_private, lacks_block, has_disk;
    bool direct_fails;
    /* The driver has refused the latest snapshot because its volume has too many. */
    bool is_at_snapshot_limit;
    /* All volumes of the namespace share a directory, so only one of them can be populated. */
    bool directory_per_namespace;
    /* The role of a populated Filesystem PVC with a disk.img. NULL: there is none yet. */
    const char *image_file_role;
    /* The PV of the attempt that the check start-over has discarded. */
    json_t *discarded;
    char lacking[128]; /* the kinds of metadata that the storage itself does not keep */
    char node[256];    /* on which the first pod has run */

    char note[256]; /* of the check that runs: what is to be said if it passes */
    json_t *lines;  /* [{check, result, message}] */
    json_t *advice; /* [{annotation, value, reason}] */
    json_t *kept;   /* ["KIND/NAME"] of what has the policy Retain */
    enum copy_exit exit;
};

enum copy_exit cli_prove_class(struct cli_session *session, const struct cli_settings *settings,
                               const char *system_ns, const char *volumes_ns,
                               struct dc_err *err);

/* --- checks.c --- */

struct proof_check {
    const char *name;
    int (*run)(struct proof *p, struct dc_err *err);
    bool needs_only_one_volume;
};
/* The first one proves that volumes are private. The last has a NULL name. */
const struct proof_check *proof_checks(void);

/* --- start_over.c --- */

/*
 * Create a PVC whose upload fails on a wrong checksum, correct the Upload, and wait until Decant
 * has discarded the first PV. Sets p->discarded.
 */
int proof_discard_first_attempt(struct proof *p, const char *role, struct dc_err *err);
/* Fail if the PVC's PV has the same storage as the discarded one. */
int proof_compare_attempts(struct proof *p, const char *role, struct dc_err *err);

/* --- host_directory.c --- */

/* Fail if the PVC's volume is in a directory of a node that Decant may not clone or export from. */
int proof_require_allowed_directory(struct proof *p, const char *role, struct dc_err *err);

/* --- objects.c. Objects are given by their role, such as "disk", which ends their name. --- */

const char *proof_name(const struct proof *p, const char *role, char ret[PROOF_NAME_SIZE]);
int proof_get(struct proof *p, enum dc_kube_kind kind, const char *ns, const char *name,
              json_t **ret, struct dc_err *err);
/* The PV that the PVC is bound to. */
int proof_get_volume(struct proof *p, const char *role, json_t **ret, struct dc_err *err);
/* Takes body, the object without its kind and name. */
int proof_create(struct proof *p, enum dc_kube_kind kind, const char *role, json_t *body,
                 struct dc_err *err);

struct proof_claim {
    const char *role;
    const char *class;  /* NULL: the one that is proven */
    const char *source; /* the kind of its source, which has the same role; NULL: none */
    bool block, larger;
};
int proof_create_claim(struct proof *p, const struct proof_claim *claim, struct dc_err *err);

/* The message of the last event of an object, with this reason or, for NULL, a Warning. */
bool proof_find_event(struct proof *p, const char *role, const char *reason,
                      struct dc_err *ret);

/* 1: it has happened; 0: not yet, and *err may say what is missing; -1: it will not. */
typedef int proof_look_fn(struct proof *p, const char *role, struct dc_err *err);
/* DC_TIMEOUT after --patience, with the last warning about the object. */
int proof_await(struct proof *p, proof_look_fn *look, const char *role, struct dc_err *err);

/* --- programs.c --- */

/* Run a task of node/witness.c on a claim, until its pod is gone. It sets p->note. */
int proof_witness(struct proof *p, const char *role, const char *task, struct dc_err *err);
/* The same as another user than root, with fsGroup. DC_UNSUPPORTED: permission is denied. */
int proof_witness_without_root(struct proof *p, const char *role, const char *task,
                               struct dc_err *err);
/* `decant upload` and `decant download`, with a file of p->folder. */
int proof_upload(struct proof *p, const char *role, const char *file, struct dc_err *err);
int proof_download(struct proof *p, const char *role, const char *file, const char *format,
                   struct dc_err *err);
/* -1: see *err. */
int proof_open_file(const struct proof *p, const char *file, int flags, struct dc_err *err);

/* --- leftovers.c --- */

/* Delete a claim, and wait until its volume is gone or retained. */
int proof_discard_claim(struct proof *p, const char *role, struct dc_err *err);
/* Delete all that was created. It is a check, too: that nothing stays. */
int proof_clean_up(struct proof *p, struct dc_err *err);

/* --- report.c --- */

void proof_add_line(struct proof *p, const char *check, const struct dc_err *result);
void proof_advise(struct proof *p, const char *annotation, const char *value,
                  const char *reason);
int proof_print(struct proof *p, struct dc_err *err);
