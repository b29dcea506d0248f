// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_token.c - signed tokens, which anybody can send to the gateway. Without a CA, none
 * is accepted.
 */
#include "base/crypto/signed_token.h"
#include "decant/cleanup.h"
#include "fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *token = fuzz_text(&data, &size, '\0');
    char *text = NULL;
    struct dc_err err = {0};

    assert(dc_signed_token_verify("/nonexistent", "name", token, &text, &err) != 0 && !text);
    return 0;
}
