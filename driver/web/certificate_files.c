// SPDX-License-Identifier: Apache-2.0
/* web/certificate_files.c - notices when tls.crt and tls.key in a directory have changed. */
#include "web/certificate_files.h"

#include <stdlib.h>

#include "base/crypto/hash.h"
#include "base/system/small_file.h"
#include "base/text/secret_text.h"
#include "decant/cleanup.h"
#include "decant/log.h"

/* Room for a chain of dozens of certificates. */
#define PEM_MAX (64u << 10)

void dc_web_certificate_done(struct dc_web_certificate *c)
{
    dc_secret_free(&c->key);
    free(c->crt);
    c->crt = NULL;
}

bool dc_web_read_changed_certificate(struct dc_web_certificate_files *files,
                                     struct dc_web_certificate *ret)
{
    DC_AUTO(dc_web_certificate_done) struct dc_web_certificate c = {0};
    struct dc_err err = {0};

    if (dc_small_file_read_text(files->dir, "tls.crt", PEM_MAX, &c.crt, &err) != 0 ||
        dc_small_file_read_text(files->dir, "tls.key", PEM_MAX, &c.key, &err) != 0) {
        if (!files->is_failure_logged)
            dc_log_err(DC_LOG_WARN, "web", "cannot read the server's certificate", &err, NULL);
        files->is_failure_logged = true;
        return false;
    }
    const uint64_t hash = dc_hash_add_text(dc_hash_text(c.crt), c.key);

    files->is_failure_logged = false;
    if (hash == files->hash)
        return false;
    files->hash = hash;
    *ret = (struct dc_web_certificate){dc_steal(c.crt), dc_steal(c.key)};
    return true;
}
