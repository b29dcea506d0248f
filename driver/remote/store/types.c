// SPDX-License-Identifier: Apache-2.0
/* store/types.c - selects the store type for a URL. */
#include <unistd.h>

#include "base/num.h"
#include "decant/err.h"
#include "store/directory/directory.h"
#include "store/s3/s3.h"
#include "store/store.h"

static const struct dc_store_type *const types[] = {&dc_store_bucket, &dc_store_directory};

int dc_store_open(const struct dc_store_access *access, struct dc_store **ret,
                  struct dc_err *err)
{
    for (size_t i = 0; i < DC_LEN(types); i++)
        if (types[i]->handles_spec(access->spec))
            return dc_store_open_as(types[i], access, ret, err);
    return dc_fail(err, DC_BAD_INPUT, 0, "the url does not specify an object in a bucket");
}
