// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/clone_version.h - reports a DataSource's current version in its Clones, since a
 * team cannot read objects in the publisher's namespace.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_clone_version_reconciler;
