// SPDX-License-Identifier: Apache-2.0
/*
 * format/trailer.c - rejects files that look raw at the start, but whose last bytes reveal
 * another format.
 *
 * Sources: zip APPNOTE 6.3, section 4.3.16; the UDIF trailer in QEMU's block/dmg.c; Macrium's
 * mrimgx_file_layout; "Hard Disk Footer Format" in the Virtual Hard Disk Image Format
 * Specification.
 */
#include "format/image_format.h"

#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "decode/decode.h"

#define AS_RAW "; if it really is a raw disk, use --format raw (decant copy)"

enum { TAIL = DC_IMAGE_TAIL_BYTES };

static int check_zip(const uint8_t *tail, uint64_t file_bytes, struct dc_err *err)
{
    enum { END_BYTES = 22, PART_AT = 4, COMMENT_AT = 20 };

    for (size_t i = 0; i + END_BYTES <= TAIL; i++) {
        unsigned part = dc_le16(tail + i + PART_AT);

        if (memcmp(tail + i, "PK\5\6", 4) != 0 ||
            dc_le16(tail + i + COMMENT_AT) != TAIL - i - END_BYTES)
            continue;
        if (part > 0)
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "the source is the last of %u parts of a zip archive; join them "
                           "first with: zip -s 0 PARTS.zip --out WHOLE.zip",
                           part + 1);
        /* A file of whole sectors may be a disk that happens to end with a zip. */
        if (file_bytes % 512 != 0)
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "the source ends like a zip archive, but does not begin like one: "
                           "it is the last part of a split archive, or a self-extracting "
                           "archive; join or unpack it first" AS_RAW);
    }
    return 0;
}

/*
 * Fails if `footer`, at file offset `before`, looks like a VHD footer. Usable footers never get
 * here.
 */
static int check_vhd(const uint8_t *footer, uint64_t before, struct dc_err *err)
{
    enum { VERSION_AT = 12, SIZE_AT = 48, TYPE_AT = 60, TYPE_FIXED = 2 };
    const uint64_t size = dc_be64(footer + SIZE_AT);

    if (memcmp(footer, "conectix", 8) != 0 || dc_be32(footer + VERSION_AT) != 0x10000)
        return 0;
    if (dc_be32(footer + TYPE_AT) != TYPE_FIXED || size > before)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the source ends like a VHD image of %" PRIu64
                       " bytes whose start is missing or "
                       "damaged; join its parts, or fetch it again" AS_RAW,
                       size);
    if (size < before)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the source is a fixed VHD image of %" PRIu64 " bytes with %" PRIu64
                       " extra bytes before its footer; convert it with: qemu-img convert -f "
                       "vpc -O qcow2" AS_RAW,
                       size, before - size);
    return dc_fail(
        err, DC_UNSUPPORTED, 0,
        "the source is a fixed VHD image whose footer is damaged or unusual; fetch it again, "
        "or convert it with: qemu-img convert -f vpc -O qcow2" AS_RAW);
}

int dc_trailer_check(const void *tail, uint64_t file_bytes, struct dc_err *err)
{
    static const char macrium[] = "MACRIUM_FILE";
    const uint8_t *t = tail;

    if (memcmp(t, DC_DMG_TRAILER, sizeof DC_DMG_TRAILER - 1) == 0)
        return dc_fail(err, DC_UNSUPPORTED, 0, DC_DMG_REFUSAL);
    if (memcmp(t + TAIL - strlen(macrium), macrium, strlen(macrium)) == 0)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the source is a Macrium Reflect backup; restore it to a VHDX image first" AS_RAW);
    /* Before 2004, VHD footers had 511 bytes. */
    if (check_vhd(t, file_bytes - TAIL, err) != 0 ||
        check_vhd(t + 1, file_bytes - TAIL + 1, err) != 0)
        return -1;
    return check_zip(t, file_bytes, err);
}

/*
 * Checks the end in advance only if that is free and the size is not whole sectors, as is
 * typical of these formats. Otherwise the end is checked when the copy reaches it.
 */
static bool may_have_trailer(uint64_t file_bytes, bool sure)
{
    return sure && file_bytes > TAIL && file_bytes % 512 != 0;
}

static int trailer_parse_more(const void *tail, size_t len, uint64_t file_bytes,
                              struct dc_image_head *h, struct dc_image_info *info,
                              struct dc_err *err)
{
    (void)info;
    *h = (struct dc_image_head){0};
    return len == TAIL ? dc_trailer_check(tail, file_bytes, err) : 0;
}

const struct dc_image_format dc_image_trailer = {
    .name = "trailer",
    .parse_more = trailer_parse_more,
    .may_have_footer = may_have_trailer,
};
