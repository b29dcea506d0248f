// SPDX-License-Identifier: Apache-2.0
/* registry/manifest.c - parses OCI indexes, manifests and configs. */
#include "registry/manifest.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "registry/disk_name.h"

/* --- Mapping kernel architecture names to Go's (go tool dist list) --- */

/*
 * Normalises "linux/x86_64" to "linux/amd64". Both users and images sometimes use the kernel's
 * names.
 */
static void normalize_platform(const char *platform, char ret[DC_PLATFORM])
{
    static const char *const names[][2] = {{"x86_64", "amd64"}, {"aarch64", "arm64"},
                                           {"armv7l", "arm"},   {"armv6l", "arm"},
                                           {"i686", "386"},     {"loongarch64", "loong64"}};
    const char *slash = strchr(platform, '/'), *name = slash ? slash + 1 : platform;
    size_t len = strcspn(name, "/");

    (void)snprintf(ret, DC_PLATFORM, "%s", platform);
    for (size_t i = 0; i < DC_LEN(names); i++) {
        if (strlen(names[i][0]) == len && strncmp(name, names[i][0], len) == 0)
            (void)snprintf(ret, DC_PLATFORM, "%.*s%s%s", (int)(name - platform), platform,
                           names[i][1], name + len);
    }
}

void dc_get_host_platform(char ret[DC_PLATFORM])
{
    struct utsname machine = {0};
    char platform[DC_PLATFORM];

    (void)uname(&machine);
    (void)snprintf(platform, sizeof platform, "linux/%.50s", machine.machine);
    normalize_platform(platform, ret);
}

bool dc_platform_matches(const char *have, const char *want)
{
    char has[DC_PLATFORM], wants[DC_PLATFORM];

    normalize_platform(have, has);
    normalize_platform(want, wants);
    size_t len = strlen(wants);
    return strncmp(has, wants, len) == 0 && (has[len] == '\0' || has[len] == '/');
}

/* --- Documents --- */

int dc_oci_detect_document_kind(const json_t *document, enum dc_oci_kind *ret,
                                struct dc_err *err)
{
    if (dc_json_int(document, "schemaVersion") == 1 || json_object_get(document, "fsLayers"))
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the manifest has the outdated format \"schema 1\"; push the image again "
            "with a current tool, such as skopeo copy");
    bool index = json_is_array(json_object_get(document, "manifests"));
    if (!index && !json_is_array(json_object_get(document, "layers")))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the registry's response is not an image: it has neither \"manifests\" "
                       "nor \"layers\"; expected an OCI image, or Docker's schema 2");
    *ret = index ? DC_OCI_INDEX : DC_OCI_MANIFEST;
    return 0;
}

/*
 * Returns a layer's name from its annotations, or "". KubeVirt exports name each disk
 * (pkg/storage/oci), and tools such as oras name each file (OCI image specification v1.1,
 * "Pre-Defined Annotation Keys").
 */
static const char *get_layer_name(const json_t *descriptor)
{
    static const char *const keys[] = {"io.kubevirt.disk.name",
                                       "org.opencontainers.image.title"};
    const json_t *annotations = json_object_get(descriptor, "annotations");

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        const char *name = json_string_value(json_object_get(annotations, keys[i]));

        if (name)
            return name;
    }
    return "";
}

static int parse_descriptor(const json_t *descriptor, struct dc_oci_blob *ret,
                            struct dc_err *err)
{
    const char *digest = dc_json_text_or_empty(descriptor, "digest");
    int64_t size = dc_json_int(descriptor, "size");

    if (!dc_oci_digest_valid(digest))
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the image has a blob with the digest \"%.80s\"; expected sha256 or sha512",
            digest);
    *ret = (struct dc_oci_blob){.bytes = size > 0 ? (uint64_t)size : 0};
    (void)snprintf(ret->digest, sizeof ret->digest, "%s", digest);
    (void)snprintf(ret->name, sizeof ret->name, "%s", get_layer_name(descriptor));
    return 0;
}

/*
 * Formats a platform such as "linux/arm/v7", or "" if none is given. "unknown/unknown" marks
 * signatures and other non-image entries.
 */
static void platform_of(const json_t *of, char ret[DC_PLATFORM])
{
    const char *os = dc_json_text_or_empty(of, "os"),
               *variant = dc_json_text_or_empty(of, "variant"),
               *architecture = dc_json_text_or_empty(of, "architecture");

    ret[0] = '\0';
    if (architecture[0])
        (void)snprintf(ret, DC_PLATFORM, "%.16s/%.24s%s%.16s", os[0] ? os : "linux",
                       architecture, variant[0] ? "/" : "", variant);
}

