// SPDX-License-Identifier: Apache-2.0
/* net/tls_pipe.c - OpenSSL on a blocking socket. */
#include "net/tls_pipe.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/err.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"
#include "net/ca_bundle.h"

enum { PIECE = 64 * 1024 };

struct dc_tls_pipe {
    SSL_CTX *ctx;
    SSL *ssl;
    int fd;
    char piece[PIECE];
};

static int trust_pem(SSL_CTX *ctx, const char *pem, struct dc_err *err)
{
    BIO *b = BIO_new_mem_buf(pem, -1);
    X509_STORE *store = SSL_CTX_get_cert_store(ctx);
    unsigned n = 0;

    for (X509 *x; b && (x = PEM_read_bio_X509(b, NULL, NULL, NULL)) != NULL; X509_free(x))
        n += X509_STORE_add_cert(store, x) == 1;
    BIO_free(b);
    ERR_clear_error(); /* Reaching the end of the PEM text queues an error. */
    return n > 0 ? 0 : dc_fail(err, DC_BAD_INPUT, 0, "the CA bundle contains no certificate");
}

static int trust_system(SSL_CTX *ctx, struct dc_err *err)
{
    if (!dc_broker()) {
        const char *usual = X509_get_default_cert_file(), *found = dc_ca_bundle_find(usual);

        (void)SSL_CTX_set_default_verify_paths(ctx);
        if (found != usual && SSL_CTX_load_verify_file(ctx, found) != 1)
            ERR_clear_error(); /* The handshake will report that the server's CA is unknown. */
        return 0;
    }
    const char *pem = dc_broker()->get_default_cas(false);
    return pem ? trust_pem(ctx, pem, err) : 0;
}

static int set_peer_verification(struct dc_tls_pipe *p, const struct dc_tls_trust *t,
                                 struct dc_err *err)
{
    X509_VERIFY_PARAM *param = SSL_get0_param(p->ssl);
    unsigned char address[16];
    bool is_address =
        inet_pton(AF_INET, t->host, address) == 1 || inet_pton(AF_INET6, t->host, address) == 1;
    int named = is_address ? X509_VERIFY_PARAM_set1_ip_asc(param, t->host)
                           : X509_VERIFY_PARAM_set1_host(param, t->host, 0) &&
                                 SSL_set_tlsext_host_name(p->ssl, t->host);

    if (!named)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is not a valid host name for a certificate",
                       t->host);
    SSL_set_verify(p->ssl, t->insecure ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, NULL);
    return 0;
}

static int run_handshake(struct dc_tls_pipe *p, const struct dc_tls_trust *t,
                         struct dc_err *err)
{
    if (SSL_connect(p->ssl) == 1)
        return 0;
    long wrong = SSL_get_verify_result(p->ssl);
    if (wrong != X509_V_OK && !t->insecure)
        return dc_with_problem(err, UNTRUSTED_CA,
                               dc_fail(err, DC_DENIED, 0,
                                       "the certificate of %s is not trusted: %s", t->host,
                                       X509_verify_cert_error_string(wrong)));
    const char *why = ERR_reason_error_string(ERR_peek_last_error());
    return dc_fail(err, DC_REMOTE, 0, "TLS with %s failed: %s", t->host,
                   why ? why : "the connection was closed");
}

int dc_tls_pipe_open(int fd, const struct dc_tls_trust *t, struct dc_tls_pipe **ret,
                     struct dc_err *err)
{
    struct dc_tls_pipe *p = calloc(1, sizeof *p);

    if (!p)
        return dc_fail(err, DC_NO_MEMORY, 0, "TLS");
    p->fd = fd;
    p->ctx = SSL_CTX_new(TLS_client_method());
    p->ssl = p->ctx ? SSL_new(p->ctx) : NULL;
    int rc = p->ssl ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "TLS");
    if (rc == 0)
        rc = t->ca_pem ? trust_pem(p->ctx, t->ca_pem, err) : trust_system(p->ctx, err);
    if (rc == 0 &&
        (SSL_set_min_proto_version(p->ssl, TLS1_2_VERSION), SSL_set_fd(p->ssl, fd)) != 1)
        rc = dc_fail(err, DC_NO_MEMORY, 0, "TLS");
    if (rc == 0)
        rc = set_peer_verification(p, t, err);
    if (rc == 0)
        rc = run_handshake(p, t, err);
    ERR_clear_error();
    if (rc != 0) {
        dc_tls_pipe_close(p);
        return -1;
    }
    *ret = p;
    return 0;
}

static bool write_all(int fd, const char *data, size_t len)
{
    while (len > 0) {
        ssize_t n = send(fd, data, len, MSG_NOSIGNAL);

        if (n <= 0)
            return false;
        data += n;
        len -= (size_t)n;
    }
    return true;
}

void dc_tls_pipe_run(struct dc_tls_pipe *p, int plain)
{
    struct pollfd fds[] = {{.fd = p->fd, .events = POLLIN}, {.fd = plain, .events = POLLIN}};
    bool open = true;

    while (open) {
        bool held = SSL_pending(p->ssl) > 0;

        if (!held && poll(fds, 2, -1) < 0)
            continue; /* Interrupted by a signal. */
        if (held || fds[0].revents) {
            int n = SSL_read(p->ssl, p->piece, PIECE);

            open = n > 0 && write_all(plain, p->piece, (size_t)n);
        }
        if (open && !held && fds[1].revents) {
            ssize_t n = read(plain, p->piece, PIECE);

            open = n > 0 && SSL_write(p->ssl, p->piece, (int)n) > 0;
        }
    }
    ERR_clear_error();
}

void dc_tls_pipe_close(struct dc_tls_pipe *p)
{
    if (!p)
        return;
    SSL_free(p->ssl);
    SSL_CTX_free(p->ctx);
    free(p);
}
