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
#include <stdio.h>

#include "base/num.h"
#include "cli/common/cluster_session.h"
#include "cli/doctor/class_test/conclusions.h"
#include "runtime/storage/traits.h"

#define CLASS_TEST_NAME_SIZE 64
#define CLASS_TEST_PREFIX    "decant-proof-"

struct class_test {
    struct cli_session *session;
    const struct cli_settings *settings;
    /* The namespaces of Decant's controller and of its temporary PVCs. */
    const char *system_ns, *volumes_ns;
    const char *ns; /* Namespace of the test's PVCs and pods. */
    uint64_t seed;
    char id[32];              /* Name prefix of all objects that the test creates. */
    char directory[PATH_MAX]; /* Temporary directory for local files. */
    json_t *class;
    json_t *csi_drivers; /* An array of all CSIDrivers. */
    /*
     * The StorageClass for PVCs that Decant populates: the tested one or, without CSI, its
     * companion (front class).
     */
    char populator_class[DC_CLASS_NAME_SIZE];
    json_t *template; /* The worker PodTemplate, whose image the test pods use. */
    json_t *created;  /* Array of [kind, object, UID if known] to delete afterwards. */

    /* Results of earlier checks, which later ones depend on. */
    bool is_private, lacks_block, lacks_snapshots, has_disk;
    bool attempts_are_separate;
    /* The result of direct mode with a Block volume. */
    enum dc_err_kind direct_block;
    /* Two volumes, or two attempts for one PVC, were found to use the same storage. */
    bool shares_storage;
    /* The result of restoring the test snapshot named "exact" into a writable volume. */
    enum class_test_copy restore;
    size_t snapshot_classes; /* How many VolumeSnapshotClasses the driver has. */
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
    /* The ranges that the controller has reported in the "changed-blocks" check. */
    json_t *changed_ranges;
    /* The kinds of file metadata that the storage itself does not keep. */
    char unsupported_metadata[128];
    char node[256]; /* The node on which the first test pod ran. */
    /* The node to select for restores and clones of the PVC "files", or "" if any will do. */
    char source_node[256];
    bool is_source_deleted; /* The PVC "files" and its volume have been deleted. */

    char success_message[256]; /* The message to report if the current check passes. */
    json_t *lines;             /* The report: an array of {check, result, message}. */
    /* Recommended settings: an array of {annotation, value, reason, measured, recorded}. */
    json_t *advice;
    /* "KIND/NAME" of each object that remains because its policy is Retain. */
    json_t *retained;
    enum copy_exit exit;
};

/* Whether the space beyond an image on a Block volume is left as it is. */
static inline bool class_test_is_tail_exempt(const struct class_test *p)
{
    return dc_class_traits(p->class, p->csi_drivers).zero_beyond_image == DC_TRAIT_NO;
}

enum copy_exit cli_test_storage_class(struct cli_session *session,
                                      const struct cli_settings *settings,
                                      const char *system_ns, const char *volumes_ns,
                                      struct dc_err *err);

/* Set the message of a check that passes, and evaluate to 0. */
#define pass_with(p, ...) \
    ((void)snprintf((p)->success_message, sizeof(p)->success_message, __VA_ARGS__), 0)

/* --- checks.c --- */

struct class_test_check {
    const char *name;
    int (*run)(struct class_test *p, struct dc_err *err);
    bool needs_only_one_volume;
};
/*
 * Return the checks, terminated by a NULL name. The first one verifies that volumes do not
 * share storage.
 */
const struct class_test_check *class_test_get_checks(void);

/* --- changed_blocks.c --- */

int class_test_check_changed_blocks(struct class_test *p, struct dc_err *err);

/* --- driver_snapshots.c --- */

/*
 * Fails with DC_UNSUPPORTED if the driver refuses or has no VolumeSnapshotClass, and with
 * DC_NO_SPACE if a pool or quota is exhausted.
 */
int class_test_take_snapshot(struct class_test *p, const char *role, const char *claim,
                             struct dc_err *err);
/* Fails unless class_test_check_restores() has restored the snapshot "exact". */
int class_test_require_restore(const struct class_test *p, struct dc_err *err);
int class_test_check_restores(struct class_test *p, struct dc_err *err);
int class_test_check_snapshot_count(struct class_test *p, struct dc_err *err);
/* Deletes the PVC "files" and its copies, so it must be the last check. */
int class_test_check_snapshot_lifetime(struct class_test *p, struct dc_err *err);

/* --- refusals.c --- */

/* Whether a CSI sidecar's message reports an error that a retry may resolve. */
bool class_test_is_transient_error(const char *message);
/* Whether a PVC's provisioning error shows that the driver will never copy its source. */
bool class_test_is_copy_refused(struct class_test *p, const char *role, const char *message);
/* Whether the driver's last attempt to copy a PVC's source failed with a lasting error. */
bool class_test_is_copy_failing(struct class_test *p, const char *role);

/* --- second_attempt.c --- */

/*
 * Create a PVC whose upload fails on a wrong checksum, correct the Upload, and wait until
 * Decant has discarded the first PV. Sets p->discarded.
 */
