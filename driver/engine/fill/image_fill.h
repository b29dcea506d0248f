// SPDX-License-Identifier: Apache-2.0
/* fill/image_fill.h - an image with tables: these, and the shares of its clusters that connections read. */
#pragma once
#include "fill/connections.h"

struct image_fill {
    struct dc_image_head head;
    struct dc_image_load *load; /* NULL: the tables are not being read              */
    struct dc_image_map *map;   /* of the image, or of a window of it; NULL: none   */
    unsigned shares;            /* of the map                                       */
    unsigned next_share;        /* that no connection has                           */
};

/* Read the tables. SPAN: they are read, and the image is cut into shares. */
enum dc_pull image_load_tables(struct dc_fill *f, struct dc_err *err);
/* Is there a window of the image behind this map? */
bool image_has_more(const struct dc_fill *f);
/* A reader of the next share on this connection's source; *ret false: there is none. */
int image_read_share(struct dc_fill *f, struct connection *c, bool *ret, struct dc_err *err);
/* An image that can only be read from its start to its end, once. */
int image_read_stream(struct dc_fill *f, struct connection *c, struct dc_err *err);
void image_close(struct dc_fill *f);
