// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/controller.h - the table that defines a controller: its reconcilers, and the
 * kinds that they read.
 *
 * At startup its options are registered and checked. Once its CRDs exist and belong to Decant,
 * `open` is called and reconciling begins; other controllers run in the meantime. `close` is
 * called at exit. A controller listed in --disable-controller never starts.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/program/opts.h"
#include "decant/err.h"
#include "runtime/frame/reconciler.h"

struct dc_runtime;

/*
 * A controller's definition. Callbacks run on the event loop's thread, and get `settings` from
 * struct dc_controller_entry.
 */
struct dc_controller {
    const char *name; /* Used for --disable-controller and in logs. */

    /* The custom resources that the controller needs in order to start. */
    const enum dc_kube_kind *kinds;
    size_t n_kinds;

    /* Do not warn if the CRDs are missing or another project's, as on most clusters. */
    bool optional;
    /*
     * For an optional controller: a kind that shows its RBAC roles; see dc_get_role_verb().
     */
    enum dc_kube_kind role_kind;

    /*
     * Run this controller under --release-claims, even without its CRDs. Others do not start in
     * that mode.
     */
    bool releases;

    /* Optional. A table of DC_OPTION(), whose values are in the settings of the controller. */
    const struct dc_opt *options;
    /* Optional. Validate what the option table cannot. The error must mention the option. */
    int (*check_options)(const void *settings, struct dc_err *err);

    /* The reconcilers share the context and the watches. Earlier ones have priority. */
    const struct dc_reconciler *const *reconcilers;
    size_t n_reconcilers;
    /* Kinds that the reconcilers read, besides their primary and owned kinds. */
    const struct dc_watch *watches;
    size_t n_watches;

    /*
     * Size of the zero-initialised context for shared state, such as metrics and connections.
     * May be 0.
     */
    size_t context_size;
    /* Optional. Initialise the context. `work` and `settings` outlive it. */
    int (*open)(void *context, struct dc_work *work, const void *settings, struct dc_err *err);
    /*
     * Optional. Free the context's resources, after all per-object state. Also called if `open`
     * failed.
     */
    void (*close)(void *context);
    /*
     * Optional. Nothing is reconciled while this returns false. Called in each event loop
     * iteration.
     */
    bool (*is_ready)(void *context);

    /* Optional. Update the gauges before a metrics scrape. */
    void (*measure)(void *context);
};

struct dc_controller_entry {
    const struct dc_controller *controller; /* NULL terminates the list. */
    void *settings; /* Holds the defaults, and receives the parsed options. */
};
