// SPDX-License-Identifier: Apache-2.0
/* agents/settings.h - see cluster.h. */
#pragma once
#include "agents/cluster.h"
