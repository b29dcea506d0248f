// SPDX-License-Identifier: Apache-2.0
/*
 * shared/snapshot_metadata/metadata_service.c - reads a SnapshotMetadataService, and requests
 * and reviews a token. The steps are in reverse order.
 */
#include "shared/snapshot_metadata/metadata_service.h"

#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/base64.h"
#include "base/text/secret_text.h"
#include "kube/review.h"

/* The shortest lifetime that the API server grants. */
#define TOKEN_LIFETIME_S 600

struct dc_metadata_lookup {
    struct dc_kube *kube;
    struct dc_kube_call *call;
    dc_metadata_lookup_fn *done;
    void *arg;
    char *driver, *account_ns;
    enum dc_kube_kind version;
    char *address, *audience, *ca_pem, *token;
    struct dc_metadata_service service;
    struct dc_err err;
};

static void report_error(struct dc_metadata_lookup *l)
{
    l->done(l->arg, NULL, &l->err);
}

/* Reports the error of a request that has failed, and returns true. */
static bool report_if_failed(struct dc_metadata_lookup *l, const struct dc_kube_reply *reply)
{
    l->call = NULL;
    if (reply->answer == DC_KUBE_DONE)
        return false;
    l->err = reply->err;
    report_error(l);
    return true;
}

/* Takes ownership of `body`. */
static void create_object(struct dc_metadata_lookup *l, struct dc_kube_ref ref, json_t *body,
                          dc_kube_done_fn *done)
{
    dc_autojson json_t *owned = dc_xcheck(body);
    const struct dc_kube_request request = {.verb = DC_KUBE_CREATE, .ref = ref, .body = owned};

    if (dc_kube_start(l->kube, &request, done, l, &l->call, &l->err) != 0)
        report_error(l);
}

static int refuse_audience(const struct dc_metadata_lookup *l, struct dc_err *err)
{
    return dc_fail(err, DC_DENIED, 0,
                   "the API server itself accepts tokens for the audience \"%.100s\"; give "
                   "SnapshotMetadataService %s an audience of its own",
                   l->audience, l->driver);
}

static void on_api_server_review(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_metadata_lookup *l = arg;

    if (report_if_failed(l, reply))
        return;
    if (!dc_json_at(reply->body, "status") ||
        dc_json_bool(reply->body, "status.authenticated")) {
        (void)refuse_audience(l, &l->err);
        report_error(l);
        return;
    }
    l->service = (struct dc_metadata_service){l->address, l->ca_pem, l->token};
    l->done(l->arg, &l->service, &l->err);
}

/*
 * A review without audiences tests those of the API server. Its rejection proves something only
 * if the token is otherwise valid, which this review shows.
 */
static void on_audience_review(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_metadata_lookup *l = arg;

    if (report_if_failed(l, reply))
        return;
    if (dc_json_bool(reply->body, "status.authenticated")) {
        create_object(l, (struct dc_kube_ref){.kind = DC_KUBE_TOKENREVIEW},
                      dc_kube_make_token_review(l->token), on_api_server_review);
        return;
    }
    (void)dc_fail(&l->err, DC_DENIED, 0,
                  "a TokenReview rejects the new token of ServiceAccount " DC_METADATA_ACCOUNT);
    report_error(l);
}

static void on_token(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_metadata_lookup *l = arg;

    if (report_if_failed(l, reply))
        return;
    l->token = dc_xstrdup(dc_json_text_or_empty(reply->body, "status.token"));
    json_t *review = dc_kube_make_token_review(l->token);

    (void)dc_json_put(json_object_get(review, "spec"), "audiences",
                      json_pack("[s]", l->audience));
    create_object(l, (struct dc_kube_ref){.kind = DC_KUBE_TOKENREVIEW}, review,
                  on_audience_review);
}

/* gRPC would take anything else for a URI, which can select a Unix socket or a DNS server. */
static bool is_host_and_port(const char *address)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:[]";

    return address[0] && !address[strspn(address, allowed)];
}

static int read_service(struct dc_metadata_lookup *l, const json_t *service, struct dc_err *err)
{
    l->address = dc_xstrdup(dc_json_text_or_empty(service, "spec.address"));
    l->audience = dc_xstrdup(dc_json_text_or_empty(service, "spec.audience"));
    if (!l->audience[0] || dc_kube_has_audience(l->kube, l->audience))
        return refuse_audience(l, err);
    if (!is_host_and_port(l->address))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "SnapshotMetadataService %s has the address \"%.100s\"; expected "
                       "HOST:PORT",
                       l->driver, l->address);
    if (dc_base64_decode(dc_json_text_or_empty(service, "spec.caCert"), &l->ca_pem, NULL,
                         err) != 0)
        return dc_wrap(err, "spec.caCert of SnapshotMetadataService %s", l->driver);
    if (!strstr(l->ca_pem, "-----BEGIN CERTIFICATE-----"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.caCert of SnapshotMetadataService %s contains no PEM certificate",
                       l->driver);
    return 0;
}

static int get_service(struct dc_metadata_lookup *l, enum dc_kube_kind version,
                       struct dc_err *err);

static void on_service(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_metadata_lookup *l = arg;

    l->call = NULL;
    if (reply->answer == DC_KUBE_NOT_FOUND) {
        if (l->version == DC_KUBE_METADATASERVICE_ALPHA)
            (void)dc_fail(&l->err, DC_NOT_FOUND, 0,
                          "CSI driver %s has no SnapshotMetadataService; install its "
                          "external-snapshot-metadata sidecar",
                          l->driver);
        else if (get_service(l, DC_KUBE_METADATASERVICE_ALPHA, &l->err) == 0)
            return;
        report_error(l);
        return;
    }
    if (report_if_failed(l, reply))
        return;
    if (read_service(l, reply->body, &l->err) != 0) {
        report_error(l);
        return;
    }
    create_object(l,
                  (struct dc_kube_ref){DC_KUBE_SERVICEACCOUNT, l->account_ns,
                                       DC_METADATA_ACCOUNT, "token"},
                  json_pack("{ss ss s{s[s] si}}", "apiVersion", "authentication.k8s.io/v1",
                            "kind", "TokenRequest", "spec", "audiences", l->audience,
                            "expirationSeconds", TOKEN_LIFETIME_S),
                  on_token);
}

static int get_service(struct dc_metadata_lookup *l, enum dc_kube_kind version,
                       struct dc_err *err)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_GET,
                                            .ref = {.kind = version, .name = l->driver}};

    l->version = version;
    return dc_kube_start(l->kube, &request, on_service, l, &l->call, err);
}

int dc_metadata_lookup_start(struct dc_kube *kube, const char *driver, const char *account_ns,
                             dc_metadata_lookup_fn *done, void *arg,
                             struct dc_metadata_lookup **ret, struct dc_err *err)
{
    struct dc_metadata_lookup *l = dc_xcalloc(1, sizeof *l);

    l->kube = kube;
    l->done = done;
    l->arg = arg;
    l->driver = dc_xstrdup(driver);
    l->account_ns = dc_xstrdup(account_ns);
    if (get_service(l, DC_KUBE_METADATASERVICE, err) != 0) {
        dc_metadata_lookup_free(l);
        return -1;
    }
    *ret = l;
    return 0;
}

void dc_metadata_lookup_free(struct dc_metadata_lookup *lookup)
{
    if (!lookup)
        return;
    dc_kube_cancel(lookup->call);
    dc_secret_free(&lookup->token);
    free(lookup->ca_pem);
    free(lookup->audience);
    free(lookup->address);
    free(lookup->account_ns);
    free(lookup->driver);
    free(lookup);
}
