#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs ruff on the Python files, and mypy on those outside tests/. Skips the files in python-unchecked.txt.
. "${BASH_SOURCE[0]%/*}/lib.sh"
tools=$(tests/python-tools tests/lint/requirements.txt) || exit 1

mapfile -t files < <(python_scripts | grep -vxFf tests/lint/python-unchecked.txt)
((${#files[@]} > 0)) || exit 0
bad=0
# The scripts also run on the Python of Debian 12.
"$tools/bin/ruff" check --isolated --no-cache --quiet --output-format concise --target-version py311 \
    --select E4,E7,E9,F,W,B "${files[@]}" || bad=1
for file in "${files[@]}"; do
    [[ $file == tests/* ]] || PYTHONPATH=$tools python3 -m mypy --strict --ignore-missing-imports --no-error-summary --cache-dir "$BUILD/mypy" "$file" || bad=1
done
exit $bad
