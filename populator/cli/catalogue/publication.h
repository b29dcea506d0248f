// SPDX-License-Identifier: Apache-2.0
/*
 * cli/catalogue/publication.h - changes a DataSource and its ReferenceGrants, for both forms of
 * decant publish.
 *
 * The caller opens a publication, adds its own changes to `patch`, and then validates it. It
 * prints the publication for --dry-run, and otherwise applies it.
 */
#pragma once
#include "cli/catalogue/grants.h"
#include "cli/common/manifests.h"

struct cli_publication {
    struct cli_session session;
    const char *name; /* Name of the DataSource. */
    /* The PVC or VolumeSnapshot on the command line. Its name is NULL if there is none. */
    struct dc_kube_ref version;
    json_t *previous; /* The DataSource before this command, or NULL if it did not exist. */
    json_t *patch;    /* A merge patch with all changes to the DataSource. */
    json_t *result;   /* The DataSource as the API server last returned it. */
    struct cli_grant_changes grants;
    /* Exit code of a failure, or COPY_EXIT_OK to derive it from the error. */
    enum copy_exit code;
};

/* Check the options, and read the existing objects. *p must be zeroed. */
int cli_open_publication(struct cli_publication *p, const struct cli_settings *o,
                         struct dc_err *err);
/*
 * Have the API server validate the changes without storing them, and set p->result. Does
 * nothing for --dry-run=client.
 */
int cli_validate_publication(struct cli_publication *p, struct dc_err *err);
/* Print the manifests for --dry-run. `extra` is printed first, unless it is NULL. */
int cli_print_publication(struct cli_publication *p, const struct cli_manifest *extra,
                          struct dc_err *err);
int cli_apply_publication(struct cli_publication *p, struct dc_err *err);
/* Print the version in p->result, the previous one, and the command that rolls back. */
int cli_report_publication(struct cli_publication *p, struct dc_err *err);
/* Free the publication, also after a failure, and return the result of cli_finish(). */
enum copy_exit cli_finish_publication(struct cli_publication *p, const struct dc_err *err);
