// SPDX-License-Identifier: Apache-2.0
/* unit/runtime/ca_fixture.h - verifies certificates with OpenSSL. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

enum ca_role { CA_SERVER, CA_CLIENT, CA_METRICS_SERVER };

/* Whether `openssl verify` accepts `crt` for this role and time, with the CAs in `bundle`. */
bool ca_openssl_verifies(const char *bundle, const char *crt, enum ca_role role, int64_t at_s);
/* The same check through the library, which is much faster. */
bool ca_verified(const char *bundle, const char *crt, enum ca_role role, int64_t at_s);
