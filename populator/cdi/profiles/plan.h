// SPDX-License-Identifier: Apache-2.0
/*
 * profiles/plan.h - what to do next for the profile of one storage class, and for CDIConfig and CDI. Pure functions.
 *
 *     each storage class: create its StorageProfile -> make the class its owner -> write its status
 *     the cluster:        write the CDIConfig -> create a CDI object, where there is none -> write its status
 *
 * A CDI object without a CDIConfig keeps KubeVirt from updating virtual machines (pkg/virt-controller/watch/vmi/storage.go,
 * getFilesystemOverhead), so the CDIConfig comes first.
 */
#pragma once
#include <stdbool.h>

enum dc_profiles_action {
    DC_PROFILES_REST,
    DC_PROFILES_CREATE_PROFILE,
    DC_PROFILES_OWN_PROFILE,
    DC_PROFILES_REPORT_PROFILE,
    DC_PROFILES_CREATE_CONFIG,
    DC_PROFILES_UPDATE_CONFIG,
    DC_PROFILES_CREATE_CDI,
    DC_PROFILES_DELETE_CDI,
    DC_PROFILES_REPORT_CDI,
};

struct dc_profiles_observed {
    bool is_class; /* else it is the cluster */
    struct {
        bool gone; /* the class is not there, or is being deleted */
        bool exists, deleting;
        bool owned;   /* by the class, with which it is deleted */
        bool current; /* its status says what it should         */
    } profile;
    struct {
        bool exists, current;
    } config;
    struct {
        bool exists;
        bool spare;   /* the one that Decant has created is not needed any longer */
        bool current; /* of all of them */
    } cdi;
};

enum dc_profiles_action dc_profiles_plan_next(const struct dc_profiles_observed *o);
