// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/vmdk_make.h - VMDK images in memory, laid out as different programs write them.
 *
 * The disk is given as text, a character a grain: '.' there is none, '0' the entry says zeros,
 * anything else: data, of which that character is the seed.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum t_vmdk_layout {
    T_VMDK_SPARSE, /* header, descriptor, directory and tables twice, grains          */
    T_VMDK_FRONT,  /* compressed grains behind all tables, and an end marker: open-vmdk */
    T_VMDK_BARE,   /* the same without an end marker: QEMU                             */
    T_VMDK_FOOTER, /* tables among the grains, a footer at the end: VirtualBox, ovftool */
};

struct t_vmdk_ways {
    enum t_vmdk_layout layout;
    const char *grains;
    uint32_t grain_bytes;   /* 0: 64 KiB                     */
    uint32_t table_entries; /* 0: 512                        */
    uint32_t less;          /* bytes that the last grain lacks */
    bool backwards;         /* the last grain comes first in the file */
};

struct t_vmdk {
    uint8_t *file;
    size_t len, room;
    char *volume; /* what it should read as */
    uint64_t size;
    uint64_t front;       /* bytes before all grains            */
    uint64_t dir, tables; /* where they begin, those that count */
    uint64_t data;        /* the first grain, or its marker      */
};

void t_vmdk_new(struct t_vmdk *v, const struct t_vmdk_ways *options);
void t_vmdk_free(struct t_vmdk *v);
/* The lowest `bytes` of n, in the byte order of the file. */
void t_vmdk_put(struct t_vmdk *v, uint64_t at, uint64_t n, unsigned bytes);
