// SPDX-License-Identifier: Apache-2.0
/* base/volume/empty_tree.h - how the controller recognises a volume without files. */
#pragma once

/* The FillStatus.content_sum of a directory without entries. */
#define DC_EMPTY_TREE_SUM "4096:a60d44cc601dec2506149150005f636a"
