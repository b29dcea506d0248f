#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Checks the manual: links, paths and commands in Markdown files exist (docs.py), the terms are the standard ones
# (words.py), and the generated pages are current. Requires the programs in $DECANT_BUILD/bin.
. "${BASH_SOURCE[0]%/*}/lib.sh"
need_tool python3 python3
bad=0

for program in decant decant-controller decant-node decant-gateway decant-csi; do
    [[ -x $BUILD/bin/$program ]] && continue
    echo "$BUILD/bin/$program:1: is missing; build it first"
    exit 1
done
python3 tests/lint/docs.py "$BUILD/bin" || bad=1
python3 tests/lint/words.py || bad=1

pages=$(mktemp -d)
trap 'rm -rf "$pages"' EXIT
deploy/docs/generate "$BUILD/bin" "$pages" || exit 1
for page in "$pages"/*/*.md; do
    name=deploy/docs/${page#"$pages"/}
    differs=$(diff -N "$name" "$page") && continue
    line=${differs%%[^0-9]*}
    echo "$name:$line: is out of date; run deploy/docs/generate $BUILD/bin"
    bad=1
done
exit $bad
