// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_load.h - a map of an image, from the tables in its file.
 *
 * A format brings one function, `walk`: it looks at the entry of the volume's byte load->guest and
 *
 *     the entry is at hand (image_load_entry)     adds what it says (image_load_add), and may go
 *                                                 on with the entries behind it that are at hand
 *     it is not                                   asks for bytes of a table (image_load_want)
 *
 * and returns. It is called again until load->guest has come to the end of the volume. Tables are
 * looked at through a window, so that neither their size nor the image's costs memory. The same
 * bytes may be walked several times: an image whose map is larger than the memory comes in windows.
 *
 * A format with one table for all of the volume, with an entry a block, calls image_load_flat().
 */
#pragma once
#include "decant/stage.h"
#include "format/image_format.h"
#include "format/image_map_builder.h"

/*
 * Pieces of the file, one after the other, from a stage that seeks.
 *
 * A request to a server takes as long as many bytes. So the range that is asked for may go on
 * behind a piece, and the next ones are read from it as long as they lie in their order.
 */

struct image_fetch {
    uint64_t off;     /* of the piece                                        */
    size_t len;       /* bytes wanted, > 0                                   */
    uint8_t *buf;     /* stays put until all are there                       */
    size_t room;      /* of buf, >= len                                      */
    const char *what; /* "the L1 table": for texts                          */
    size_t have;      /* bytes there                                         */
    bool sought;      /* it is in the range that is being read               */
    uint64_t range;   /* !sought: where the range may end; up to the end of the piece: there */
    uint64_t at, end; /* up stands at at, and brings what is before end; 0, 0: not known   */
};

/* The next piece; f is all zeros at first. If it is not `sought`, the caller may set its range. */
void image_fetch_begin(struct image_fetch *f, uint64_t off, uint64_t len, const char *what);
/* SPAN: all of it is there. END does not occur: a file that ends before is DC_CORRUPT. */
enum dc_pull image_fetch(struct image_fetch *f, struct dc_stage *up, struct dc_err *err);

/* --- The tables --- */

/* --- For those who fill --- */

/*
 * Reads the tables through up, which must seek; borrowed until close. h: as its format has parsed
 * it. before: the window before this one, which is not the last; it is freed, also after a failure.
 * NULL: the first.
 */
int dc_image_load_open(struct dc_stage *up, const struct dc_image_head *h,
                       const struct dc_image_load_options *options, struct dc_image_map *before,
                       struct dc_image_load **ret, struct dc_err *err);
/* SPAN: *ret is the caller's. WAIT: up's waker tells when. END does not occur. */
enum dc_pull dc_image_load_step(struct dc_image_load *load, struct dc_image_map **ret,
                                struct dc_err *err);
void dc_image_load_close(struct dc_image_load *load); /* NULL is allowed */

/* A say in which tables it may read. -1 and *err: not these bytes of the file. */
typedef int image_load_guard(void *arg, uint64_t off, uint64_t len, struct dc_err *err);
void image_load_set_guard(struct dc_image_load *load, image_load_guard *guard, void *arg);

/* --- For formats --- */

/* Bytes of a table that are at hand. */
struct image_table {
    uint64_t off;     /* in the file                                           */
    size_t len, room; /* bytes there, 0: none; and that there is memory for    */
    uint8_t *buf;
    bool fresh; /* just fetched: the format may look at all of it, and clear this */
    bool note;  /* the format's own                                          */
};

/* OUTER for what tells where tables are, or what is read once; INNER for entries of blocks. */
enum { IMAGE_TABLE_OUTER, IMAGE_TABLE_INNER, IMAGE_TABLES };
enum { IMAGE_OUTER_ROOM = 64 * 1024, IMAGE_INNER_ROOM = 1024 * 1024 };

struct dc_image_load {
    uint64_t guest; /* what is looked up next; image_load_add() moves it on              */
    struct image_table tables[IMAGE_TABLES];
    struct map_builder build; /* build.map: the head, the file's length, the sink's block */
    struct image_fetch fetch; /* its range may be set after image_load_want()             */
    /* What stands below is for format/image_load.c alone. */
    struct dc_stage *up;
    uint64_t begun;             /* where the stretch of the index that it is in begins */
    struct image_table *wanted; /* being fetched; NULL: none                           */
    image_load_guard *guard;    /* NULL: all may be read */
    void *guard_arg;
};

/* Bytes off..off+len of the file from table `which`; NULL: they have to be asked for. */
const uint8_t *image_load_entry(const struct dc_image_load *load, unsigned which, uint64_t off,
                                size_t len);
/*
 * Fetch len bytes at off into table `which` before walk is called again; 0 < len <= its room. what:
 * "the L1 table", for texts, not copied. A file that ends before them is DC_CORRUPT.
 */
void image_load_want(struct dc_image_load *load, unsigned which, uint64_t off, uint64_t len,
                     const char *what);
/* Whether the guard allows it; to be asked before a table is wanted. */
int image_load_allowed(const struct dc_image_load *load, uint64_t off, uint64_t len,
                       struct dc_err *err);
/* Bytes of the volume from load->guest to where extents are cut in any case. */
uint64_t image_load_stretch(const struct dc_image_load *load);
/*
 * The next extent of the volume, which begins at load->guest (e->guest is set from it). Extents
 * that touch become one run, in the file and in the volume; they need not end at blocks of the sink.
 */
int image_load_add(struct dc_image_load *load, struct image_extent *e, struct dc_err *err);

/* One table for all of the volume. */
struct image_flat {
    const char *what; /* "the block table", for texts                    */
    uint64_t off;     /* of the table in the file                        */
    uint32_t entry_bytes;
    uint64_t block_bytes; /* of the volume, in each entry: a power of two    */
    uint64_t skips;       /* an entry of another kind follows so many; 0: none do */
    /*
     * What entry n says of the block at the volume's byte n * block_bytes, which has len bytes: sets
     * kind, host and, if it is PACKED, bytes; *ret is ZEROS. Checks that they are in the file.
     */
    int (*entry)(const struct dc_image_load *load, const uint8_t *entry, uint64_t n,
                 uint64_t len, struct image_extent *ret, struct dc_err *err);
};
/* A step of walk. */
int image_load_flat(struct dc_image_load *load, const struct image_flat *flat,
                    struct dc_err *err);
