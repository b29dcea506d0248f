#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs clang's warnings, its static analyzer and the checks in .clang-tidy, in one pass over each file.
. "${BASH_SOURCE[0]%/*}/lib.sh"
need_build
need_tool clang-tidy clang-tidy

# Without max-nodes, the analyzer takes ten times as long, and has found nothing more. Even with it, the analyzer
# takes more than half of the time, so ANALYZER=no turns it off.
options=(--extra-arg=-Xclang --extra-arg=-analyzer-config --extra-arg=-Xclang --extra-arg=max-nodes=30000)
[[ ${ANALYZER:-} != no ]] || options=('--checks=-clang-analyzer-*')

# clang 14 knows C23 only by its draft name.
tidy() { clang-tidy -p "$BUILD" --quiet --extra-arg=-std=gnu2x "$@" 2>/dev/null | filter_diagnostics; }
export -f tidy
# shellcheck disable=SC2016 # for the inner shell
compile_flags | once "${options[*]} $(make_cache_key clang-tidy .clang-tidy)" bash -o pipefail -c 'tidy "$@"' tidy "${options[@]}"
