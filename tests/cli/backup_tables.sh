# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Helpers for the scripts that test restores against a backup's table. Source lib.sh first.

# store NAME SOURCE [OPTION...]: pushes SOURCE as the backup NAME/d.decant-chain.
store()
{
    mkdir -p "$1"
    exits 0 push "${@:3}" "$2" "$PWD/$1/d.decant-chain"
}

# edit_head NAME REGEX TEXT [VOLUME]: replaces a match in the head of an unencrypted table, and keeps the head valid.
edit_head()
{
    python3 - "$1/${4:-d}.decant-files" "$2" "$3" <<'END'
import hashlib, re, sys
with open(sys.argv[1], "r+b") as file:
    head, rest = file.read().split(b"\nend ", 1)
    head = re.sub(sys.argv[2].encode(), sys.argv[3].encode(), head, count=1) + b"\n"
    file.seek(0)
    file.write(head + b"end " + hashlib.sha256(head).hexdigest().encode() + rest[64:])
    file.truncate()
END
}

# overwrite FILE OFFSET: damages a few bytes.
overwrite() { printf '\377\377' | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }
