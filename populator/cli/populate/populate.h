// SPDX-License-Identifier: Apache-2.0
/*
 * cli/populate/populate.h - create an Import or a Clone with its PVC, and wait until the PVC is
 * populated.
 */
#pragma once
#include "base/error_advice.h"
#include "cli/common/new_pvc.h"

struct cli_population {
    struct cli_session session;
    struct cli_new_pvc pvc;
    json_t *spec; /* Spec of the Import or Clone; borrowed. */
    /*
     * Optional callback that checks the source and sets pvc.bytes. Called between creating the
     * Import or Clone and creating the PVC.
     */
    int (*inspect)(struct cli_population *p, struct dc_err *err);
    /* Exit code of a failure, or COPY_EXIT_OK to derive it from the error. */
    enum copy_exit code;
    bool has_no_agent; /* No node agent was available to inspect the source. */
    bool was_bound;    /* The PVC had its PV before this command started. */
    bool has_advised;  /* The advice for a clone source that is in use has been printed. */
};

/*
 * Create the Import or Clone and its PVC, and wait for the result. If they already exist,
 * continue to wait, after updating the source of an unbound PVC if necessary.
 */
int cli_populate(struct cli_population *p, struct dc_err *err);
/*
 * Return advice for status.error of an Import or a Population, phrased in terms of the options
 * of decant import. See dc_advise().
 */
const char *cli_advise_import(const struct cli_settings *s, const json_t *object,
                              char ret[DC_ADVICE_SIZE]);
/* Request a new attempt for an existing PVC. */
int cli_request_retry(struct cli_population *p, struct dc_err *err);
/* Wait unless --no-wait is given, and print the result. */
int cli_await_population(struct cli_population *p, struct dc_err *err);
