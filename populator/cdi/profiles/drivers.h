// SPDX-License-Identifier: Apache-2.0
/* profiles/drivers.h - which volumes a storage class can make, by its driver: a table, without any object of users. */
#pragma once
#include <stdbool.h>

#include "base/json.h"

/* Static. */
struct dc_driver_traits {
    const char *key; /* the provisioner, for some with a suffix for the class's parameters */
    const char
        *modes; /* pairs, the preferred one first: X, O, R for ReadWriteMany, ReadWriteOnce and
                          ReadOnlyMany; b, f for Block and Filesystem                        */
    const char *clone; /* the best way to clone, as in StorageProfiles; NULL: no advice      */
    bool snapshots;    /* golden images are better kept as snapshots                         */
    const char *least; /* the smallest volume; NULL: any size                                */
};

enum dc_driver_match { DC_DRIVER_KNOWN, DC_DRIVER_UNKNOWN, DC_DRIVER_PARAMETERS_UNKNOWN };

/* Of a StorageClass. *ret is NULL unless it is KNOWN. */
enum dc_driver_match dc_driver_find(const json_t *class, const struct dc_driver_traits **ret);
