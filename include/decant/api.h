// SPDX-License-Identifier: Apache-2.0
/*
 * decant/api.h - the mark of what libdecant offers. A function with DC_API is exported, and is
 * part of what the version number speaks of; everything else stays inside the library.
 *
 * Structs grow at their end. Those that a program fills in reach the library with their size, which
 * an inline function adds, so that members of later versions are taken as zero.
 */
#pragma once

#define DC_API __attribute__((visibility("default")))

#ifdef __cplusplus
#define DC_API_BEGIN extern "C" {
#define DC_API_END   }
#else
#define DC_API_BEGIN
#define DC_API_END
#endif
