// SPDX-License-Identifier: Apache-2.0
/* copy/files.c - command-line handling for sources that are trees of files. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "bucket/object_url.h"
#include "copy/arguments.h"
#include "copy/settings_file.h"
#include "files/file_options.h"
#include "files/files_fill.h"
#include "location/source_kinds.h"

static bool is_hub(const char *word)
{
    return strncmp(word, DC_HUB_SCHEME, strlen(DC_HUB_SCHEME)) == 0;
}

bool copy_wants_files(const struct copy_settings *s)
{
    if (!s->accepts_files || s->content != COPY_CONTENT_IMAGE ||
        copy_option_was_given(s, "content"))
        return s->content == COPY_CONTENT_FILES;
    return s->lists_files || is_hub(s->source) ||
           (dc_is_object_url(s->source) && dc_ends_with(s->source, "/"));
}

/*
 * Reads HF_TOKEN, or the token stored by "hf auth login" (see constants.py in huggingface_hub).
 * *ret is NULL if there is none.
 */
static int read_hub_token(bool allows_stored, char **ret, struct dc_err *err)
{
    static const char *const places[][2] = {{"HF_TOKEN_PATH", ""},
                                            {"HF_HOME", "/token"},
                                            {"XDG_CACHE_HOME", "/huggingface/token"},
                                            {"HOME", "/.cache/huggingface/token"}};
    const char *token = copy_getenv("HF_TOKEN");
    size_t i = 0;

    if (token) {
        *ret = dc_xstrdup(token);
        return 0;
    }
    while (i < DC_LEN(places) && !copy_getenv(places[i][0]))
        i++;
    if (!allows_stored || i == DC_LEN(places) ||
        copy_env_is_true("HF_HUB_DISABLE_IMPLICIT_TOKEN"))
        return 0;
    dc_autofree char *path = dc_xasprintf("%s%s", copy_getenv(places[i][0]), places[i][1]);
    return access(path, R_OK) == 0 ? copy_settings_read(path, ret, err) : 0;
}

int copy_parse_hub_source(const char *word, struct copy_source *src, struct dc_err *err)
{
    if (!src->has_files || !is_hub(word))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "SOURCE \"%s\": expected " DC_HUB_SCHEME
                       "OWNER/NAME, with --content files or without --content",
                       word);
    src->spec.kind = DC_SOURCE_FILES;
    src->spec.url = word;
    src->spec.endpoint = getenv("HF_ENDPOINT");
    (void)snprintf(src->name, sizeof src->name, "%s", word);
    /* The stored token is for Hugging Face, and the user has not chosen to expose it. */
    const char *endpoint = copy_getenv("HF_ENDPOINT");
    const bool is_encrypted =
        !endpoint || strncasecmp(endpoint, "https://", strlen("https://")) == 0;
    if (read_hub_token(is_encrypted, &src->password, err) != 0)
        return -1;
    if (!src->password || !copy_trim(src->password)[0]) {
        (void)snprintf(
            src->credentials_hint, sizeof src->credentials_hint,
            "no token was sent: HF_TOKEN is not set, and %s",
            is_encrypted
                ? "hf auth login has not stored one"
                : "the token of hf auth login is sent only to an https:// HF_ENDPOINT");
        return 0;
    }
    src->spec.password = src->password;
    dc_pasted_trim(src->password);
    return dc_pasted_check(src->password, err) == 0
               ? 0
               : dc_wrap(err, "HF_TOKEN, or the hub's token file");
}

int copy_apply_file_options(const struct copy_settings *s, struct copy_source *src,
                            struct dc_err *err)
{
    struct dc_source_spec *spec = &src->spec;
    const bool hub = dc_source_has_trait(spec, DC_TRAIT_TREE);

    spec->include = s->include.n > 0 ? s->include.item : NULL;
    spec->exclude = s->exclude.n > 0 ? s->exclude.item : NULL;
    if (!src->has_files)
        return 0;
    if (!dc_source_has_trait(spec, DC_TRAIT_WEB))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "SOURCE %s cannot list files; expected https://, s3://, gs://, hf:// or docker://",
            src->name);
    if (!hub && s->layout)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--layout " DC_LAYOUT_HUB_CACHE " is for " DC_HUB_SCHEME);
    spec->kind = DC_SOURCE_FILES;
    spec->layout = s->layout ? DC_LAYOUT_HUB_CACHE : NULL;
    return 0;
}

static int parse_mode(const char *option, const char *text, uint32_t *ret, struct dc_err *err)
{
    if (!text)
        return 0;
    *ret = strlen(text) <= 5 && !text[strspn(text, "01234567")]
               ? (uint32_t)strtoul(text, NULL, 8)
               : 0;
    return *ret > 0
               ? 0
               : dc_fail(err, DC_BAD_INPUT, 0,
                         "%s is \"%s\"; expected an octal number, such as 0750", option, text);
}

int copy_apply_owner_and_modes(const struct copy_settings *s, struct dc_fill_spec *spec,
                               struct dc_err *err)
{
    spec->owner = s->owner;
    if (parse_mode("--file-mode", s->file_mode, &spec->file_mode, err) != 0 ||
        parse_mode("--directory-mode", s->directory_mode, &spec->directory_mode, err) != 0)
        return -1;
    return dc_files_check_meta(spec, err);
}
