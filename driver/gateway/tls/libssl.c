// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/tls/libssl.c - shims for the libssl.so and libcrypto.so that CivetWeb loads.
 *
 * CivetWeb 1.15 loads these unversioned names, which only development packages provide, and
 * needs a function that OpenSSL 3 has renamed. The shims link to the real libraries and add
 * that function. The gateway finds them through its RPATH.
 *
 * CivetWeb does not expose its sockets, so this is also the only place to set TCP_CORK around
 * large writes. TLS records then share TCP segments, which saves about a tenth of the CPU time.
 */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <stdbool.h>
#include <stddef.h>

#define PUBLIC __attribute__((visibility("default")))

#undef SSL_get_peer_certificate /* A macro since OpenSSL 3.0. */
PUBLIC X509 *SSL_get_peer_certificate(const SSL *ssl);

X509 *SSL_get_peer_certificate(const SSL *ssl)
{
    return SSL_get1_peer_certificate(ssl);
}

static void set_cork(const SSL *ssl, int on)
{
    const int before = errno; /* CivetWeb inspects the write's errno. */

    /* Failure only costs speed. */
    (void)setsockopt(SSL_get_fd(ssl), IPPROTO_TCP, TCP_CORK, &on, sizeof on);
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
