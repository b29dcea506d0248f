// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/tls_diagnosis.c - explains why a TLS handshake failed.
 *
 * gRPC reports only "certificate verify failed", or "Socket closed" if the server rejects the
 * client. This file repeats the handshake with OpenSSL to find the cause. The result is used
 * only in error messages.
 */
#include <errno.h>
#include <netdb.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/crypto/pem.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "rpc/tls.h"

#define HANDSHAKE_TIMEOUT_NS DC_NS_PER_S

struct handshake {
    int fd;
    SSL_CTX *ctx;
    SSL *ssl;
    BIO *in, *out; /* Memory BIOs, owned by `ssl`. */
    uint64_t until_ns;
};

static void handshake_done(struct handshake *l)
{
    SSL_free(l->ssl);
    SSL_CTX_free(l->ctx);
    dc_close_at(&l->fd);
    ERR_clear_error();
}

/* Names in certificates are untrusted, so anything but printable ASCII becomes '?'. */
static const char *mask_unprintable(char *name)
{
    for (char *c = name; *c; c++)
        if (*c < ' ' || *c > '~')
            *c = '?';
    return name;
}

static const char *get_common_name(X509_NAME *name, char ret[static 64])
{
    if (X509_NAME_get_text_by_NID(name, NID_commonName, ret, 64) < 0)
        (void)snprintf(ret, 64, "?");
    return mask_unprintable(ret);
}

/* Returns the first DNS name, or else the common name. Clients ignore that if there is any. */
static const char *get_server_name(X509 *x, char ret[static 64])
{
    GENERAL_NAMES *all = X509_get_ext_d2i(x, NID_subject_alt_name, NULL, NULL);
    const GENERAL_NAME *first = sk_GENERAL_NAME_value(all, 0);

    (void)get_common_name(X509_get_subject_name(x), ret);
    if (first && first->type == GEN_DNS)
        (void)snprintf(ret, 64, "%.*s", ASN1_STRING_length(first->d.dNSName),
                       (const char *)ASN1_STRING_get0_data(first->d.dNSName));
    GENERAL_NAMES_free(all);
    return mask_unprintable(ret);
}

static const char *format_date(const ASN1_TIME *time, char ret[static 32])
{
    DC_AUTO(dc_bio_free_at) BIO *b = BIO_new(BIO_s_mem());
    int n = b && ASN1_TIME_print(b, time) == 1 ? BIO_read(b, ret, 31) : 0;

    ret[n > 0 ? n : 0] = '\0';
    return ret;
}

/*
 * Describes a problem with the certificate's validity period or key usage. Empty if there is
 * none.
 */
static void describe_cert_problem(X509 *x, bool server, char ret[static 96])
{
    char when[32];

    ret[0] = '\0';
    if (X509_cmp_current_time(X509_get0_notAfter(x)) < 0)
        (void)snprintf(ret, 96, "it expired on %s", format_date(X509_get0_notAfter(x), when));
    else if (X509_cmp_current_time(X509_get0_notBefore(x)) > 0)
        (void)snprintf(ret, 96, "it is not valid before %s",
                       format_date(X509_get0_notBefore(x), when));
    else if (X509_check_purpose(x, server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT,
                                0) != 1)
        (void)snprintf(ret, 96, "its extended key usage lacks %s",
                       server ? "serverAuth" : "clientAuth");
}

bool dc_rpc_diagnose_own_cert(const struct dc_rpc_pems *pems, bool server,
                              char ret_why[static DC_RPC_DIAGNOSIS_MAX])
{
    DC_AUTO(dc_x509_free_at) X509 *x = dc_pem_read_cert(pems->text[1]);
    char fault[96], cn[64];

    if (!x)
        return false; /* Loading has already reported this. */
    describe_cert_problem(x, server, fault);
    if (!fault[0])
        return false;
    (void)snprintf(ret_why, DC_RPC_DIAGNOSIS_MAX, "tls.crt is for '%s': %s",
                   get_common_name(X509_get_subject_name(x), cn), fault);
    return true;
}

