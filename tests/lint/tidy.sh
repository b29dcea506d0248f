#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Gate: clang, its analyzer and clang-tidy, which read a file in one go, with the list of .clang-tidy.
. "${BASH_SOURCE[0]%/*}/lib.sh"
need_build
need_tool clang-tidy clang-tidy

# More states of a function take the analyzer ten times as long, and have found nothing more here. It takes
# more than half of the time as it is: ANALYZER=no leaves it to another run.
options=(--extra-arg=-Xclang --extra-arg=-analyzer-config --extra-arg=-Xclang --extra-arg=max-nodes=30000)
[[ ${ANALYZER:-} != no ]] || options=('--checks=-clang-analyzer-*')

tidy() { clang-tidy -p "$BUILD" --quiet "$@" 2>/dev/null | faults; }
export -f tidy
# shellcheck disable=SC2016 # for the inner shell
compile_flags | once "${options[*]} $(judge clang-tidy .clang-tidy)" bash -o pipefail -c 'tidy "$@"' tidy "${options[@]}"
