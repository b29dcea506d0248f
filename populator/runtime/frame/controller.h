// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/controller.h - what a controller is to decant-controller: a table of
 * reconcilers, and of the kinds that they read.
 *
 *     main() -> its options are added and checked -> the cluster has its kinds, and they are ours ->
 *         open() -> its entries are reconciled -> close()
 *
 * A controller that --disable-controller names is never started. One whose kinds are missing, or belong
 * to somebody else, waits until that has changed; the others work meanwhile.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/program/opts.h"
#include "decant/err.h"
#include "runtime/frame/reconciler.h"

struct dc_runtime;

/* All on the loop's thread. settings: as in struct dc_controller_entry. */
struct dc_controller {
    const char *name; /* for --disable-controller and the log */

    /* Custom resources that it serves, without which it does not start. */
    const enum dc_kube_kind *kinds;
    size_t n_kinds;

    /* Most clusters do not have its kinds, or have them from somebody else: nothing to warn of. */
    bool optional;
    /* Of an optional one: a kind that it may list only with the roles that are installed with its kinds. */
    enum dc_kube_kind role_kind;

    /* It has something to do with --release-claims, with its kinds or without; others do not start. */
    bool releases;

    /* Optional. Write its options from next on, at most DC_CONTROLLER_OPTIONS; the answer is behind the last. */
    struct dc_opt *(*add_options)(struct dc_opt *next, void *settings);
    /* Optional. What the table of options cannot check. The error names the option. */
    int (*check_options)(const void *settings, struct dc_err *err);

    /* They share the context and the watches. Entries of an earlier one have their turn first. */
    const struct dc_reconciler *const *reconcilers;
    size_t n_reconcilers;
    /* What they read besides their own and their owned kinds. */
    const struct dc_watch *watches;
    size_t n_watches;

    /* Optional: what it keeps in memory for all its entries, such as metrics and connections. Zeros at first. */
    size_t context_size;
    /* Optional. work and settings outlive the context. */
    int (*open)(void *context, struct dc_work *work, const void *settings, struct dc_err *err);
    /* Optional, after all entries are cleared. Also after an open() that has failed. */
    void (*close)(void *context);
    /* Optional. While it answers false, nothing is reconciled. Asked each time before the loop sleeps. */
    bool (*is_ready)(void *context);

    /* Optional. Set the gauges: somebody is about to read them. */
    void (*measure)(void *context);
};

#define DC_CONTROLLER_OPTIONS 16

struct dc_controller_entry {
    const struct dc_controller *controller; /* NULL ends the list */
    void *settings; /* where its options are written; holds the defaults */
};