static const char *find_annotation(const json_t *descriptor, const char *key)
{
    const char *value =
        json_string_value(json_object_get(json_object_get(descriptor, "annotations"), key));

    return value ? value : "";
}

/*
 * Matches the zstd-compressed duplicate that podman and buildah add to an index
 * (containers/image, internal/manifest).
 */
static bool is_recompressed(const json_t *item)
{
    return strcmp(find_annotation(item, "io.github.containers.compression.zstd"), "true") == 0;
}

static bool is_other_choice(const json_t *item, const json_t *first)
{
    return is_recompressed(item) == is_recompressed(first) &&
           strcmp(dc_json_text_or_empty(json_object_get(item, "platform"), "variant"),
                  dc_json_text_or_empty(json_object_get(first, "platform"), "variant")) == 0;
}

static int add_choice(struct dc_oci_choices *choices, const json_t *item, struct dc_err *err)
{
    struct dc_oci_blob blob;

    if (parse_descriptor(item, &blob, err) != 0)
        return -1;
    for (size_t i = 0; i < choices->n; i++) {
        if (strcmp(choices->item[i].digest, blob.digest) == 0)
            return 0;
    }
    if (choices->n == DC_OCI_CHOICES)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the index has more than %d images for one platform; select one by its "
                       "digest, as NAME@sha256:...",
                       DC_OCI_CHOICES);
    choices->item[choices->n] = (struct dc_oci_choice){0};
    memcpy(choices->item[choices->n++].digest, blob.digest, sizeof blob.digest);
    return 0;
}

int dc_oci_choose_by_platform(const json_t *index, const char *platform,
                              struct dc_oci_choices *ret, struct dc_err *err)
{
    dc_autobuf struct dc_buf there = DC_BUF(256);
    const json_t *manifests = json_object_get(index, "manifests"), *item, *first = NULL;
    char has[DC_PLATFORM];
    bool named = false;
    size_t i;

    json_array_foreach (manifests, i, item) {
        platform_of(json_object_get(item, "platform"), has);
        if (strncmp(has, "unknown/", strlen("unknown/")) == 0)
            continue;
        named |= has[0] != '\0';
        (void)dc_buf_addf(&there, "%s%s", there.len > 0 ? ", " : "", has[0] ? has : "unnamed");
    }
    ret->n = 0;
    json_array_foreach (manifests, i, item) {
        platform_of(json_object_get(item, "platform"), has);
        if (has[0] ? !dc_platform_matches(has, platform) : named)
            continue;
        first = first ? first : item;
        if (is_other_choice(item, first) && add_choice(ret, item, err) != 0)
            return -1;
    }
    if (ret->n > 0)
        return 0;
    return dc_fail(err, DC_NOT_FOUND, 0,
                   "the image is not available for the platform %s, only for: %s; choose one "
                   "of these, or push it for %s",
                   platform, there.len > 0 ? there.data : "none", platform);
}

void dc_oci_choice_describe(struct dc_oci_choice *choice, const struct dc_oci_manifest *m,
                            const char *name)
{
    for (size_t i = 0; i < m->n; i++) {
        const char *has = m->layers[i].name;

        if ((name[0] && strcmp(has, name) == 0) ||
            (!choice->disk[0] && !dc_name_is_companion_file(has)))
            memcpy(choice->disk, has, sizeof choice->disk);
    }
}

static size_t count_choices(const struct dc_oci_choices *choices, const char *name,
                            size_t *ret_last)
{
    size_t n = 0;

    for (size_t i = 0; name[0] && i < choices->n; i++) {
        if (strcmp(choices->item[i].disk, name) == 0) {
            *ret_last = i;
            n++;
        }
    }
    return n;
}

int dc_oci_choose_by_disk_name(const struct dc_oci_choices *choices, const char *name,
                               size_t *ret, struct dc_err *err)
{
    dc_autobuf struct dc_buf there = DC_BUF(340);
    size_t at = 0, found = count_choices(choices, name, &at);

    if (found == 1) {
        *ret = at;
        return 0;
    }
    for (size_t i = 0; i < choices->n; i++) {
        const struct dc_oci_choice *c = &choices->item[i];
        bool by_name = count_choices(choices, c->disk, &at) == 1;

        (void)dc_buf_addf(&there, "%s%s%s", i > 0 ? ", " : "", by_name ? "" : "@",
                          by_name ? c->disk : c->digest);
    }
    return dc_fail(err, name[0] && found == 0 ? DC_NOT_FOUND : DC_UNSUPPORTED, 0,
                   "the image has %zu disks for this platform; select one with --disk (decant "
                   "copy) or disk (Import), or put its @digest in place of the tag: %s",
                   choices->n, there.len > 0 ? there.data : "");
}

