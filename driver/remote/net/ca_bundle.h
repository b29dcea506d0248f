// SPDX-License-Identifier: Apache-2.0
/*
 * net/ca_bundle.h - finds the system CA bundle. libcurl and OpenSSL only know its path on the
 * distribution that built them, but the packaged kubectl plugin ships them to other
 * distributions.
 */
#pragma once

/*
 * Returns the first that exists of $SSL_CERT_FILE, `usual` (the library's built-in path) and
 * the paths of other distributions. Falls back to `usual`, which may be NULL. Do not free the
 * result.
 */
const char *dc_ca_bundle_find(const char *usual);
