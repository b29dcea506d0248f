// SPDX-License-Identifier: Apache-2.0
/* sandbox/tree_faults.h - a child that a volume has taken over. Variables that children inherit say what it does. */
#pragma once

#define TREE_FAULT      "OPENSSL_TEST_TREE_FAULT" /* its name in tree_faults.c */
#define TREE_OUTSIDE    "OPENSSL_TEST_OUTSIDE"    /* a file beside the volume, called "other" */
#define TREE_NO_SECCOMP "OPENSSL_TEST_NO_SECCOMP"

/* The error of one that has got nowhere. */
#define TREE_STOPPED "every try was stopped"
