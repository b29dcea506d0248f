#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Gate: no check in a script of the tests is one that cannot fail. See checks.py.
. "${BASH_SOURCE[0]%/*}/lib.sh"
need_tool python3 python3
scripts | grep '^tests/' | xargs -rd '\n' python3 tests/lint/checks.py
