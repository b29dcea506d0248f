// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/import_kinds.c - the table of source types, which matches
 * deploy/crds/imports.yaml.
 */
#include "shared/source_spec/import_kinds.h"

#include "base/num.h"

#define MEMBER(name) .member = name, .field = "spec." name
#define WEB_FILE     (DC_IMPORT_DISK | DC_IMPORT_FILE | DC_IMPORT_WEB)
#define IN_BUCKET    (WEB_FILE | DC_IMPORT_FILE_TREE | DC_IMPORT_BUCKET)

static const struct dc_import_kind kinds[] = {
    {MEMBER("http"), .traits = WEB_FILE | DC_IMPORT_FILE_TREE | DC_IMPORT_HEADERS,
     .schemes = {"http://", "https://"}},
    {MEMBER("s3"), .traits = IN_BUCKET, .store = DC_STORE_S3},
    {MEMBER("gcs"), .traits = IN_BUCKET, .store = DC_STORE_GOOGLE},
    {MEMBER("registry"),
     .traits = DC_IMPORT_DISK | DC_IMPORT_FILE_TREE | DC_IMPORT_WEB | DC_IMPORT_IMAGE},
    {MEMBER("nbd"), .traits = DC_IMPORT_DISK, .schemes = {"nbd://", "nbds://"}},
    {MEMBER("blank"), .traits = DC_IMPORT_DISK | DC_IMPORT_ZEROS},
    {MEMBER("huggingFace"), .traits = DC_IMPORT_FILE_TREE | DC_IMPORT_WEB,
     .schemes = {"hf://"}},
    {MEMBER("backup"), .traits = WEB_FILE | DC_IMPORT_BUCKET | DC_IMPORT_SELECTS_BACKUP,
     .store = DC_STORE_S3},
};

const struct dc_import_kind *dc_import_kind(const json_t *spec)
{
    const struct dc_import_kind *found = NULL;

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        if (!json_object_get(spec, kinds[i].member))
            continue;
        if (found)
            return NULL;
        found = &kinds[i];
    }
    return found;
}

bool dc_import_has_trait(const json_t *spec, unsigned traits)
{
    const struct dc_import_kind *kind = dc_import_kind(spec);

    return kind && (kind->traits & traits);
}

const json_t *dc_import_source(const json_t *spec)
{
    const struct dc_import_kind *kind = dc_import_kind(spec);

    return kind ? json_object_get(spec, kind->member) : NULL;
}

static bool is_tree(const json_t *source, bool of_image)
{
    return dc_import_has_trait(source, DC_IMPORT_FILE_TREE) &&
           dc_import_has_trait(source, DC_IMPORT_IMAGE) == of_image;
}

static bool has_files(const json_t *spec, bool of_image)
{
    const json_t *directories = json_object_get(spec, "folders"), *directory;
    size_t i;

    json_array_foreach (directories, i, directory)
        if (is_tree(directory, of_image))
            return true;
    return dc_json_text_is(spec, "contentType", "files") && is_tree(spec, of_image);
}

bool dc_import_has_listing(const json_t *spec)
{
    return has_files(spec, false);
}

bool dc_import_has_layers(const json_t *spec)
{
    return has_files(spec, true);
}

static bool is_web_file(const json_t *source)
{
    return json_object_get(source, "http") != NULL;
}

bool dc_import_may_download_to_count(const json_t *spec)
{
    const json_t *directory;
    size_t i;

    json_array_foreach (json_object_get(spec, "folders"), i, directory)
        if (is_web_file(directory))
            return true;
    return dc_import_has_layers(spec) ||
           (dc_json_text_is(spec, "contentType", "files") && is_web_file(spec));
}

bool dc_import_keeps_image_modes(const json_t *spec)
{
    return dc_import_has_layers(spec) && dc_json_int(spec, "files.fileMode") == 0;
}
