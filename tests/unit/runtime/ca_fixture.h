// SPDX-License-Identifier: Apache-2.0
/* unit/runtime/ca_fixture.h - what OpenSSL says of a certificate. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

enum ca_role { CA_SERVER, CA_CLIENT };

/* Whether crt holds against the authorities of bundle, at a time, for a role: `openssl verify`. */
bool ca_openssl_verifies(const char *bundle, const char *crt, enum ca_role role, int64_t at_s);
/* The same by the library, hundreds of times a second. */
bool ca_verified(const char *bundle, const char *crt, enum ca_role role, int64_t at_s);
