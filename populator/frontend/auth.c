// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/auth.c - authorizes uploads.
 *
 * There are three kinds of bearer token. The controller's tokens come from the Upload's Secret,
 * cover one fill and need no API server. Kubernetes tokens identify users. The gateway's own
 * tokens are for virtctl.
 */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/crypto/signed_token.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "frontend/api_client.h"
#include "frontend/server.h"
#include "gateway/request.h"
#include "runtime/names.h"

/*
 * Tokens for virtctl and other CDI clients refer to a PVC rather than an Upload.
 *
 * A gateway signs them with its client key, and every replica accepts them. The upload must
 * begin within five minutes.
 */

#define GATEWAY   "decant-gateway" /* Common name in the gateway's certificate. */
#define LIFE_S    300
#define LEEWAY_MS 10000 /* Tolerance for clock skew. */

/*
 * Like CDI's upload proxy, return 503 for any PVC that accepts no data, even a populated one.
 */
enum { BAD_REQUEST = 400, UNAUTHORIZED = 401, UNAVAILABLE = 503 };

#define CONTENT_MAX 64 /* Maximum bytes of an invalid content type to quote in an error. */

int dc_gw_claim_token_make(const char *tls_dir, const char *claim, char **ret,
                           struct dc_err *err)
{
    json_int_t expires = dc_clock_wall_ms() / 1000 + LIFE_S;
    dc_autojson json_t *claims =
        json_pack("{ss ss sI}", "use", "claim", "claim", claim, "expires", expires);
    dc_autofree char *text = dc_json_text(claims);

    if (!text)
        return dc_fail(err, DC_BAD_INPUT, 0, "the name of the PVC is not valid UTF-8");
    return dc_signed_token_create_from_dir(tls_dir, text, ret, err);
}

/*
 * Returns true for a PVC token signed by a gateway. `*ret_claims` is then a new reference to
 * its payload.
 */
static bool is_claim_token(const char *tls_dir, const char *token, json_t **ret_claims)
{
    dc_autofree char *text = NULL;
    dc_autojson json_t *claims = NULL;
    struct dc_err ignored = {0}; /* The caller goes on to try the other kinds of token. */

    if (dc_signed_token_verify(tls_dir, GATEWAY, token, &text, &ignored) != 0 ||
        dc_json_parse(text, strlen(text), &claims, &ignored) != 0 ||
        !dc_json_text_is(claims, "use", "claim"))
        return false;
    *ret_claims = dc_steal(claims);
    return true;
}

static int set_upload_from_pvc(struct dc_gw_request *r, const json_t *pvc, const char *claim,
                               struct dc_err *err)
{
    if (!dc_takes_upload(pvc))
        return dc_fail(
            err, DC_NOT_FOUND, 0,
            "PVC %s does not accept uploads: its dataSourceRef does not reference an Upload",
            claim);
    /* This fits: a namespace has at most 63 bytes, and a name 253. */
    (void)snprintf(r->upload, sizeof r->upload, "%.*s/%s", (int)strcspn(claim, "/"), claim,
                   dc_claim_source_name(pvc));
    return 0;
}

/* Appends up to `max` bytes of `text`, HTML-escaped. */
static void append_html_escaped(const char *text, size_t max, struct dc_buf *b)
{
    static const char *const entities[] = {
        ['<'] = "&lt;", ['>'] = "&gt;", ['&'] = "&amp;", ['"'] = "&#34;", ['\''] = "&#39;"};

    for (size_t i = 0; i < max && text[i]; i++) {
        unsigned char c = (unsigned char)text[i];

        if (c < DC_LEN(entities) && entities[c])
            dc_buf_adds(b, entities[c]);
        else
            dc_buf_add(b, &text[i], 1);
    }
}

/*
 * Validates the content type annotation. The error escapes it, because it is user input that
 * clients may show on a web page.
 */
static int check_content_type(const json_t *pvc, const char *claim, struct dc_err *err)
{
    const char *content = dc_json_annotation(pvc, DC_ANNOTATION_CDI_CONTENT);
    dc_autobuf struct dc_buf shown = DC_BUF(CONTENT_MAX * 8);

    if (!content || !content[0] || strcmp(content, "kubevirt") == 0 ||
        strcmp(content, "archive") == 0)
        return 0;
    append_html_escaped(content, CONTENT_MAX, &shown);
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "PVC %s does not accept uploads: its annotation " DC_ANNOTATION_CDI_CONTENT
                   " is %.*s; expected kubevirt or archive",
                   claim, (int)shown.len, shown.data ? shown.data : "");
}

/* Validates a PVC token, and sets `r->upload` to the Upload that the PVC references. */
static int use_claim_token(struct dc_gw_request *r, const json_t *claims, struct dc_err *err,
                           int *ret_status)
{
    const char *claim = dc_json_text_or_empty(claims, "claim");
    dc_autojson json_t *pvc = NULL;

    *ret_status = UNAUTHORIZED;
    if (dc_clock_wall_ms() > dc_json_int(claims, "expires") * 1000 + LEEWAY_MS)
        return dc_fail(err, DC_DENIED, 0,
                       "the token has expired: create another UploadTokenRequest");
    *ret_status = UNAVAILABLE;
    if (!dc_gw_server_of(r)->api_client)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "tokens for PVCs need the API server, and decant-gateway runs with --no-reviews");
    if (dc_gw_object_get(dc_gw_server_of(r)->api_client, DC_KUBE_PVC, claim, &pvc, err) !=
        DC_KUBE_DONE)
        return -1;
    if (set_upload_from_pvc(r, pvc, claim, err) != 0)
        return -1;
    if (dc_json_text_is(pvc, "status.phase", "Bound"))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "PVC %s is already populated; a PVC accepts only one upload", claim);
    *ret_status = BAD_REQUEST;
    return check_content_type(pvc, claim, err);
}

