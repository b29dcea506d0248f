// SPDX-License-Identifier: Apache-2.0
/* files/files_probe.c - lists a source, then reads its archives. Names that conflict are found here only if the list fits into memory. */
#include "files/files_probe.h"

#include <stdio.h>

#include "files/layer_probe.h"
#include "files/listing.h"
#include "files/name_conflicts.h"
#include "location/specs.h"
#include "net/http.h"

struct dc_files_probe {
    struct dc_source_copy spec;
    struct lister_access access;
    struct listing listing;
    struct dc_source_info info;
    struct layer_probe *layers; /* NULL: they are not read, or not yet */
};

void dc_files_probe_close(struct dc_files_probe *p)
{
    if (!p)
        return;
    layer_probe_close(p->layers);
    listing_close(&p->listing);
    dc_http_free(p->access.http);
    dc_source_copy_done(&p->spec);
    free(p);
}

static void close_probe_at(struct dc_files_probe **p)
{
    dc_files_probe_close(*p);
}

int dc_files_probe_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                        struct dc_waker waker, struct dc_files_probe **ret, struct dc_err *err)
{
    DC_AUTO(close_probe_at) struct dc_files_probe *p = calloc(1, sizeof *p);

    if (!p)
        return dc_fail(err, DC_NO_MEMORY, 0, "probe");
    if (dc_source_copy_make(spec, &p->spec, err) != 0 ||
        listing_connect(loop, &p->spec.spec, waker, &p->access, err) != 0)
        return -1;
    p->access.first_tries = 1; /* that the server cannot be reached is an answer too */
    if (listing_open(&p->listing, &p->access, -1, err) != 0)
        return -1;
    *ret = dc_steal(p);
    return 0;
}

static enum dc_pull list_source(struct dc_files_probe *p, struct dc_err *err)
{
    const struct file_list *list = &p->listing.list;
    const enum dc_pull got = listing_step(&p->listing, err);
    const atomic_bool never = false;

    if (got != DC_PULL_END)
        return got;
    const bool has_all = list->n_archives == 0;
    if ((has_all && file_list_check_patterns(list, err) != 0) ||
        (!list->only_counts && name_conflicts_check(list, &never, err) != 0))
        return DC_PULL_FAIL;
    p->info = (struct dc_source_info){.format = FILES_FORMAT,
                                      .served_bytes = list->bytes + list->archive_bytes,
                                      .virtual_bytes = has_all ? list->bytes : 0,
                                      .seekable = true,
                                      .files = has_all ? list->files : 0,
                                      .folders = has_all ? list->folders : 0};
    (void)snprintf(p->info.validator, sizeof p->info.validator, "%s", p->listing.validator);
    if (has_all || list->only_counts || p->spec.spec.probe_bytes == 0 ||
        list->archive_bytes > p->spec.spec.probe_bytes)
        return DC_PULL_END;
    return layer_probe_open(p->listing.lister, &p->layers, err) == 0 ? DC_PULL_END
                                                                     : DC_PULL_FAIL;
}

enum dc_pull dc_files_probe_step(struct dc_files_probe *p, struct dc_source_info *ret,
                                 struct dc_err *err)
{
    enum dc_pull got = p->layers ? DC_PULL_END : list_source(p, err);

    if (p->layers)
        got = layer_probe_step(p->layers, &p->info, err);
    if (got == DC_PULL_END)
        *ret = p->info;
    return got;
}
