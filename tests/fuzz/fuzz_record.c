// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_record.c - the CSI driver's records: volumes, snapshots, groups, attachments and
 * mount locations.
 */
#include "csi/store/store.h"
#include "csi/store/volume_record.h"
#include "fuzz/fuzz.h"

#define BOOT "6f3e0b3c-5a1d-4e55-9d3e-0d8a6c0f1a2b"

static void volume(const char *text)
{
    struct dc_volume v = {0}, same = {0};
    struct dc_err err = {0};

    if (dc_volume_decode(text, &v, &err) != 0)
        return;
    dc_autofree char *once = dc_volume_encode(&v);
    assert(once && dc_volume_decode(once, &same, &err) == 0);
    dc_autofree char *twice = dc_volume_encode(&same);
    assert(twice && strcmp(once, twice) == 0);
}

static void snapshot(const char *text)
{
    struct dc_snapshot read = {0}, same = {0};
    struct dc_err err = {0};

    if (dc_snapshot_decode(text, &read, &err) != 0)
        return;
    dc_autofree char *once = dc_snapshot_encode(&read);
    assert(once && dc_snapshot_decode(once, &same, &err) == 0);
    dc_autofree char *twice = dc_snapshot_encode(&same);
    assert(twice && strcmp(once, twice) == 0);
}

static void group(const char *text)
{
    struct dc_group read = {0}, same = {0};
    struct dc_err err = {0};

    if (dc_group_decode(text, &read, &err) != 0)
        return;
    dc_autofree char *once = dc_group_encode(&read);
    assert(once && dc_group_decode(once, &same, &err) == 0);
    dc_autofree char *twice = dc_group_encode(&same);
    assert(twice && strcmp(once, twice) == 0);
}

static void attachments(const char *text)
{
    struct dc_attachments read = {0}, same = {0};
    struct dc_err err = {0};

    if (dc_attachments_decode(text, &read, &err) != 0)
        return;
    dc_autofree char *once = dc_attachments_encode(&read);
    assert(once && dc_attachments_decode(once, &same, &err) == 0);
    dc_autofree char *twice = dc_attachments_encode(&same);
    assert(twice && strcmp(once, twice) == 0);
}

static void places(const char *text)
{
    dc_autolocations struct dc_locations p = {0}, same = {0};
    struct dc_err err = {0};

    if (dc_locations_decode(text, BOOT, &p, &err) != 0)
        return;
    assert(p.n <= DC_LOCATIONS_MAX);
    dc_autofree char *once = dc_locations_encode(&p, BOOT);
    assert(once && dc_locations_decode(once, BOOT, &same, &err) == 0);
    dc_autofree char *twice = dc_locations_encode(&same, BOOT);
    assert(twice && strcmp(once, twice) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *text = fuzz_text(&data, &size, '\0');

    volume(text);
    snapshot(text);
    group(text);
    attachments(text);
    places(text);
    return 0;
}
