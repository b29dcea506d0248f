// SPDX-License-Identifier: Apache-2.0
/*
 * base/error_advice.h - tells the user how to fix an error, using the options or fields of
 * their interface.
 */
#pragma once
#include <stdbool.h>

#include "base/problem.h"
#include "decant/err.h"

enum dc_interface {
    DC_FOR_LOCAL_COMMAND,  /* decant copy, inspect, push and backups */
    DC_FOR_IMPORT_COMMAND, /* kubectl decant import */
    DC_FOR_IMPORT,         /* The manifest of an Import object. */
    DC_FOR_UPLOAD,         /* Any client that uploads through the gateway. */
    DC_INTERFACE_COUNT
};

struct dc_audience {
    enum dc_interface interface;
    const char *import; /* the Import to edit; may be NULL */
    const char *secret; /* the Secret with the credentials that were sent; may be NULL */
    bool is_datavolume; /* the Import belongs to a DataVolume, whose spec cannot be edited */
};

#define DC_ADVICE_SIZE 336

/*
 * Writes the advice to append to an error message: ". " and a sentence, or "" if there is no
 * advice. Returns ret.
 */
const char *dc_advise(enum dc_problem problem, struct dc_audience to, char ret[DC_ADVICE_SIZE]);
/*
 * Appends the advice to the message, and clears the error's problem code so that no other layer
 * adds advice again.
 */
void dc_err_advise(struct dc_err *err, enum dc_interface interface);

/* --- Advice that is written directly into the messages of rare errors --- */

#define DC_OPTION_OR_FIELD(option, field) option " (decant copy) or " field " (Import, Upload)"
#define DC_MORE_MEMORY                    "allow more with --memory (decant copy) or --fill-memory (decant-node)"
#define DC_OWNERS_REFUSED                 "as the storage refuses them: NFS may squash users"
