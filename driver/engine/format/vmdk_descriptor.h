// SPDX-License-Identifier: Apache-2.0
/* format/vmdk_descriptor.h - the text in a VMDK image, or beside it, that says what it is made of. */
#pragma once
#include "format/vmdk.h"

/* "VMDK, The Descriptor File". Text that ends early says nothing of what is behind. */
void vmdk_descriptor_parse(const void *text, size_t len, struct dc_vmdk_header *h);
/* DC_UNSUPPORTED: the disk is not, or not completely, in this file. */
int vmdk_descriptor_check(const struct dc_vmdk_header *h, struct dc_err *err);
