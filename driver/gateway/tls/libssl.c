// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/tls/libssl.c - the libssl.so and libcrypto.so that CivetWeb loads.
 *
 * CivetWeb 1.15 opens the two by these names, which only packages for developers have, and asks for a
 * function that OpenSSL 3 has under another name. These here lead to the real ones and add it. The
 * gateway finds them by its RPATH.
 *
 * CivetWeb also gives a handler no access to its socket, so this is the one place that can let
 * the records of a write share TCP segments. perf/README.md says what downloads gain by that.
 */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <stdbool.h>
#include <stddef.h>

#define PUBLIC __attribute__((visibility("default")))

#undef SSL_get_peer_certificate /* a macro since OpenSSL 3.0, ssl(3) */
PUBLIC X509 *SSL_get_peer_certificate(const SSL *ssl);

X509 *SSL_get_peer_certificate(const SSL *ssl)
{
    return SSL_get1_peer_certificate(ssl);
}

static void set_cork(const SSL *ssl, int on)
{
    const int before = errno; /* CivetWeb asks for that of the write */

    (void)setsockopt(SSL_get_fd(ssl), IPPROTO_TCP, TCP_CORK, &on,
                     sizeof on); /* or it is slower */
    errno = before;
}

PUBLIC int SSL_write(SSL *ssl, const void *buf, int num)
{
    const bool has_records = num > SSL3_RT_MAX_PLAIN_LENGTH;
    size_t n;

    if (has_records)
        set_cork(ssl, 1);
    const bool written = SSL_write_ex(ssl, buf, (size_t)num, &n) == 1;
    if (has_records)
        set_cork(ssl, 0);
    return written ? (int)n : -1;
}
