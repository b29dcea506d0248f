#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Finds assertions in test scripts that can never fail. See checks.py.
. "${BASH_SOURCE[0]%/*}/lib.sh"
need_tool python3 python3
scripts | grep '^tests/' | xargs -rd '\n' python3 tests/lint/checks.py
