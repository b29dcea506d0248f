// SPDX-License-Identifier: Apache-2.0
/*
 * format/vdi.h - VirtualBox's VDI images, read only.
 *
 * Sources: VirtualBox's src/VBox/Storage/VDICore.h, cited as "VDI, <type>", and QEMU's block/vdi.c. A
 * header, a table with an entry a block, then the blocks in any order.
 */
#pragma once
#include "format/image_format.h"

extern const struct dc_image_format dc_image_vdi;
