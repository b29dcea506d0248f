// SPDX-License-Identifier: Apache-2.0
/* base/advice.h - the remedy for each problem, in the terms of each user interface. */
#pragma once
#include <stdbool.h>

#include "base/problem.h"
#include "decant/err.h"

enum dc_interface {
    DC_FOR_LOCAL_COMMAND,  /* decant copy, inspect, push and backups */
    DC_FOR_IMPORT_COMMAND, /* kubectl decant import */
    DC_FOR_IMPORT,         /* an Import's manifest */
    DC_FOR_UPLOAD,         /* any client of the gateway */
    DC_INTERFACE_COUNT
};

struct dc_audience {
    enum dc_interface interface;
    const char *import; /* the Import to edit; may be NULL */
    const char *secret; /* the Secret with the credentials that were sent; may be NULL */
    bool is_datavolume; /* the Import belongs to a DataVolume, whose spec cannot be edited */
};

#define DC_ADVICE_SIZE 336

/* The text to append to the cause: ". " and a sentence, or "" if there is none. Returns ret. */
const char *dc_advise(enum dc_problem problem, struct dc_audience to, char ret[DC_ADVICE_SIZE]);
/* Append the remedy, and clear the problem so that no other layer adds a second one. */
void dc_err_advise(struct dc_err *err, enum dc_interface interface);

/* --- For rare errors, which include their remedy --- */

#define DC_OPTION_OR_FIELD(option, field) option " (decant copy) or " field " (Import, Upload)"
#define DC_MORE_MEMORY                    "allow more with --memory (decant copy) or --fill-memory (decant-node)"
#define DC_OWNERS_REFUSED                 "as the storage refuses them: NFS may squash users"