/* Connects to a numeric address only, because a DNS lookup could exceed the deadline. */
static int dial_server(const char *target, uint64_t until_ns)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_STREAM};
    const char *colon = strrchr(target, ':');
    struct addrinfo *found;
    char host[64];
    int error = 0;
    socklen_t len = sizeof error;

    if (!colon || colon - target >= (int)sizeof host)
        return -1;
    bool bracket = target[0] == '[' && colon > target && colon[-1] == ']';
    (void)snprintf(host, sizeof host, "%.*s", (int)(colon - target) - 2 * bracket,
                   target + bracket);
    if (getaddrinfo(host, colon + 1, &hints, &found) != 0)
        return -1;
    dc_autoclose int fd =
        socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int rc = fd < 0 ? -1 : connect(fd, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    if (rc != 0 && (fd < 0 || errno != EINPROGRESS))
        return -1;
    struct pollfd p = {.fd = fd, .events = POLLOUT};
    int left_ms = (int)((until_ns - dc_clock_ns()) / 1000000);
    if (poll(&p, 1, left_ms) != 1 || getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) != 0 ||
        error != 0)
        return -1;
    return dc_steal_fd(&fd);
}

/*
 * Sends OpenSSL's buffered output. If OpenSSL wrote to a closed socket itself, it would raise
 * SIGPIPE.
 */
static void handshake_send(struct handshake *l)
{
    char bytes[4096];

    /* A failure shows up when receiving. */
    for (int n; (n = BIO_read(l->out, bytes, sizeof bytes)) > 0;)
        (void)send(l->fd, bytes, (size_t)n, MSG_NOSIGNAL);
}

static bool handshake_receive(struct handshake *l)
{
    struct pollfd p = {.fd = l->fd, .events = POLLIN};
    uint64_t now = dc_clock_ns();
    char bytes[4096];

    if (now >= l->until_ns || poll(&p, 1, (int)((l->until_ns - now) / 1000000) + 1) != 1)
        return false;
    ssize_t n = recv(l->fd, bytes, sizeof bytes, 0);
    return n > 0 && BIO_write(l->in, bytes, (int)n) == (int)n;
}

static int read_byte(SSL *ssl)
{
    char byte;

    return SSL_read(ssl, &byte, 1);
}

static bool run_handshake(struct handshake *l, int (*step)(SSL *ssl))
{
    for (;;) {
        int rc = step(l->ssl);

        handshake_send(l);
        if (rc > 0)
            return true;
        if (SSL_get_error(l->ssl, rc) != SSL_ERROR_WANT_READ || !handshake_receive(l))
            return false;
    }
}

static bool add_trusted_certs(SSL_CTX *ctx, const char *pem)
{
    DC_AUTO(dc_bio_free_at) BIO *b = BIO_new_mem_buf(pem, -1);

    for (X509 *x; b && (x = PEM_read_bio_X509(b, NULL, NULL, NULL)) != NULL; X509_free(x))
        if (X509_STORE_add_cert(SSL_CTX_get_cert_store(ctx), x) != 1) {
            X509_free(x);
            return false;
        }
    ERR_clear_error(); /* The PEM reader reports end of input as an error. */
    return b != NULL;
}

static bool use_client_cert(SSL_CTX *ctx, const struct dc_rpc_pems *pems)
{
    DC_AUTO(dc_x509_free_at) X509 *x = dc_pem_read_cert(pems->text[1]);
    DC_AUTO(dc_pkey_free_at) EVP_PKEY *key = dc_pem_read_key(pems->text[2]);

    return x && key && SSL_CTX_use_certificate(ctx, x) == 1 &&
           SSL_CTX_use_PrivateKey(ctx, key) == 1;
}

static bool begin_handshake(struct handshake *l, const struct dc_rpc_pems *pems,
                            const char *target, const char *peer_name)
{
    static const unsigned char h2[] = "\x02h2";

    l->until_ns = dc_clock_ns() + HANDSHAKE_TIMEOUT_NS;
    l->fd = dial_server(target, l->until_ns);
    if (l->fd < 0)
        return false;
    l->ctx = SSL_CTX_new(TLS_client_method());
    if (!l->ctx || !add_trusted_certs(l->ctx, pems->text[0]) || !use_client_cert(l->ctx, pems))
        return false;
    /* Continue even if verification fails, to see whether the server rejects us too. */
    SSL_CTX_set_verify(l->ctx, SSL_VERIFY_NONE, NULL);
    (void)SSL_CTX_set_alpn_protos(l->ctx, h2, sizeof h2 - 1);
    l->ssl = SSL_new(l->ctx);
    l->in = BIO_new(BIO_s_mem());
    l->out = BIO_new(BIO_s_mem());
    if (!l->ssl || !l->in || !l->out) {
        BIO_free(l->in);
        BIO_free(l->out);
        return false;
    }
    SSL_set_bio(l->ssl, l->in, l->out); /* Takes ownership of both BIOs. */
    (void)BIO_set_mem_eof_return(l->in, -1);
    if (peer_name)
        (void)SSL_set_tlsext_host_name(l->ssl, peer_name);
    return true;
}

