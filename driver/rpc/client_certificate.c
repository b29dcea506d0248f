// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/client_certificate.c - client certificates that are kept in memory and never written to
 * disk.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "rpc/tls.h"

struct dc_rpc_identity {
    pthread_mutex_t lock; /* Protects `pems`. No other lock is taken while it is held. */
    struct dc_rpc_pems pems;
};

int dc_rpc_identity_new(struct dc_rpc_identity **ret, struct dc_err *err)
{
    struct dc_rpc_identity *id = calloc(1, sizeof *id);

    if (!id)
        return dc_fail(err, DC_NO_MEMORY, 0, "identity");
    pthread_mutex_init(&id->lock, NULL);
    *ret = id;
    return 0;
}

void dc_rpc_identity_free(struct dc_rpc_identity *id)
{
    if (!id)
        return;
    dc_rpc_pems_done(&id->pems);
    pthread_mutex_destroy(&id->lock);
    free(id);
}

static int copy_pems(const char *const text[3], struct dc_rpc_pems *ret, struct dc_err *err)
{
    for (size_t i = 0; i < DC_LEN(ret->text); i++) {
        ret->text[i] = strdup(text[i]);
        if (!ret->text[i])
            return dc_fail(err, DC_NO_MEMORY, 0, "certificates");
    }
    return 0;
}

int dc_rpc_identity_set(struct dc_rpc_identity *id, const char *ca_crt, const char *tls_crt,
                        const char *tls_key, struct dc_err *err)
{
    const char *const text[] = {ca_crt, tls_crt, tls_key};
    DC_AUTO(dc_rpc_pems_done) struct dc_rpc_pems fresh = {0};

    if (copy_pems(text, &fresh, err) != 0 ||
        dc_rpc_pems_check("certificates", &fresh, err) != 0)
        return -1;
    pthread_mutex_lock(&id->lock);
    struct dc_rpc_pems old = id->pems;
    fresh.stamp = old.stamp + 1;
    id->pems = fresh;
    pthread_mutex_unlock(&id->lock);
    fresh = old;
    return 0;
}

uint64_t dc_rpc_identity_stamp(struct dc_rpc_identity *id)
{
    pthread_mutex_lock(&id->lock);
    uint64_t stamp = id->pems.stamp;
    pthread_mutex_unlock(&id->lock);
    return stamp;
}

int dc_rpc_identity_pems(struct dc_rpc_identity *id, struct dc_rpc_pems *ret,
                         struct dc_err *err)
{
    DC_AUTO(dc_rpc_pems_done) struct dc_rpc_pems p = {0};
    int rc = -1;

    pthread_mutex_lock(&id->lock);
    p.stamp = id->pems.stamp;
    if (!id->pems.text[2])
        dc_fail(err, DC_UNAVAILABLE, 0,
                "the client certificate is not available yet; see the log for the reason");
    else
        rc = copy_pems((const char *const *)id->pems.text, &p, err);
    pthread_mutex_unlock(&id->lock);
    if (rc != 0)
        return -1;
    *ret = p;
    p = (struct dc_rpc_pems){0};
    return 0;
}
