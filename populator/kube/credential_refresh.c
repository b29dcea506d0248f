// SPDX-License-Identifier: Apache-2.0
/*
 * kube/credential_refresh.c - reruns a credential plugin on expiry or after a 401, like
 * plugin/pkg/client/auth/exec in client-go v0.36.
 */
#include "kube/credential_refresh.h"

#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/secret_text.h"
#include "base/time/clock.h"
#include "kube/credential_plugin.h"

struct dc_kube_plugin {
    char *dir;
    json_t *exec, *cluster;
    struct dc_kube_config current; /* The credentials from the latest refresh, if any. */
    bool refreshed;                /* The credentials have been refreshed at least once. */
    int64_t expires_ms;            /* Wall-clock expiry time, or 0 for never. */
    uint64_t ran_ns;
    bool rejected;
};

/* Free the fields that dc_kube_run_credential_plugin() sets. */
static void drop_credentials(struct dc_kube_config *c)
{
    dc_secret_free(&c->token);
    dc_secret_free(&c->key_pem);
    free(c->cert_pem);
    *c = (struct dc_kube_config){0};
}

void dc_kube_plugin_free(struct dc_kube_plugin *p)
{
    if (!p)
        return;
    drop_credentials(&p->current);
    json_decref(p->exec);
    json_decref(p->cluster);
    free(p->dir);
    free(p);
}

int dc_kube_plugin_new(const char *dir, const json_t *exec, const json_t *cluster,
                       struct dc_kube_config *ret, struct dc_err *err)
{
    struct dc_kube_plugin *p = dc_xcalloc(1, sizeof *p);

    ret->plugin = p;
    p->dir = dc_xstrdup(dir);
    p->exec = json_deep_copy(exec);
    p->cluster = json_deep_copy(cluster);
    if (dc_kube_run_credential_plugin(dir, exec, cluster, ret, err) != 0)
        return -1;
    p->expires_ms = ret->expires_ms;
    p->ran_ns = dc_clock_ns();
    return 0;
}

int dc_kube_plugin_refresh(const struct dc_kube_config *c, struct dc_err *err)
{
    struct dc_kube_plugin *p = c->plugin;
    struct dc_kube_config fresh = {0};

    if (!p || (!p->rejected && (p->expires_ms == 0 || dc_clock_wall_ms() <= p->expires_ms)))
        return 0;
    if (dc_kube_run_credential_plugin(p->dir, p->exec, p->cluster, &fresh, err) != 0) {
        drop_credentials(&fresh);
        return dc_wrap(err, "credentials for the API server have expired");
    }
    drop_credentials(&p->current);
    p->current = fresh;
    p->refreshed = true;
    p->expires_ms = fresh.expires_ms;
    p->ran_ns = dc_clock_ns();
    p->rejected = false;
    return 0;
}

const struct dc_kube_config *dc_kube_plugin_credentials(const struct dc_kube_config *c)
{
    return c->plugin && c->plugin->refreshed ? &c->plugin->current : c;
}

void dc_kube_plugin_invalidate(const struct dc_kube_config *c, uint64_t sent_ns)
{
    if (c->plugin && c->plugin->ran_ns <= sent_ns)
        c->plugin->rejected = true;
}
