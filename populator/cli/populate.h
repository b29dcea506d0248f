// SPDX-License-Identifier: Apache-2.0
/* cli/populate.h - create an Import or a Clone with its PVC, and wait until the PVC is populated. */
#pragma once
#include "base/advice.h"
#include "cli/new_pvc.h"

#define CLI_FAILURE_ID_SIZE 128

struct cli_population {
    struct cli_session session;
    struct cli_new_pvc pvc;
    json_t *spec; /* of the Import or Clone; borrowed */
    /*
     * Optional. Called before the PVC is created, and after its source is, to check the source
     * and to set pvc.bytes.
     */
    int (*inspect)(struct cli_population *p, struct dc_err *err);
    enum copy_exit code; /* COPY_EXIT_OK: derive the exit code from the error */

    /* Identifies the failure from before the retry, which is ignored for a limited time. */
    char stale_failure[CLI_FAILURE_ID_SIZE];
    uint64_t stale_until_ns;
};

/* Running this again continues to wait, or corrects the source of a PVC that is not Bound. */
int cli_populate(struct cli_population *p, struct dc_err *err);
/* dc_advise() for status.error of an Import or a Population, in the options of decant import. */
const char *cli_advise_import(const struct cli_settings *s, const json_t *object,
                              char ret[DC_ADVICE_SIZE]);
/* Request a new attempt for an existing PVC. */
int cli_request_retry(struct cli_population *p, struct dc_err *err);
/* Wait unless --no-wait is given, and print the result. */
int cli_await_population(struct cli_population *p, struct dc_err *err);
