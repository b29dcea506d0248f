# SPDX-License-Identifier: Apache-2.0
# Summarises a sourced shell script for shellcheck: the variables that it sets or reads, its shell options, and the
# files that it sources.
FNR == 1 { print "# shellcheck shell=bash disable=all" }
/^ *# shellcheck .*source=/ { print; sources = 1; next }
sources { print; sources = 0 }
/^ *set -/ { print }
{
    rest = $0
    while (match(rest, /\$\{?[#!]?[A-Za-z_][A-Za-z0-9_]*\[?|(^|[ \t;(])[A-Za-z_][A-Za-z0-9_]*(\[[^]]*\])?\+?=\(?/)) {
        word = substr(rest, RSTART, RLENGTH)
        rest = substr(rest, RSTART + RLENGTH)
        array = word ~ /\[|\($/
        sub(/^[^A-Za-z_]+/, "", word)
        sub(/[^A-Za-z0-9_].*/, "", word)
        if (!(word in is_array) || array)
            is_array[word] = array
    }
}
END {
    for (word in is_array)
        printf is_array[word] ? "%s=(x)\n: \"${%s[@]}\"\n" : "%s=x\n: \"$%s\"\n", word, word
}
