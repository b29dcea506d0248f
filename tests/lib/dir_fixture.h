// SPDX-License-Identifier: Apache-2.0
/* lib/dir_fixture.h - a directory for one test. */
#pragma once

#define FIXTURE_DIR 64

/* Creates a new directory in /tmp. */
void fixture_dir(char ret[FIXTURE_DIR]);
void fixture_remove(const char *dir);
