// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/class_test.h - decant doctor --storage-class: tests a StorageClass as a
 * user would, with its own PVCs and pods.
 *
 * Each check is one line of the report. The kind of its error determines the result:
 *
 *   none             passed
 *   DC_CORRUPT       failed: the data is wrong, or Decant has given up
 *   DC_UNSUPPORTED   not supported: the StorageClass lacks an optional feature
 *   any other        no verdict, as after a timeout or with an exhausted quota
 */
#pragma once
#include <limits.h>

#include "base/num.h"
#include "cli/common/cluster_session.h"
#include "runtime/storage/storage_class.h"

#define PROOF_NAME_SIZE 64

struct proof {
    struct cli_session *session;
    const struct cli_settings *settings;
    /* The namespaces of Decant's controller and of its temporary PVCs. */
    const char *system_ns, *volumes_ns;
    const char *ns; /* Namespace of the test's PVCs and pods. */
    uint64_t seed;
    char id[32];           /* Name prefix of all objects that the test creates. */
    char folder[PATH_MAX]; /* Temporary directory for local files. */
    json_t *class;
    /*
     * The StorageClass for PVCs that Decant populates: the tested one or, without CSI, its
     * companion (front class).
     */
    char named[DC_CLASS_NAME_SIZE];
    json_t *template; /* The worker PodTemplate, whose image the test pods use. */
    json_t *created;  /* Array of [kind, object] pairs to delete afterwards. */

    /* Results of earlier checks, which later ones depend on. */
    bool is_private, lacks_block, has_disk;
    bool direct_fails;
    /* The driver has refused the latest snapshot because its volume has too many. */
    bool is_at_snapshot_limit;
    /* All volumes of the namespace share a directory, so only one of them can be populated. */
    bool directory_per_namespace;
    /*
     * Name suffix of a populated Filesystem PVC with a disk.img, or NULL if there is none yet.
     */
    const char *image_file_role;
    /* The PV of the failed first attempt in the "start-over" check. */
    json_t *discarded;
    char lacking[128]; /* The kinds of file metadata that the storage itself does not keep. */
    char node[256];    /* The node on which the first test pod ran. */

    char note[256]; /* The message to report if the current check passes. */
    json_t *lines;  /* The report: an array of {check, result, message}. */
    json_t *advice; /* Recommended settings: an array of {annotation, value, reason}. */
    json_t *kept;   /* "KIND/NAME" of each object that remains because its policy is Retain. */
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
/*
 * Return the checks, terminated by a NULL name. The first one verifies that volumes do not
 * share storage.
 */
const struct proof_check *proof_checks(void);

/* --- second_attempt.c --- */

/*
 * Create a PVC whose upload fails on a wrong checksum, correct the Upload, and wait until
 * Decant has discarded the first PV. Sets p->discarded.
 */
int proof_discard_first_attempt(struct proof *p, const char *role, struct dc_err *err);
/* Fail if the PVC's PV has the same storage as the discarded one. */
int proof_compare_attempts(struct proof *p, const char *role, struct dc_err *err);

/* --- host_directory.c --- */

/*
 * Fail if the PVC's volume is in a directory of a node that Decant may not clone or export
 * from.
 */
int proof_require_allowed_directory(struct proof *p, const char *role, struct dc_err *err);

/* --- objects.c. An object's `role`, such as "disk", is the suffix of its name. --- */

const char *proof_name(const struct proof *p, const char *role, char ret[PROOF_NAME_SIZE]);
int proof_get(struct proof *p, enum dc_kube_kind kind, const char *ns, const char *name,
              json_t **ret, struct dc_err *err);
/* The PV that the PVC is bound to. */
int proof_get_volume(struct proof *p, const char *role, json_t **ret, struct dc_err *err);
/*
 * Create an object, and record it for cleanup. Takes ownership of `body`, the manifest without
 * its kind and name.
 */
int proof_create(struct proof *p, enum dc_kube_kind kind, const char *role, json_t *body,
                 struct dc_err *err);

struct proof_claim {
    const char *role;
    const char *class;  /* StorageClass, or NULL for the one under test. */
    const char *source; /* Kind of the data source, which has the PVC's name; or NULL. */
    bool block, larger;
};
int proof_create_claim(struct proof *p, const struct proof_claim *claim, struct dc_err *err);

/*
 * Copy to *ret the message of the object's last event with this reason, or of its last Warning
 * if `reason` is NULL. Returns false if there is none.
 */
bool proof_find_event(struct proof *p, const char *role, const char *reason,
                      struct dc_err *ret);

/*
 * Polls a condition. Returns 1 if it is met, -1 on failure, or 0 to keep waiting, in which case
 * `err` may say why.
 */
typedef int proof_look_fn(struct proof *p, const char *role, struct dc_err *err);
/*
 * Poll until `look` returns nonzero. After --patience seconds, fail with DC_TIMEOUT and the
 * object's last warning.
 */
int proof_await(struct proof *p, proof_look_fn *look, const char *role, struct dc_err *err);

/* --- pods_and_commands.c --- */

/*
 * Run a task of node/volume_checker.c in a test pod that uses the PVC, and wait until the pod
 * is deleted. Stores the pod's message in p->note.
 */
int proof_witness(struct proof *p, const char *role, const char *task, struct dc_err *err);
/*
 * Like proof_witness(), but as a non-root user with fsGroup. Fails with DC_UNSUPPORTED if
 * permission is denied.
 */
int proof_witness_without_root(struct proof *p, const char *role, const char *task,
                               struct dc_err *err);
/* Run `decant upload` or `decant download` with a file in the test's temporary directory. */
int proof_upload(struct proof *p, const char *role, const char *file, struct dc_err *err);
int proof_download(struct proof *p, const char *role, const char *file, const char *format,
                   struct dc_err *err);
/* Open a file in the test's temporary directory. Returns its descriptor, or -1. */
int proof_open_file(const struct proof *p, const char *file, int flags, struct dc_err *err);

/* --- cleanup.c --- */

/* Delete a PVC, and wait until its PV is deleted or retained. */
int proof_discard_claim(struct proof *p, const char *role, struct dc_err *err);
/* Delete all objects of the test, and check that nothing is left behind. */
int proof_clean_up(struct proof *p, struct dc_err *err);

/* --- report.c --- */

void proof_add_line(struct proof *p, const char *check, const struct dc_err *result);
void proof_advise(struct proof *p, const char *annotation, const char *value,
                  const char *reason);
int proof_print(struct proof *p, struct dc_err *err);
