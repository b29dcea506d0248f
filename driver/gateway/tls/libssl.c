// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/tls/libssl.c - the libssl.so and libcrypto.so that CivetWeb loads.
 *
 * CivetWeb 1.15 opens the two by these names, which only packages for developers have, and asks for a
 * function that OpenSSL 3 has under another name. These here lead to the real ones and add it. The
 * gateway finds them by its RPATH.
 *
 * CivetWeb also asks the system three times for each record of 16 KiB: is there anything, the
 * record's head, the record. Here records are read as many at once as have come. CivetWeb must then
 * not wait for the socket while something is left that has been read, so that counts as pending;
 * when it is a part of a record, it is SSL_read() that waits for the rest. In the other direction, the
 * records of one write share TCP segments.
 */
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <stdbool.h>
#include <stddef.h>

#define PUBLIC __attribute__((visibility("default")))

#define READ_AHEAD (128u * 1024)
/* CivetWeb looks in between whether it is to stop. */
#define WAIT_MS 500

#undef SSL_get_peer_certificate /* a macro since OpenSSL 3.0, ssl(3) */
PUBLIC X509 *SSL_get_peer_certificate(const SSL *ssl);

X509 *SSL_get_peer_certificate(const SSL *ssl)
{
    return SSL_get1_peer_certificate(ssl);
}

/* Not SSL_set_read_ahead(): that moves all that is left to the front for each record. */
PUBLIC int SSL_set_fd(SSL *ssl, int fd)
{
    BIO *in = BIO_new_socket(fd, BIO_NOCLOSE), *out = BIO_new_socket(fd, BIO_NOCLOSE);
    BIO *ahead = BIO_new(BIO_f_buffer());

    if (!in || !out || !ahead || BIO_set_read_buffer_size(ahead, READ_AHEAD) != 1) {
        BIO_free(in);
        BIO_free(out);
        BIO_free(ahead);
        return 0;
    }
    SSL_set_bio(ssl, BIO_push(ahead, in), out);
    return 1;
}

static bool is_left(const SSL *ssl)
{
    return SSL_has_pending(ssl) || BIO_pending(SSL_get_rbio(ssl)) > 0;
}

/* No number is known, and none is needed: CivetWeb reads no more than it has room for. */
PUBLIC int SSL_pending(const SSL *ssl)
{
    return is_left(ssl) ? INT_MAX : 0;
}

PUBLIC int SSL_read(SSL *ssl, void *buf, int num)
{
    size_t n;

    if (SSL_read_ex(ssl, buf, (size_t)num, &n) == 1)
        return (int)n;
    if (SSL_want_read(ssl) && is_left(ssl)) {
        struct pollfd pfd = {.fd = SSL_get_fd(ssl), .events = POLLIN};

        (void)poll(&pfd, 1, WAIT_MS);
    }
    return -1;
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
