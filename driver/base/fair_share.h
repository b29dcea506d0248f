// SPDX-License-Identifier: Apache-2.0
/*
 * base/fair_share.h - shares a limited resource between namespaces so that none can starve the
 * others.
 */
#pragma once
#include <stdbool.h>

/* The size of a namespace's name, with the terminator. */
#define DC_TENANT_SIZE 64

/* Returns whether both are in the same namespace. Each is "namespace/name" or "namespace". */
bool dc_same_namespace(const char *claim, const char *other);
/*
 * Returns whether a namespace may take another slot when it holds `own` slots and `all` of
 * `max` are in use. It may while more slots are free than it holds. A single namespace thus
 * gets half and two get a third each, which leaves room for newcomers.
 */
bool dc_fair_share_allows(unsigned own, unsigned all, unsigned max);
/*
 * Like dc_fair_share_allows(), but that rule applies only to the last eighth of the slots. Use
 * it where a namespace that is alone should get nearly all of them.
 */
bool dc_reserve_allows(unsigned own, unsigned all, unsigned max);