int class_test_discard_first_attempt(struct class_test *p, const char *role,
                                     struct dc_err *err);
/* Fail if the PVC's PV has the same storage as the discarded one. */
int class_test_compare_attempts(struct class_test *p, const char *role, struct dc_err *err);

/* --- duplicate_pv.c --- */

int class_test_check_duplicate(struct class_test *p, struct dc_err *err);

/* --- host_directory.c --- */

/*
 * Fail if the PVC's volume is in a directory of a node that Decant may not clone or export
 * from.
 */
int class_test_require_allowed_directory(struct class_test *p, const char *role,
                                         struct dc_err *err);

/* --- objects.c. An object's `role`, such as "disk", is the suffix of its name. --- */

const char *class_test_make_name(const struct class_test *p, const char *role,
                                 char ret[CLASS_TEST_NAME_SIZE]);
int class_test_get_object(struct class_test *p, enum dc_kube_kind kind, const char *ns,
                          const char *name, json_t **ret, struct dc_err *err);
/* The PV that the PVC is bound to. */
int class_test_get_pv(struct class_test *p, const char *role, json_t **ret, struct dc_err *err);
/* Fails with DC_UNSUPPORTED if Decant is installed without exports. */
int class_test_require_exports(struct class_test *p, struct dc_err *err);
/*
 * Create an object, and record it for cleanup. Takes ownership of `body`, the manifest without
 * its kind and name.
 */
int class_test_create_object(struct class_test *p, enum dc_kube_kind kind, const char *role,
                             json_t *body, struct dc_err *err);

struct class_test_pvc {
    const char *role;
    const char *class;  /* StorageClass, or NULL for the one under test. */
    const char *source; /* Kind of the data source, or NULL. */
    /*
     * The role of a PVC or snapshot that the driver copies on p->source_node. Other sources
     * have the PVC's role.
     */
    const char *origin;
    bool block, larger, read_only;
};
int class_test_create_pvc(struct class_test *p, const struct class_test_pvc *claim,
                          struct dc_err *err);

/* Return the object's events with this reason, or its Warnings. Returns NULL on failure. */
json_t *class_test_list_events(struct class_test *p, const char *role, const char *reason);
/*
 * Copy to *ret the message of the object's last event with this reason, or of its last Warning
 * if `reason` is NULL. Returns false if there is none.
 */
bool class_test_find_event(struct class_test *p, const char *role, const char *reason,
                           struct dc_err *ret);

/*
 * Polls a condition. Returns 1 if it is met, -1 on failure, or 0 to keep waiting, in which case
 * `err` may say why.
 */
typedef int class_test_poll_fn(struct class_test *p, const char *role, struct dc_err *err);
/*
 * Poll until `look` returns nonzero. After --patience seconds, fail with DC_TIMEOUT and the
 * object's last warning.
 */
int class_test_await(struct class_test *p, class_test_poll_fn *look, const char *role,
                     struct dc_err *err);

/* --- pods_and_commands.c --- */

/*
 * Run a task of node/volume_checker.c in a test pod that uses the PVC, and wait until the pod
 * is deleted. Stores the pod's message in p->success_message.
 */
int class_test_run_pod(struct class_test *p, const char *role, const char *task,
                       struct dc_err *err);
/*
 * Like class_test_run_pod(), but as a non-root user with fsGroup. Fails with DC_UNSUPPORTED if
 * permission is denied.
 */
int class_test_run_non_root_pod(struct class_test *p, const char *role, const char *task,
                                struct dc_err *err);
/* Run `decant upload` or `decant download` with a file in the test's temporary directory. */
int class_test_upload(struct class_test *p, const char *role, const char *file,
                      struct dc_err *err);
int class_test_download(struct class_test *p, const char *role, const char *file,
                        const char *format, struct dc_err *err);
/* Open a file in the test's temporary directory. Returns its descriptor, or -1. */
int class_test_open_file(const struct class_test *p, const char *file, int flags,
                         struct dc_err *err);

/* --- cleanup.c --- */

/* Delete a PVC, and wait for its PV. Fails with DC_UNSUPPORTED if the driver refuses. */
int class_test_delete_pvc(struct class_test *p, const char *role, struct dc_err *err);
/* Delete all objects of the test, and check that nothing is left behind. */
int class_test_clean_up(struct class_test *p, struct dc_err *err);

/* --- report.c --- */

void class_test_add_result(struct class_test *p, const char *check,
                           const struct dc_err *result);
void class_test_advise(struct class_test *p, const char *annotation, const char *value,
                       const char *reason);
/* Recommends a StorageClass annotation that the test has verified. --record applies it. */
void class_test_conclude(struct class_test *p, const char *annotation, const char *value,
                         const char *reason);
/* Concludes what class_test_judge_safety() allows. `known` is the trait's present value. */
void class_test_conclude_safety(struct class_test *p, const char *annotation,
                                enum dc_trait known, enum class_test_result result,
                                const char *reason);
/* With --record, annotate the StorageClass with all new conclusions at once. */
int class_test_record(struct class_test *p, struct dc_err *err);
int class_test_print_report(struct class_test *p, struct dc_err *err);