/* --- Controller and Kubernetes tokens --- */

#define CONTROLLER "decant-controller" /* Common name in the controller's certificate. */
#define BEARER     "Bearer "

static bool copy_member(char *to, size_t size, const json_t *claims, const char *key)
{
    const char *text = dc_json_text_or_empty(claims, key);

    return text[0] && (size_t)snprintf(to, size, "%s", text) < size;
}

/* Copies the fill's location from the token. Tokens from older controllers have none. */
static bool read_token_location(struct dc_gw_request *r, const json_t *claims)
{
    struct dc_gw_location *p = &r->location;
    int64_t capacity = dc_json_int(claims, "capacity");

    p->capacity = capacity > 0 ? (uint64_t)capacity : 0;
    return (!dc_json_str(claims, "node") ||
            copy_member(p->node, sizeof p->node, claims, "node")) &&
           (!dc_json_str(claims, "agent") ||
            copy_member(p->agent, sizeof p->agent, claims, "agent")) &&
           (!dc_json_str(claims, "agentName") ||
            copy_member(p->agent_name, sizeof p->agent_name, claims, "agentName"));
}

/* Verifies a controller token: its signature, its expiry and the Upload that it is for. */
static int check_controller_token(struct dc_gw_request *r, const char *pass, struct dc_err *err)
{
    dc_autofree char *text = NULL;
    dc_autojson json_t *claims = NULL;
    char upload[DC_GW_NAME_MAX];

    if (dc_signed_token_verify(dc_gw_server_of(r)->config->tls_dir, CONTROLLER, pass, &text,
                               err) != 0)
        return -1;
    if (dc_json_parse(text, strlen(text), &claims, err) != 0 ||
        !dc_json_text_is(claims, "use", "upload") ||
        !copy_member(upload, sizeof upload, claims, "upload") ||
        !copy_member(r->fill_id, sizeof r->fill_id, claims, "fill") ||
        !read_token_location(r, claims)) {
        dc_err_clear(err);
        return dc_fail(err, DC_DENIED, 0, "the token is not for uploads");
    }
    if (dc_clock_wall_ms() > dc_json_int(claims, "expires") * 1000 + LEEWAY_MS)
        return dc_fail(err, DC_DENIED, 0,
                       "the token has expired: read the renewed one from the Secret in the "
                       "Upload's status.tokenSecret");
    if (!r->upload[0])
        memcpy(r->upload, upload, sizeof r->upload);
    if (strcmp(r->upload, upload) != 0)
        return dc_fail(err, DC_DENIED, 0, "the token is for Upload %s, not for %s", upload,
                       r->upload);
    return 0;
}

static int check_kubernetes_token(struct dc_gw_request *r, const char *token,
                                  struct dc_err *err, int *ret_status)
{
    if (!dc_gw_server_of(r)->api_client) {
        *ret_status = 401;
        return dc_fail(err, DC_DENIED, 0,
                       "the token was not issued by the controller: use the one from the "
                       "Secret in the Upload's status.tokenSecret");
    }
    /* CDI clients use only PVC tokens, and request a new one after a 401. */
    if (!r->upload[0] && r->protocol == DC_GW_VIRTCTL)
        return dc_fail(err, DC_DENIED, 0,
                       "the token is not valid: create another UploadTokenRequest, or specify "
                       "the Upload with ?upload=NAMESPACE/NAME");
    if (!r->upload[0]) {
        *ret_status = 400;
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "no Upload is specified. Add ?upload=NAMESPACE/NAME, or use "
                       "/v1/upload/NAMESPACE/NAME");
    }
    switch (dc_gw_review(dc_gw_server_of(r)->api_client, token, r->upload, err)) {
    case DC_GW_REVIEW_YES:
        return 0;
    case DC_GW_REVIEW_UNKNOWN:
        *ret_status = 401;
        return -1;
    case DC_GW_REVIEW_NO:
        *ret_status = 403;
        return -1;
    case DC_GW_REVIEW_FAILED:
        *ret_status = 503;
        return -1;
    }
    return -1;
}

int dc_gw_authorize(struct dc_gw_request *r, struct dc_err *err, int *ret_status)
{
    const char *header = dc_gw_header(r, "Authorization");

    *ret_status = 401;
    if (!header)
        return dc_fail(
            err, DC_DENIED, 0,
            "no token: send \"Authorization: Bearer TOKEN\" with the token from the Secret in "
            "the Upload's status.tokenSecret, or with your Kubernetes token");
    if (strncasecmp(header, BEARER, strlen(BEARER)) != 0) {
        *ret_status = r->protocol == DC_GW_VIRTCTL ? 400 : 401;
        return dc_fail(err, DC_DENIED, 0, "Authorization: expected \"Bearer TOKEN\"");
    }
    const char *token = header + strlen(BEARER);
    token += strspn(token, " ");
    dc_autojson json_t *claims = NULL;
    if (r->protocol == DC_GW_VIRTCTL &&
        is_claim_token(dc_gw_server_of(r)->config->tls_dir, token, &claims))
        return use_claim_token(r, claims, err, ret_status);
    return dc_is_signed_token(token) ? check_controller_token(r, token, err)
                                     : check_kubernetes_token(r, token, err, ret_status);
}
