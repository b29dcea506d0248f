// SPDX-License-Identifier: Apache-2.0
/*
 * registry/tar_reader.h - the entries of a tar archive whose bytes come in pieces. Pure: no byte is read
 * twice, none is waited for, and the content of an entry goes wherever the caller wants it.
 *
 * POSIX.1-2017 pax, "ustar Interchange Format" and "pax Header"; GNU's long names and numbers.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"
#include "registry/tar_sparse.h"

#define DC_TAR_BLOCK 512
#define DC_TAR_PATH  4096

enum dc_tar_type { DC_TAR_FILE, DC_TAR_DIRECTORY, DC_TAR_LINK, DC_TAR_OTHER };

enum dc_tar_event {
    DC_TAR_MORE,  /* all bytes are used: go on with the next ones      */
    DC_TAR_ENTRY, /* path, type and left are of another entry          */
    DC_TAR_FAIL,
};

struct dc_tar {
    char path[DC_TAR_PATH]; /* as it stands there */
    enum dc_tar_type type;
    uint64_t
        left; /* bytes of its content that are still to come; whoever takes some subtracts them */
    bool takes_sparse; /* set by the caller: it knows what to do with such entries       */
    struct dc_tar_sparse sparse; /* of the entry: kind is DENSE, or its holes are not stored */

    /* --- the reader's own --- */
    unsigned char block[DC_TAR_BLOCK];
    size_t have;      /* bytes of block                                        */
    uint64_t padding; /* behind the content, to the next header                 */
    uint64_t size;    /* of the next entry, told by a pax header                */
    bool has_size, has_name, ended;
    bool padded;   /* some of the padding has come                            */
    bool mapping;  /* the next block tells more of the holes of the entry     */
    bool shown;    /* path and type are of an entry that the caller knows  */
    char kind;     /* of the header whose content is being collected; 0: none */
    char *text;    /* that content; malloc'ed                              */
    size_t n_text; /* bytes that it has                                    */
};

/*
 * Use up bytes from data until there is news; *ret_used: how many. What is left of an entry is skipped when the
 * next call comes. DC_CORRUPT: this is no tar; DC_UNSUPPORTED: names too long, and
 * sparse entries for those who do not take them.
 */
enum dc_tar_event dc_tar_read(struct dc_tar *t, const void *data, size_t len, size_t *ret_used,
                              struct dc_err *err);
/*
 * After the last byte: has the archive come to its end? Two empty blocks, or none where all ends. umoci 0.4 leaves out
 * the padding of the last file as well.
 */
bool dc_tar_is_complete(const struct dc_tar *t);
void dc_tar_done(struct dc_tar *t); /* a zeroed one is a new one */