static bool diagnose_server_cert(const struct handshake *l, const char *peer_name,
                                 char ret[static DC_RPC_DIAGNOSIS_MAX])
{
    DC_AUTO(dc_x509_free_at) X509 *x = SSL_get1_peer_certificate(l->ssl);
    long verified = SSL_get_verify_result(l->ssl);
    char cn[64], issuer[64], fault[96];

    if (!x)
        return false;
    (void)get_server_name(x, cn);
    (void)get_common_name(X509_get_issuer_name(x), issuer);
    describe_cert_problem(x, true, fault);
    if (fault[0])
        (void)snprintf(ret, DC_RPC_DIAGNOSIS_MAX, "the server's certificate, for '%s': %s", cn,
                       fault);
    else if (verified != X509_V_OK)
        (void)snprintf(ret, DC_RPC_DIAGNOSIS_MAX,
                       "the server's certificate, for '%s' issued by '%s', is not trusted: %s; "
                       "expected an issuer in ca.crt",
                       cn, issuer, X509_verify_cert_error_string(verified));
    else if (peer_name && X509_check_host(x, peer_name, 0, 0, NULL) != 1)
        (void)snprintf(ret, DC_RPC_DIAGNOSIS_MAX,
                       "the server's certificate is for '%s', expected one with the name '%s'",
                       cn, peer_name);
    else
        return false;
    return true;
}

/* Explains why the server may have closed the connection after seeing our certificate. */
static void explain_refusal(const struct dc_rpc_pems *pems,
                            char ret[static DC_RPC_DIAGNOSIS_MAX])
{
    DC_AUTO(dc_x509_free_at) X509 *x = dc_pem_read_cert(pems->text[1]);
    char cn[64] = "", issuer[64] = "", own[DC_RPC_DIAGNOSIS_MAX];

    if (dc_rpc_diagnose_own_cert(pems, false, own)) {
        (void)snprintf(ret, DC_RPC_DIAGNOSIS_MAX, "the server refuses this client: %.200s",
                       own);
        return;
    }
    if (x) {
        (void)get_common_name(X509_get_subject_name(x), cn);
        (void)get_common_name(X509_get_issuer_name(x), issuer);
    }
    (void)snprintf(ret, DC_RPC_DIAGNOSIS_MAX,
                   "the server refuses this client: tls.crt is for '%s' and issued by '%s'; "
                   "expected an issuer in the server's ca.crt",
                   cn, issuer);
}

bool dc_rpc_diagnose_handshake(const struct dc_rpc_tls *tls, const char *target,
                               char ret_why[static DC_RPC_DIAGNOSIS_MAX])
{
    DC_AUTO(dc_rpc_pems_done) struct dc_rpc_pems pems = {0};
    DC_AUTO(handshake_done) struct handshake l = {.fd = -1};
    struct dc_err err = {0};

    if (dc_rpc_pems_load(tls, &pems, &err) != 0) {
        (void)snprintf(ret_why, DC_RPC_DIAGNOSIS_MAX, "%.*s", DC_RPC_DIAGNOSIS_MAX - 1,
                       err.msg);
        return true;
    }
    if (!begin_handshake(&l, &pems, target, tls->peer_name))
        return false;
    bool shook = run_handshake(&l, SSL_connect);
    if (diagnose_server_cert(&l, tls->peer_name, ret_why))
        return true;
    if (shook && run_handshake(&l, read_byte))
        return false; /* The server accepted us. */
    if (!SSL_get0_peer_certificate(l.ssl) || dc_clock_ns() >= l.until_ns)
        return false; /* Inconclusive: the server is slow or shutting down. */
    explain_refusal(&pems, ret_why);
    return true;
}
