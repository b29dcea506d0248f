#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Checks that each mutant (a deliberate bug that the simulation must find) still applies to the sources.
. "${BASH_SOURCE[0]%/*}/lib.sh"
need_tool python3 python3
[[ -d tests/sim/mutants ]] || exit 0
said=$(tests/sim/mutate --check 2>&1) || echo "$said"