int dc_oci_choose_tag(const json_t *index, const char *tag, struct dc_oci_blob *ret,
                      struct dc_err *err)
{
    const json_t *manifests = json_object_get(index, "manifests"), *item, *found = NULL;
    dc_autobuf struct dc_buf there = DC_BUF(256);
    size_t i;

    json_array_foreach (manifests, i, item) {
        const char *has = find_annotation(item, "org.opencontainers.image.ref.name");
        bool is = tag[0] ? strcmp(has, tag) == 0 : json_array_size(manifests) == 1;

        if (is && found &&
            !json_equal(json_object_get(found, "digest"), json_object_get(item, "digest")))
            return dc_fail(
                err, DC_UNSUPPORTED, 0,
                "the archive has several images \"%s\"; save only the one that you want", tag);
        found = is ? item : found;
        (void)dc_buf_addf(&there, "%s%s", i > 0 ? ", " : "", has[0] ? has : "unnamed");
    }
    if (found)
        return parse_descriptor(found, ret, err);
    return dc_fail(err, DC_NOT_FOUND, 0, "the archive has no image \"%s\"; it contains: %s",
                   tag, there.len > 0 ? there.data : "none");
}

void dc_oci_manifest_done(struct dc_oci_manifest *m)
{
    free(m->layers);
    *m = (struct dc_oci_manifest){0};
}

/*
 * Returns whether a layer is a single file rather than a tar archive. The config is no guide,
 * because tools that push files may add an image config. oras labels files as tar by default,
 * but also names them.
 */
static bool is_plain_file(const json_t *layer)
{
    const char *type = dc_json_text_or_empty(layer, "mediaType");

    if (strcmp(type, "application/vnd.oci.image.layer.v1.tar") == 0)
        return dc_name_is_disk(get_layer_name(layer)) ||
               dc_name_is_companion_file(get_layer_name(layer));
    return get_layer_name(layer)[0] && !strstr(type, "tar");
}

int dc_oci_manifest_parse(const json_t *document, struct dc_oci_manifest *ret,
                          struct dc_err *err)
{
    const json_t *layers = json_object_get(document, "layers"), *layer;
    const json_t *config = json_object_get(document, "config");
    DC_AUTO(dc_oci_manifest_done) struct dc_oci_manifest m = {0};
    bool files = true;
    size_t i;

    if (json_array_size(layers) == 0 || json_array_size(layers) > DC_OCI_LAYERS)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the image has %zu layers; expected 1 to %d",
                       json_array_size(layers), DC_OCI_LAYERS);
    m.n = json_array_size(layers);
    m.layers = calloc(m.n, sizeof *m.layers);
    if (!m.layers)
        return dc_fail(err, DC_NO_MEMORY, 0, "layers of the image");
    json_array_foreach (layers, i, layer) {
        if (parse_descriptor(layer, &m.layers[i], err) != 0)
            return -1;
        files = files && is_plain_file(layer);
    }
    if (!files && strstr(dc_json_text_or_empty(config, "mediaType"), "image") &&
        parse_descriptor(config, &m.config, err) != 0)
        return -1;
    *ret = m;
    m = (struct dc_oci_manifest){0};
    return 0;
}

/* Fails if the layer names show that the chosen layer is only one piece of a split disk. */
static int reject_split_disk(const struct dc_oci_manifest *m, const char *name,
                             struct dc_err *err)
{
    struct dc_disk_piece piece;

    for (size_t i = 0; i < m->n; i++) {
        const char *has = m->layers[i].name;

        if (dc_names_share_split_file(has, name) && dc_name_is_split_piece(has, &piece) &&
            !piece.may_be_whole)
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "the image contains a disk that is split into pieces, such as %s; "
                           "fetch them with oras pull, %s",
                           has, piece.advice);
    }
    return 0;
}

int dc_oci_choose_disk(const struct dc_oci_manifest *m, const char *name, size_t *ret,
                       struct dc_err *err)
{
    dc_autobuf struct dc_buf there = DC_BUF(300);
    size_t found = 0, at = 0;

    for (size_t i = 0; i < m->n; i++) {
        const char *has = m->layers[i].name;

        if (name[0] ? strcmp(has, name) == 0 : m->n == 1 || !dc_name_is_companion_file(has)) {
            if (reject_split_disk(m, has, err) != 0)
                return -1;
            at = i;
            found++;
        }
        (void)dc_buf_addf(&there, "%s%s", i > 0 ? ", " : "", has[0] ? has : "unnamed");
    }
    if (found == 1) {
        *ret = at;
        return 0;
    }
    if (name[0] && found == 0)
        return dc_fail(err, DC_NOT_FOUND, 0, "the image has no disk %s; it contains: %s", name,
                       there.len > 0 ? there.data : "many");
    return dc_fail(err, DC_UNSUPPORTED, 0, "the image has several disks: %s; %s",
                   there.len > 0 ? there.data : "many",
                   name[0] ? "push it again with a distinct name for each disk"
                           : "select one with the disk option");
}

