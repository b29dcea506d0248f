#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Gate: the ladder of layers.txt, for every #include and for the libraries a room links; and where
# it says one-way, the files of a folder call each other in one direction.
. "${BASH_SOURCE[0]%/*}/lib.sh"
table=tests/lint/layers.txt

# What comes with the C library and the kernel and is open to all.
system='alloca|arpa/.*|asm/.*|assert|byteswap|ctype|dirent|dlfcn|endian|err|errno|execinfo|fcntl|float|fts'
system+='|fnmatch|ftw|getopt|glob|grp|iconv|ifaddrs|inttypes|iso646|libgen|limits|linux/.*|locale'
system+='|malloc|math|mntent|net/.*|netdb|netinet/.*|poll|pthread|pwd|regex|sched|search|semaphore'
system+='|setjmp|signal|spawn|std[a-z]*|string|strings|sys/.*|syscall|sysexits|syslog|termios'
system+='|threads|time|uchar|ucontext|unistd|utime|wchar|wctype|features|net/if'

mapfile -t files < <(sources '*.[ch]' CMakeLists.txt | grep -vE '^(deploy|tests|perf)/')
awk -v system_re="^($system)\$" -v table=$table '
    function complain(text) { print text; bad = 1 }
    function room_name(path) { sub(/.*\//, "", path); return path }
    # The room of a file: the nearest folder around it that the table has, or else its own.
    function room_of(path,    folder) {
        sub(/\/[^\/]*$/, "", path)
        for (folder = path; !(folder in rooms); )
            if (!sub(/\/[^\/]*$/, "", folder)) return path
        return folder
    }
    FILENAME == table {
        if (/^#/ || NF == 0 || $1 == "one-way") next
        name = room_name($1)
        for (i = 2; i <= NF; i++) {
            allowed[$1, $i] = 1
            words[$1] = words[$1] " " $i
            if (!($i in known)) later[$i] = FNR ": " $1
        }
        # A name that becomes a room only further down would be a step up the ladder.
        if (name in later)
            complain(table ":" later[name] " names " name ", which is listed after it")
        known[name] = 1
        rooms[$1] = 1
        next
    }
    FNR == 1 {
        room = room_of(FILENAME)
        self = room_name(room)
        contract = room == "include/decant"
        if (!contract && !(room in rooms))
            complain(FILENAME ":1: room " room " is not in " table "; add its line")
    }
    function check(name, what) {
        if (name == self || (room, name) in allowed || (contract && name == "decant")) return
        complain(FILENAME ":" FNR ": " room " may not " what "; " table " allows it:" \
                 (words[room] == "" ? " nothing" : words[room]))
    }
    FILENAME ~ /\.[ch]$/ && /^[ \t]*#[ \t]*include[ \t]*"/ {
        split($0, q, "\""); name = q[2]
        if (name !~ /\//) { complain(FILENAME ":" FNR ": include \"" name "\" specifies no library; write \"LIBRARY/" name "\""); next }
        sub(/\/.*/, "", name)
        if (name == "decant") next
        check(name, "include \"" q[2] "\"")
    }
    FILENAME ~ /\.[ch]$/ && /^[ \t]*#[ \t]*include[ \t]*</ {
        header = $0; sub(/^[^<]*</, "", header); sub(/>.*/, "", header)
        name = header; sub(/\.h$/, "", name)
        if (name ~ system_re) next
        sub(/\/.*/, "", name)
        check(name, "include <" header ">")
    }
    # The link graph: the room libraries and the outside ones in a room'"'"'s CMakeLists.txt.
    FILENAME ~ /CMakeLists\.txt$/ && !/^[ \t]*#/ {
        line = $0
        while (match(line, /(decant_[a-z]+|PkgConfig::[A-Z0-9_]+)/)) {
            word = substr(line, RSTART, RLENGTH); line = substr(line, RSTART + RLENGTH)
            if (word ~ /^decant_(library|feature|program|test|messages|protoc)$/) {
                if (word == "decant_messages") check("proto", "link " word)
                continue
            }
            name = word
            if (!sub(/^decant_/, "", name)) {
                sub(/^PkgConfig::/, "", name)
                name = tolower(name); gsub(/_/, "-", name)
                if (name == "uring") name = "liburing"
            }
            check(name, "link " word)
        }
    }
    END { exit bad }' $table "${files[@]}"
ladder=$?

# A circle of files can only be understood as a whole. Who calls whom is read from the text: the
# functions that one file defines, and the words of the others. Each call of a circle is named.
one_way()
{
    awk '
    function file_name(path) { sub(/.*\//, "", path); return path }
    FNR == 1 { files[++n] = FILENAME; comment = 0; name = "" }
    {
        line = $0
        if (comment && !sub(/^.*\*\//, "", line)) next
        comment = 0
        gsub(/"([^"\\]|\\.)*"/, "", line); gsub(/\/\*([^*]|\*[^\/])*\*\//, "", line); sub(/\/\/.*/, "", line)
        if (sub(/\/\*.*/, "", line)) comment = 1
    }
    line ~ /^#/ { next }
    # The name stands before the first "(" of the lines in front of the brace, as in budgets.sh.
    line ~ /^[A-Za-z_].*\(/ && line !~ /;$/ {
        name = line; sub(/\(.*/, "", name); sub(/.*[ *]/, "", name); open = line !~ /^static /
    }
    line == "{" && name != "" {
        own[FILENAME, name] = 1
        if (open) home[name] = FILENAME
        name = ""
    }
    {
        gsub(/(\.|->|struct |enum )[A-Za-z_0-9]+/, "", line)
        count = split(line, word, /[^A-Za-z_0-9]+/)
        for (i = 1; i <= count; i++)
            if (word[i] ~ /^[a-z].*_/ && !((FILENAME, word[i]) in used)) used[FILENAME, word[i]] = FNR
    }
    END {
        for (key in used) {
            split(key, part, SUBSEP); from = part[1]; name = part[2]
            if (!(name in home) || (from, name) in own) continue
            call[from, home[name], name] = used[key]
            reach[from, home[name]] = 1
        }
        for (k = 1; k <= n; k++) for (i = 1; i <= n; i++) if ((files[i], files[k]) in reach)
            for (j = 1; j <= n; j++) if ((files[k], files[j]) in reach) reach[files[i], files[j]] = 1
        for (key in call) {
            split(key, part, SUBSEP)
            if (!((part[2], part[1]) in reach)) continue
            printf "%s:%d: calls %s() of %s, which calls back, if only through others; move what both need into a file below them\n",
                part[1], call[key], part[3], file_name(part[2])
            bad = 1
        }
        exit bad
    }' "${files[@]}" | sort -t: -k1,1 -k2,2n
    return "${PIPESTATUS[0]}"
}

while read -r folder; do
    mapfile -t files < <(find "$folder" -name '*.c' 2>/dev/null | sort)
    ((${#files[@]} == 0)) || one_way || ladder=1
done < <(awk '$1 == "one-way" { for (i = 2; i <= NF; i++) print $i }' $table)
exit "$ladder"
