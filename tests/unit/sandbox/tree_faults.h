// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/tree_faults.h - a child that a malicious volume has taken over. Environment variables
 * select what it does.
 */
#pragma once

#define TREE_FAULT      "OPENSSL_TEST_TREE_FAULT" /* its name in tree_faults.c */
#define TREE_OUTSIDE    "OPENSSL_TEST_OUTSIDE"    /* a file beside the volume, called "other" */
#define TREE_NO_SECCOMP "OPENSSL_TEST_NO_SECCOMP"

/* The error of a child whose attempts were all blocked. */
#define TREE_STOPPED "every try was stopped"
