// SPDX-License-Identifier: Apache-2.0
/*
 * decant/decant.h - initialisation, shutdown and version of libdecant.
 *
 * See decant/fill.h to populate a volume directly, and decant/agent.h to run the node agent.
 * deploy/docs/reference/libdecant.md describes the compatibility guarantees.
 */
#pragma once
#include "decant/api.h"
#include "decant/err.h"

DC_API_BEGIN

/* The version of these headers. The build reads the project's version from here. */
#define DC_VERSION_MAJOR 0
#define DC_VERSION_MINOR 7
#define DC_VERSION_PATCH 0

/* Encodes a version as one number, so that versions can be compared. */
#define DC_VERSION_OF(major, minor, patch) ((major)*1000000u + (minor)*1000u + (patch))

#define DC_VERSION_NUMBER DC_VERSION_OF(DC_VERSION_MAJOR, DC_VERSION_MINOR, DC_VERSION_PATCH)
#define DC_VERSION_TEXT \
    DC_STR(DC_VERSION_MAJOR) "." DC_STR(DC_VERSION_MINOR) "." DC_STR(DC_VERSION_PATCH)

/*
 * Returns the version of the loaded library as a static string, such as "1.2.3". Can be called
 * from any thread, even before dc_init().
 */
DC_API const char *dc_version(void);

/*
 * Returns the version of the loaded library, encoded by DC_VERSION_OF(). Can be called from any
 * thread, even before dc_init().
 */
DC_API unsigned dc_version_number(void);

/*
 * The exported form of dc_init(), for language bindings. `built_for` is the DC_VERSION_NUMBER
 * that the caller was written for.
 */
DC_API int dc_init_for(unsigned built_for, struct dc_err *err);

/*
 * Initialises the library. Call it once, from the thread that starts your other threads, before
 * you create an agent or an event loop. Undo it with dc_exit().
 *
 * This function starts threads, which inherit the signal mask. First block all signals that you
 * handle with sigwaitinfo(2) or signalfd(2), or in a particular thread. Afterwards, the process
 * may fork only in order to exec.
 *
 * Unless your program uses gRPC's C or C++ library itself, this function keeps gRPC's messages
 * off standard error and disables Abseil's deadlock detection, for the whole process. If you
 * link libdecant.a and use gRPC, call grpc_init() first, so that your use is detected.
 *
 * Returns 0 on success. Returns -1 with DC_UNSUPPORTED, and initialises nothing, if the program
 * was built for another minor version of the library.
 */
static inline int dc_init(struct dc_err *err)
{
    return dc_init_for(DC_VERSION_NUMBER, err);
}

/*
 * Shuts the library down. Call it from the thread that called dc_init(), after all agents have
 * stopped, all fills have ended and all event loops are freed. If dc_agent_stop() returned
 * false, leave with _exit(2) instead.
 */
DC_API void dc_exit(void);

DC_API_END
