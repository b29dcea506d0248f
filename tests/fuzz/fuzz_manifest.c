// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_manifest.c - registry responses: a challenge, a token, an index, a manifest or a
 * config.
 */
#include <strings.h>

#include "base/text/json.h"
#include "decant/cleanup.h"
#include "fuzz/fuzz.h"
#include "registry/auth_challenge.h"
#include "registry/manifest.h"

/* The password is sent to the challenge's realm. */
static void read_challenge(const char *text)
{
    struct dc_challenge c;
    dc_autofree char *url = NULL;
    struct dc_err err = {0};

    if (dc_challenge_parse(text, &c, &err) == 0 && c.bearer &&
        dc_challenge_token_url(&c, "a/b", false, &url, &err) == 0)
        assert(strncasecmp(url, "https://", strlen("https://")) == 0);
}

static void read_token(const json_t *document)
{
    dc_autofree char *header = NULL;
    unsigned seconds = 0;
    struct dc_err err = {0};

    if (dc_token_parse(document, &header, &seconds, &err) == 0)
        assert(!strpbrk(header, "\r\n"));
}

/* Digests become parts of paths. */
static void read_index(const json_t *document)
{
    struct dc_oci_choices choices;
    struct dc_oci_blob blob;
    struct dc_err by_tag = {0}, err = {0};

    if (dc_oci_choose_tag(document, "1", &blob, &by_tag) == 0)
        assert(dc_oci_digest_valid(blob.digest));
    if (dc_oci_choose_by_platform(document, "linux/amd64", &choices, &err) != 0)
        return;
    assert(choices.n > 0 && choices.n <= DC_OCI_CHOICES);
    for (size_t i = 0; i < choices.n; i++)
        assert(dc_oci_digest_valid(choices.item[i].digest));
}

static void read_manifest(const json_t *document)
{
    struct dc_oci_manifest m = {0};
    struct dc_oci_choice choice = {0};
    struct dc_err err = {0};
    size_t disk = 0;

    if (dc_oci_manifest_parse(document, &m, &err) != 0)
        return;
    for (size_t i = 0; i < m.n; i++)
        assert(dc_oci_digest_valid(m.layers[i].digest));
    dc_oci_choice_describe(&choice, &m, "");
    assert(dc_oci_choose_disk(&m, "", &disk, &err) != 0 || disk < m.n);
    dc_oci_manifest_done(&m);
}

static void read_config(const json_t *document)
{
    char labels[200];
    struct dc_err err = {0};

    (void)dc_oci_config_check(document, "linux/amd64", &err);
    dc_oci_claim_labels(document, labels, sizeof labels);
    assert(!labels[0] || labels[strlen(labels) - 1] == '\n');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *text = fuzz_text(&data, &size, '\0');
    dc_autojson json_t *document = NULL;
    enum dc_oci_kind kind = DC_OCI_INDEX;
    struct dc_err err = {0};

    read_challenge(text);
    if (dc_json_parse(text, strlen(text), &document, &err) != 0)
        return 0;
    read_token(document);
    read_config(document);
    if (dc_oci_detect_document_kind(document, &kind, &err) == 0)
        (kind == DC_OCI_INDEX ? read_index : read_manifest)(document);
    return 0;
}