/*
 * Detects bootable containers, whose layers hold an operating system's files rather than a
 * disk.
 */
static bool is_bootable(const json_t *config)
{
    const json_t *labels = json_object_get(json_object_get(config, "config"), "Labels");
    static const char *const marks[] = {"containers.bootc", "ostree.bootable"};

    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        const char *value = json_string_value(json_object_get(labels, marks[i]));

        if (value && (strcmp(value, "1") == 0 || strcmp(value, "true") == 0))
            return true;
    }
    return false;
}

int dc_oci_config_check(const json_t *config, const char *platform, struct dc_err *err)
{
    if (is_bootable(config))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the image is a bootable container (bootc), not a disk; convert it to a "
                       "disk with bootc-image-builder");
    return dc_oci_platform_check(config, platform, err);
}

int dc_oci_platform_check(const json_t *config, const char *platform, struct dc_err *err)
{
    char has[DC_PLATFORM];

    platform_of(config, has);
    if (platform[0] && has[0] && !dc_platform_matches(has, platform))
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "the image is for the platform %s, but %s was requested; omit the "
                       "platform, or use another image",
                       has, platform);
    return 0;
}

/* --- Label syntax, from the Kubernetes page "Labels and Selectors" --- */

#define LABEL_VARIABLE_INFIX "KUBEVIRT_IO_"
#define DOMAIN               "kubevirt.io"

enum { PREFIX_MAX = 253, NAME_MAX_BYTES = 63 };

static bool is_alphanumeric(char c)
{
    return isalnum((unsigned char)c) != 0;
}

/*
 * Returns whether text has 1 to 63 alphanumerics or `others`, and starts and ends with an
 * alphanumeric.
 */
static bool is_name(const char *text, size_t len, const char *others)
{
    if (len == 0 || len > NAME_MAX_BYTES || !is_alphanumeric(text[0]) ||
        !is_alphanumeric(text[len - 1]))
        return false;
    for (size_t i = 0; i < len; i++) {
        if (!is_alphanumeric(text[i]) && !strchr(others, text[i]))
            return false;
    }
    return true;
}

static bool is_domain(const char *text)
{
    for (size_t len; (len = strcspn(text, ".")), is_name(text, len, "-"); text += len + 1) {
        if (text[len] == '\0')
            return true;
    }
    return false;
}

/*
 * Converts a variable name of len bytes, with KUBEVIRT_IO_ at offset `at`, to a label key.
 * Returns false if the key is invalid.
 */
static bool make_key(const char *name, size_t len, size_t at, char ret[PREFIX_MAX + 1 + 64])
{
    size_t rest = len - at - strlen(LABEL_VARIABLE_INFIX);

    if (at + strlen(DOMAIN) > PREFIX_MAX || rest > NAME_MAX_BYTES)
        return false;
    int n = snprintf(ret, PREFIX_MAX + 65, "%.*s" DOMAIN "/%.*s", (int)at, name, (int)rest,
                     name + at + strlen(LABEL_VARIABLE_INFIX));
    char *slash = strchr(ret, '/');
    if (n < 0 || !slash)
        return false;
    for (char *c = ret; *c; c++) {
        *c = (char)tolower((unsigned char)*c);
        if (*c == '_')
            *c = c < slash ? '.' : '-';
    }
    *slash = '\0';
    bool good = is_domain(ret) && is_name(slash + 1, strlen(slash + 1), "-_.");
    *slash = '/';
    return good;
}

void dc_oci_claim_labels(const json_t *config, char *ret, size_t cap)
{
    const json_t *item;
    size_t i, used = 0;

    ret[0] = '\0';
    json_array_foreach (dc_json_at(config, "config.Env"), i, item) {
        const char *entry = json_is_string(item) ? json_string_value(item) : "";
        const char *mark = strstr(entry, LABEL_VARIABLE_INFIX), *value = strchr(entry, '=');
        char key[PREFIX_MAX + 1 + 64];

        if (!mark || !value || mark > value ||
            !make_key(entry, (size_t)(value - entry), (size_t)(mark - entry), key))
            continue;
        value++;
        size_t need = strlen(key) + strlen(value) + 2;
        if ((value[0] && !is_name(value, strlen(value), "-_.")) || used + need >= cap)
            continue;
        (void)snprintf(ret + used, cap - used, "%s=%s\n", key, value);
        used += need;
    }
}
