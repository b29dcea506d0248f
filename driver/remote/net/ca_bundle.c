// SPDX-License-Identifier: Apache-2.0
/* net/ca_bundle.c - finds the system CA bundle on any distribution. */
#include "net/ca_bundle.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/num.h"

const char *dc_ca_bundle_find(const char *usual)
{
    /* The paths that kubectl tries, from Go's crypto/x509/root_linux.go. */
    static const char *const bundles[] = {
        "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Gentoo */
        "/etc/pki/tls/certs/ca-bundle.crt",                  /* Fedora */
        "/etc/ssl/ca-bundle.pem",                            /* openSUSE */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* RHEL */
        "/etc/ssl/cert.pem",                                 /* Alpine */
    };
    const char *named = secure_getenv("SSL_CERT_FILE");

    if (named && access(named, R_OK) == 0)
        return named;
    if (!usual || access(usual, F_OK) == 0)
        return usual;
    for (size_t i = 0; i < DC_LEN(bundles); i++) {
        if (access(bundles[i], F_OK) == 0)
            return bundles[i];
    }
    return usual;
}
