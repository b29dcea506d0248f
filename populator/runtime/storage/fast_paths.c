// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/fast_paths.c - combines the traits of a driver with an administrator's
 * settings.
 */
#include "runtime/storage/fast_paths.h"

#include <stdio.h>

#include "kube/object.h"
#include "runtime/storage/bundle.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"

/* Whether the StorageClass describes the storage. Any PV can reference any class. */
static bool is_own_class(const struct dc_fast_path_facts *f)
{
    const char *manager = f->volume ? dc_find_volume_manager(f->volume) : f->driver;

    return manager && dc_json_text_is(f->class, "provisioner", manager);
}

static const json_t *find_csi_driver(const struct dc_fast_path_facts *f)
{
    return dc_json_find(f->csi_drivers, "metadata.name", f->driver);
}

static struct dc_storage_traits get_driver_traits(const struct dc_fast_path_facts *f)
{
    return dc_former_volume_traits(f->driver, false, f->class, f->csi_drivers);
}

/* Returns DC_MODE_KNOWN if no setting decides, so that it is up to the driver's traits. */
static enum dc_fill_mode get_configured_mode(const struct dc_fast_path_facts *f)
{
    const enum dc_declared_mode declared = get_driver_traits(f).fill_mode;

    if (!f->driver[0] || dc_class_lacks_csi(f->class) || declared == DC_DECLARED_WORKER)
        return DC_MODE_WORKER;
    if (f->listed)
        return DC_MODE_LISTED;
    if (f->listed_only)
        return DC_MODE_WORKER;
    if (dc_driver_bundle(find_csi_driver(f))[0] || declared == DC_DECLARED_DIRECT)
        return DC_MODE_LISTED;
    return DC_MODE_KNOWN;
}

enum dc_fill_mode dc_choose_fill_mode(const struct dc_fast_path_facts *f)
{
    const enum dc_fill_mode configured = get_configured_mode(f);

    if (configured != DC_MODE_KNOWN)
        return configured;
    const struct dc_storage_traits traits = get_driver_traits(f);

    return dc_is_fast_path_permitted(traits.safe_direct_mode,
                                     f->is_established && traits.serves_agents)
               ? DC_MODE_KNOWN
               : DC_MODE_WORKER;
}

/* --- Advice --- */

static unsigned find_untested_paths(const struct dc_fast_path_facts *f)
{
    const struct dc_storage_traits traits =
        f->volume ? dc_volume_traits(f->volume, f->class, f->csi_drivers)
                  : dc_class_traits(f->class, f->csi_drivers);
    unsigned paths = traits.safe_duplicates == DC_TRAIT_UNKNOWN ? DC_WANTS_DUPLICATES : 0;

    if (find_csi_driver(f) && get_configured_mode(f) == DC_MODE_KNOWN &&
        get_driver_traits(f).safe_direct_mode == DC_TRAIT_UNKNOWN)
        paths |= DC_WANTS_DIRECT_MODE;
    return paths;
}

static void advise_test(const struct dc_fast_path_facts *f, unsigned paths, const char *ns,
                        struct dc_fast_path_advice *ret)
{
    static const char *const names[] = {[DC_WANTS_DIRECT_MODE] = "direct mode",
                                        [DC_WANTS_DUPLICATES] = "duplicate PVs",
                                        [DC_WANTS_DIRECT_MODE | DC_WANTS_DUPLICATES] =
                                            "direct mode and duplicate PVs"};
    const bool needs_ns =
        ns && dc_class_traits(f->class, f->csi_drivers).tenancy == DC_TENANCY_KEYS;

    (void)snprintf(ret->text, sizeof ret->text,
                   "StorageClass %s has not been tested with %s, so Decant uses a slower "
                   "method. To test and enable the faster one, an administrator can run",
                   dc_name(f->class), names[paths]);
    (void)snprintf(ret->command, sizeof ret->command, DC_CLASS_TEST_COMMAND "%s%s",
                   dc_name(f->class), needs_ns ? " --proof-namespace " : "",
                   needs_ns ? ns : "");
}

static void advise_declaration(const char *kind, const json_t *object,
                               struct dc_fast_path_advice *ret)
{
    (void)snprintf(
        ret->text, sizeof ret->text,
        "duplicate PVs cannot be tested on this storage, so Decant uses a slower "
        "method. If the vendor confirms that they are safe, an administrator can run");
    (void)snprintf(ret->command, sizeof ret->command,
                   "kubectl annotate --overwrite %s %s " DC_ANNOTATION_SAFE_DUPLICATES "=true",
                   kind, dc_name(object));
}

bool dc_advise_on_fast_paths(const struct dc_fast_path_facts *f, unsigned wanted,
                             const char *ns, struct dc_fast_path_advice *ret)
{
    const unsigned paths = wanted & find_untested_paths(f);
    const bool is_own = is_own_class(f), is_static = dc_class_is_static(f->class);
    char directory[128];

    /* The test needs several new volumes that do not share storage. */
    if (paths && is_own && !is_static &&
        !dc_class_shares_storage(f->class, directory, sizeof directory))
        advise_test(f, paths, ns, ret);
    else if (!(paths & DC_WANTS_DUPLICATES) || !dc_find_volume_manager(f->volume))
        return false;
    else if (is_own || is_static)
        advise_declaration("storageclass", f->class, ret);
    else if (find_csi_driver(f))
        advise_declaration("csidriver", find_csi_driver(f), ret);
    else
        return false;
    return true;
}
