// SPDX-License-Identifier: Apache-2.0
/*
 * csi/request.c - validates strings, paths, maps, capabilities and capacity ranges in CSI
 * requests.
 */
#include "csi/request.h"

#include <limits.h>
#include <stdint.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "rpc/msg.h"

/* --- Strings, paths and maps --- */

int dc_check_text_field(const char *field, const char *value, struct dc_err *err)
{
    size_t len = value ? strlen(value) : 0;

    if (len == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is missing", field);
    if (len > DC_CSI_TEXT_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s has %zu bytes, at most %d are allowed", field,
                       len, DC_CSI_TEXT_MAX);
    return 0;
}

/*
 * Matches U+0000-0008, 000B, 000C, 000E-001F and 007F-009F. U+0080-009F are C2 80 to C2 9F in
 * UTF-8.
 */
static bool is_control(const unsigned char *at)
{
    if (at[0] < 0x20)
        return at[0] != '\t' && at[0] != '\n' && at[0] != '\r';
    return at[0] == 0x7f || (at[0] == 0xc2 && at[1] >= 0x80 && at[1] <= 0x9f);
}

int dc_check_name_field(const char *field, const char *value, struct dc_err *err)
{
    if (dc_check_text_field(field, value, err) != 0)
        return -1;
    for (const unsigned char *at = (const unsigned char *)value; *at; at++)
        if (is_control(at))
            return dc_fail(err, DC_BAD_INPUT, 0, "%s has a control character at byte %td",
                           field, (const char *)at - value);
    return 0;
}

static bool has_dotdot(const char *path)
{
    for (const char *at = strstr(path, "/.."); at; at = strstr(at + 1, "/.."))
        if (at[3] == '/' || at[3] == '\0')
            return true;
    return false;
}

int dc_check_path_field(const char *field, const char *value, struct dc_err *err)
{
    size_t len = value ? strlen(value) : 0;

    if (len == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is missing", field);
    if (len >= PATH_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s has %zu bytes, at most %d are allowed", field,
                       len, PATH_MAX - 1);
    if (value[0] != '/' || has_dotdot(value))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is '%.200s', expected an absolute path without '..'", field, value);
    return 0;
}

int dc_check_map_field(const char *field, size_t n, const void *entries, struct dc_err *err)
{
    const struct dc_msg_entry *const *e = entries;
    size_t bytes = 0;

    for (size_t i = 0; i < n; i++)
        bytes += strlen(e[i]->key) + strlen(e[i]->value);
    if (bytes > DC_CSI_MAP_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s holds %zu bytes, at most %d are allowed",
                       field, bytes, DC_CSI_MAP_MAX);
    return 0;
}

int dc_check_list_field(const char *field, size_t n, char *const *items, struct dc_err *err)
{
    size_t bytes = 0;

    for (size_t i = 0; i < n; i++)
        bytes += strlen(items[i]);
    if (bytes > DC_CSI_MAP_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s holds %zu bytes, at most %d are allowed",
                       field, bytes, DC_CSI_MAP_MAX);
    return 0;
}

/* --- VolumeCapability --- */

#define MODE(name) CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__##name

/* The supported access modes and their properties. */
static const struct {
    int mode;
    bool reader_only, many_targets, many_nodes;
} modes[] = {
    {MODE(SINGLE_NODE_WRITER), false, false, false},
    {MODE(SINGLE_NODE_READER_ONLY), true, false, false},
    {MODE(MULTI_NODE_READER_ONLY), true, true, true},
    {MODE(MULTI_NODE_SINGLE_WRITER), false, true, true},
    {MODE(MULTI_NODE_MULTI_WRITER), false, true, true},
    {MODE(SINGLE_NODE_SINGLE_WRITER), false, false, false},
    {MODE(SINGLE_NODE_MULTI_WRITER), false, true, false},
};

static int parse_mode(const char *field, const Csi__V1__VolumeCapability *cap, struct dc_cap *c,
                      struct dc_err *err)
{
    if (!cap->access_mode || cap->access_mode->mode == MODE(UNKNOWN))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s.access_mode is missing", field);

    for (size_t i = 0; i < DC_LEN(modes); i++) {
        if (modes[i].mode != (int)cap->access_mode->mode)
            continue;
        c->reader_only = modes[i].reader_only;
        c->many_targets = modes[i].many_targets;
        c->many_nodes = modes[i].many_nodes;
        return 0;
    }
    return dc_fail(err, DC_BAD_INPUT, 0, "%s.access_mode is %d, which is not known", field,
                   (int)cap->access_mode->mode);
}

static int parse_mount(const char *field, const Csi__V1__VolumeCapability__MountVolume *mount,
                       struct dc_cap *c, struct dc_err *err)
{
    if (strcmp(mount->fs_type, "ext4") == 0)
        c->fs = "ext4";
    else if (strcmp(mount->fs_type, "xfs") == 0)
        c->fs = "xfs";
    else if (mount->fs_type[0] != '\0')
        return dc_fail(err, DC_BAD_INPUT, 0, "%s.fs_type is '%.64s', expected ext4 or xfs",
                       field, mount->fs_type);

    if (mount->volume_mount_group[0] != '\0')
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s.volume_mount_group is set, but the driver has no VOLUME_MOUNT_GROUP",
                       field);
    c->flags = mount->mount_flags;
    c->n_flags = mount->n_mount_flags;
    return dc_check_list_field("mount_flags", c->n_flags, c->flags, err);
}

static int compute_digest(struct dc_cap *c, int mode, struct dc_err *err)
{
    dc_autobuf struct dc_buf all = DC_BUF(2 * DC_CSI_MAP_MAX + 64);
    dc_buf_addf(&all, "%d %s %d", c->block, c->fs, mode);
    for (size_t i = 0; i < c->n_flags; i++) {
        dc_buf_add(&all, "", 1); /* Separate the flags with NUL. */
        dc_buf_adds(&all, c->flags[i]);
    }
    if (all.failed)
        return dc_fail(err, DC_BAD_INPUT, 0, "mount_flags has too many entries");
    return dc_sha256_hex(all.data, all.len, c->digest, err);
}

int dc_cap_parse(const char *field, const Csi__V1__VolumeCapability *cap, struct dc_cap *ret,
                 struct dc_err *err)
{
    struct dc_cap c = {.fs = ""};

    if (!cap)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is missing", field);
    switch ((int)cap->access_type_case) {
    case CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_BLOCK:
        c.block = true;
        break;
    case CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_MOUNT:
        if (parse_mount(field, cap->mount, &c, err) != 0)
            return -1;
        break;
    case CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE__NOT_SET:
    default:
        return dc_fail(err, DC_BAD_INPUT, 0, "%s.access_type is missing: block or mount",
                       field);
    }
    if (parse_mode(field, cap, &c, err) != 0 ||
        compute_digest(&c, (int)cap->access_mode->mode, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

int dc_caps_check(size_t n, Csi__V1__VolumeCapability *const *caps, bool *ret_wants_xfs,
                  struct dc_err *err)
{
    bool xfs = false;

    if (n == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "volume_capabilities is missing");
    for (size_t i = 0; i < n; i++) {
        struct dc_cap c;

        if (dc_cap_parse("volume_capabilities", caps[i], &c, err) != 0)
            return -1;
        xfs = xfs || strcmp(c.fs, "xfs") == 0;
    }
    *ret_wants_xfs = xfs;
    return 0;
}

/* --- CapacityRange --- */

#define DEFAULT_BYTES DC_GIB
#define SECTOR        512ull
/* Keeps rounded sizes from overflowing loff_t. */
#define VOLUME_BYTES_MAX (1ull << 62)

static int check_range(const Csi__V1__CapacityRange *range, struct dc_err *err)
{
    if (range->required_bytes < 0 || range->limit_bytes < 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "capacity_range has a negative size");
    if (range->required_bytes == 0 && range->limit_bytes == 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "capacity_range has neither required_bytes nor limit_bytes");
    if (range->limit_bytes != 0 && range->limit_bytes < range->required_bytes)
        return dc_fail(err, DC_NO_SPACE, 0,
                       "capacity_range: limit_bytes %lld is below required_bytes %lld",
                       (long long)range->limit_bytes, (long long)range->required_bytes);
    return 0;
}

/*
 * Rounds up to the coarsest step that stays within `limit`. The reported capacity never exceeds
 * `limit`.
 */
static struct dc_capacity round_up(uint64_t want, uint64_t limit)
{
    static const uint64_t steps[] = {DC_MIB, 4 * DC_KIB, SECTOR};
    uint64_t size = 0;

    for (size_t i = 0; i < DC_LEN(steps); i++) {
        size = dc_align_up(want, steps[i]);
        if (size <= limit)
            break;
    }
    return (struct dc_capacity){.size = size, .capacity = DC_MIN(size, limit)};
}

int dc_capacity_choose(const Csi__V1__CapacityRange *range, uint64_t min_bytes,
                       struct dc_capacity *ret, struct dc_err *err)
{
    uint64_t want = 0, limit = UINT64_MAX;

    if (range && check_range(range, err) != 0)
        return -1;
    if (range) {
        want = (uint64_t)range->required_bytes;
        limit = range->limit_bytes != 0 ? (uint64_t)range->limit_bytes : UINT64_MAX;
    }
    if (want == 0)
        want = DC_MIN(DEFAULT_BYTES, limit);
    if (want > VOLUME_BYTES_MAX)
        return dc_fail(err, DC_NO_SPACE, 0, "%llu bytes exceed the maximum volume size",
                       (unsigned long long)want);
    want = DC_MAX(want, min_bytes);
    if (want > limit)
        return dc_fail(err, DC_NO_SPACE, 0,
                       "limit_bytes is %llu, and the file system needs at least %llu bytes",
                       (unsigned long long)limit, (unsigned long long)min_bytes);
    *ret = round_up(want, limit);
    return 0;
}

int dc_capacity_grow(const Csi__V1__CapacityRange *range, struct dc_capacity have,
                     struct dc_capacity *ret, struct dc_err *err)
{
    if (!range)
        return dc_fail(err, DC_BAD_INPUT, 0, "capacity_range is missing");
    if (check_range(range, err) != 0)
        return -1;
    uint64_t want = (uint64_t)range->required_bytes, limit = (uint64_t)range->limit_bytes;
    if (limit != 0 && limit < have.capacity)
        return dc_fail(err, DC_NO_SPACE, 0,
                       "limit_bytes is %llu, and the volume has %llu bytes: it cannot shrink",
                       (unsigned long long)limit, (unsigned long long)have.capacity);
    if (want > VOLUME_BYTES_MAX)
        return dc_fail(err, DC_NO_SPACE, 0, "%llu bytes exceed the maximum volume size",
                       (unsigned long long)want);
    /* Report exactly the requested capacity, because callers compare it. */
    uint64_t size = dc_align_up(want, SECTOR);
    *ret = want <= have.capacity ? have : (struct dc_capacity){size, want};
    return 0;
}

bool dc_capacity_fits(const Csi__V1__CapacityRange *range, uint64_t capacity)
{
    if (!range)
        return true;
    return capacity >= (uint64_t)range->required_bytes &&
           (range->limit_bytes == 0 || capacity <= (uint64_t)range->limit_bytes);
}
