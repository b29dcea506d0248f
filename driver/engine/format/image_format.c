// SPDX-License-Identifier: Apache-2.0
/* format/image_format.c - the formats whose blocks stand in tables: a row each. */
#include "format/image_format.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "format/qcow2.h"
#include "format/trailer.h"
#include "format/vdi.h"
#include "format/vhd.h"
#include "format/vhdx.h"
#include "format/vmdk.h"

static const struct dc_image_format *const formats[] = {
    &dc_image_qcow2, &dc_image_vmdk, &dc_image_vdi, &dc_image_vhd, &dc_image_vhdx,
};

const struct dc_image_format *dc_image_format_find(const char *name)
{
    for (size_t i = 0; i < DC_LEN(formats); i++) {
        if (strcmp(formats[i]->name, name) == 0)
            return formats[i];
    }
    return NULL;
}

const struct dc_image_format *dc_image_format_by_end(uint64_t file_bytes, bool sure)
{
    for (size_t i = 0; i < DC_LEN(formats); i++) {
        if (formats[i]->may_end && formats[i]->may_end(file_bytes, sure))
            return formats[i];
    }
    return dc_image_trailer.may_end(file_bytes, sure) ? &dc_image_trailer : NULL;
}

const char *dc_image_format_names(const char *conjunction, char ret[DC_IMAGE_NAMES])
{
    size_t len = (size_t)snprintf(ret, DC_IMAGE_NAMES, "raw");

    for (size_t i = 0; i < DC_LEN(formats) && len < DC_IMAGE_NAMES; i++) {
        bool last = i + 1 == DC_LEN(formats);

        len += (size_t)snprintf(ret + len, DC_IMAGE_NAMES - len, "%s%s%s %s", last ? "" : ",",
                                last ? " " : "", last ? conjunction : "", formats[i]->name);
    }
    return ret;
}
