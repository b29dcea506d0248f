// SPDX-License-Identifier: Apache-2.0
/*
 * base/advice.h - how a person asks for something, in errors of the engine: it runs for decant copy
 * and for claims alike, and says both.
 */
#pragma once

#define DC_OPTION_OR_FIELD(option, field) option " (decant copy) or " field " (Import, Upload)"
#define DC_MORE_MEMORY                    "allow more with --memory (decant copy) or --fill-memory (decant-node)"
#define DC_OWNERS_REFUSED                 "as the storage refuses them: NFS may squash users"
