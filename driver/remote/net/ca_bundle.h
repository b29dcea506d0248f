// SPDX-License-Identifier: Apache-2.0
/*
 * net/ca_bundle.h - finds the system CA bundle. libcurl and OpenSSL only know its path on the
 * distribution that built them, but the packaged kubectl plugin ships them to other
 * distributions.
 */
#pragma once

/*
 * Returns `usual`, the library's built-in path, if it exists or is NULL. Otherwise tries
 * $SSL_CERT_FILE and then the paths of other distributions, falling back to `usual`. Do not
 * free the result.
 */
const char *dc_ca_bundle_find(const char *usual);
