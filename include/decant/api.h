// SPDX-License-Identifier: Apache-2.0
/*
 * decant/api.h - macros and conventions that all public headers share.
 *
 * Errors: a function that can fail returns 0 on success. On failure it returns -1 and describes
 * the cause in its `err` argument (see decant/err.h). Output arguments are named `ret`, and are
 * written only on success. Pointer arguments must not be NULL unless stated otherwise.
 *
 * Compatibility: each minor version has its own ABI and soname. Inline wrappers pass the size
 * of each struct that a program fills in, and the library rejects a size other than its own.
 */
#pragma once

/* Marks a function that libdecant exports. */
#define DC_API __attribute__((visibility("default")))

/* DC_API_BEGIN and DC_API_END give the declarations between them C linkage in C++. */
#ifdef __cplusplus
#define DC_API_BEGIN extern "C" {
#define DC_API_END   }
#else
#define DC_API_BEGIN
#define DC_API_END
#endif
