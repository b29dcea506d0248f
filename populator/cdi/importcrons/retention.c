// SPDX-License-Identifier: Apache-2.0
/* importcrons/retention.c - decides which image is current, and which may be deleted. */
#include "importcrons/retention.h"

#include <string.h>

#include "base/num.h"

bool dc_ic_is_image_complete(const struct dc_ic_observed *o)
{
    return o->has_image && o->image.step == DC_IC_COMPLETE && !o->image.deleting;
}

static bool is_datasource_target(const struct dc_ic_observed *o, const char *image,
                                 bool snapshot)
{
    return strcmp(o->datasource.image, image) == 0 && o->datasource.snapshot == snapshot;
}

bool dc_ic_is_image_current(const struct dc_ic_observed *o)
{
    return dc_ic_is_image_complete(o) && o->datasource.state == DC_IC_OWN &&
           is_datasource_target(o, o->image.name, o->image.snapshot);
}

/*
 * Returns true if the image is unused, and is neither the DataSource's current image nor its
 * next.
 */
static bool is_removable(const struct dc_ic_observed *o, const struct dc_ic_image *image)
{
    return image->step != DC_IC_STEP_UNKNOWN && !image->deleting && !image->needed &&
           !image->may_have_data && strcmp(image->name, o->datasource.image) != 0 &&
           strcmp(image->name, o->image.name) != 0;
}

/*
 * Counts the complete images that supersede `old`. An older image that is kept only for a
 * running clone does not count.
 */
static unsigned count_newer_images(const struct dc_ic_observed *o,
                                   const struct dc_ic_image *old)
{
    unsigned n = 0;

    for (const struct dc_ic_image *image = o->images; image < o->images + o->n_images; image++)
        n += image != old && image->step == DC_IC_COMPLETE && !image->deleting &&
             (strcmp(image->used, old->used) >= 0 ||
              strcmp(image->name, o->datasource.image) == 0);
    return n;
}

/*
 * Returns an outdated unfinished image, or else the least recently used one beyond
 * importsToKeep. Never returns the last complete image.
 */
static const char *find_image_to_delete(const struct dc_ic_observed *o)
{
    const struct dc_ic_image *oldest = NULL;

    for (size_t i = 0; i < o->n_images; i++) {
        const struct dc_ic_image *image = &o->images[i];

        if (!is_removable(o, image))
            continue;
        if (image->step != DC_IC_COMPLETE)
            return image->name;
        if (!oldest || strcmp(image->used, oldest->used) < 0)
            oldest = image;
    }
    if (!oldest || o->keeps_all || count_newer_images(o, oldest) < DC_MAX(o->keep, 1u))
        return NULL;
    return oldest->name;
}

static bool is_current_image_kept_as_pvc(const struct dc_ic_observed *o,
                                         const struct dc_ic_image *image)
{
    return o->wants_claims && o->has_image && strcmp(image->name, o->image.name) == 0;
}

/*
 * Returns the current image's name if its PVC has replaced its snapshot, and the snapshot is
 * unused.
 */
static const char *find_snapshot(const struct dc_ic_observed *o)
{
    for (size_t i = 0; i < o->n_images && dc_ic_is_image_current(o) && !o->image.snapshot;
         i++) {
        const struct dc_ic_image *image = &o->images[i];

        if (image->snapshot && is_current_image_kept_as_pvc(o, image) && !image->deleting &&
            !image->needed && !o->keeps_all)
            return image->name;
    }
    return NULL;
}

/* Returns the name of a snapshot image whose PVC is not needed any more. */
static const char *find_claim(const struct dc_ic_observed *o)
{
    for (size_t i = 0; i < o->n_images; i++) {
        const struct dc_ic_image *image = &o->images[i];

        if (image->needs_claim)
            continue;
        if (image->has_claim && image->step == DC_IC_COMPLETE && !image->deleting &&
            !image->needed && !is_datasource_target(o, image->name, false) &&
            !is_current_image_kept_as_pvc(o, image))
            return image->name;
    }
    return NULL;
}

/*
 * A clone that has lost its origin is replaced by an import. A wrong checksum is retried after
 * each poll, because a server may have the new checksum file before it has the new image.
 */
static bool is_worth_another_try(const struct dc_ic_observed *o)
{
    return o->has_image && !o->image.deleting && !o->image.may_have_data &&
           (o->image.obstacle == DC_IC_ORIGIN_DELETED ||
            (o->image.rejected_s > 0 && o->image.rejected_s < o->last_poll_s));
}

/* Old images are deleted only once the desired image exists. */
enum dc_ic_action dc_ic_plan_removal(const struct dc_ic_observed *o, struct dc_ic_plan *p)
{
    p->victim = find_claim(o);
    if (p->victim)
        return DC_IC_REMOVE_CLAIM;
    p->victim = is_worth_another_try(o) ? o->image.name : find_snapshot(o);
    if (!p->victim && o->has_image)
        p->victim = find_image_to_delete(o);
    return p->victim ? DC_IC_REMOVE_IMAGE : DC_IC_NO_ACTION;
}
