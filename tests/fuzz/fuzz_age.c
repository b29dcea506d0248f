// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_age.c - age files and keys. A file that is refused must yield no data. */
#include "age/age.h"
#include "fuzz/fuzz.h"

/* A test key that only the corpus uses. */
#define KEY "AGE-SECRET-KEY-1LKK3PLDV888RVC8YF8S5VAM33YS4J4G76XMHW5VPYNCCNLCLKWHSHY7WWC"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *text = strndup((const char *)data, size);
    dc_autobuf struct dc_buf plain = {0};
    struct dc_err err = {0};

    if (dc_age_open(KEY, DC_AGE_ANY_KIND, data, size, &plain, &err) != 0)
        assert(plain.len == 0 && (err.kind == DC_CORRUPT || err.kind == DC_DENIED));
    dc_err_clear(&err);
    if (text && dc_age_keys_check(text, &err) != 0)
        assert(err.kind == DC_BAD_INPUT);
    return 0;
}
