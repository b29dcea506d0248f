#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Checks that function names have a verb and an object: take_token(), not take(). A single word says little in a
# backtrace or a profile. If 3% or more of the names are single words, it lists them all, starting with the
# directory that has the most.
. "${BASH_SOURCE[0]%/*}/lib.sh"

mapfile -t files < <(sources '*.c' | grep -Ev '^(tests|perf)/')
awk '
    # As in budgets.sh, the name precedes the first "(" in the lines before the opening brace.
    FNR == 1 { name = "" }
    /^[A-Za-z_].*\(/ && !/;$/ {
        name = $0; sub(/\(.*/, "", name); sub(/.*[ *]/, "", name); line = FNR
    }
    /^\{$/ && name != "" && name != "main" {
        all++
        word = name; sub(/^dc_/, "", word)
        if (word !~ /_/) {
            folder = FILENAME; sub(/\/[^\/]*$/, "", folder)
            where[++one] = FILENAME ":" line ": " name "()"; of[one] = folder; count[folder]++
        }
        name = ""
    }
    END {
        if (one * 100 < all * 3) exit 0
        for (i = 1; i <= one; i++)
            printf "%d %s %d %s is one word, like %.1f %% of all function names; at most 3 %%; say what it does, and to what\n",
                count[of[i]], of[i], i, where[i], 100 * one / all
        exit 1
    }' "${files[@]}" /dev/null | sort -k1,1nr -k2,2 -k3,3n | cut -d ' ' -f 4-
exit "${PIPESTATUS[0]}"
