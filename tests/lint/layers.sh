#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Checks every #include and every linked library against the dependencies that layers.txt allows. In the directories
# that layers.txt marks as one-way, it also checks that calls between files form no cycle.
. "${BASH_SOURCE[0]%/*}/lib.sh"
table=tests/lint/layers.txt

# The headers of the C library and the kernel, which every library may include.
system='alloca|arpa/.*|asm/.*|assert|byteswap|ctype|dirent|dlfcn|endian|err|errno|execinfo|fcntl|float|fts|link'
system+='|fnmatch|ftw|getopt|glob|grp|iconv|ifaddrs|inttypes|iso646|libgen|limits|linux/.*|locale'
system+='|malloc|math|mntent|net/.*|netdb|netinet/.*|poll|pthread|pwd|regex|sched|search|semaphore'
system+='|setjmp|signal|spawn|std[a-z]*|string|strings|sys/.*|syscall|sysexits|syslog|termios'
system+='|threads|time|uchar|ucontext|unistd|utime|wchar|wctype|features|net/if'

mapfile -t files < <(sources '*.[ch]' CMakeLists.txt | grep -vE '^(deploy|tests|perf)/')
awk -v system_re="^($system)\$" -v table=$table '
    function complain(text) { print text; bad = 1 }
    function library_name(path) { sub(/.*\//, "", path); return path }
    # Returns a library: the closest enclosing directory that the table lists, or else the directory of the file.
    function library_of(path,    directory) {
        sub(/\/[^\/]*$/, "", path)
        for (directory = path; !(directory in is_library); )
            if (!sub(/\/[^\/]*$/, "", directory)) return path
        return directory
    }
    FILENAME == table {
        if (/^#/ || NF == 0 || $1 == "one-way") next
        name = library_name($1)
        for (i = 2; i <= NF; i++) {
            allowed[$1, $i] = 1
            words[$1] = words[$1] " " $i
            if (!($i in known)) later[$i] = FNR ": " $1
        }
        # A library may depend only on those that the table lists before it.
        if (name in later)
            complain(table ":" later[name] " names " name ", which is listed after it")
        known[name] = 1
        is_library[$1] = 1
        next
    }
    FNR == 1 {
        library = library_of(FILENAME)
        self = library_name(library)
        contract = library == "include/decant"
        if (!contract && !(library in is_library))
            complain(FILENAME ":1: library " library " is not in " table "; add its line")
    }
    function check(name, what) {
        if (name == self || (library, name) in allowed || (contract && name == "decant")) return
        complain(FILENAME ":" FNR ": " library " may not " what "; " table " allows it:" \
                 (words[library] == "" ? " nothing" : words[library]))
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
    # Check the internal and external libraries that a CMakeLists.txt links.
    FILENAME ~ /CMakeLists\.txt$/ && !/^[ \t]*#/ {
        line = $0
        while (match(line, /(decant_[a-z_]+|PkgConfig::[A-Z0-9_]+)/)) {
            word = substr(line, RSTART, RLENGTH); line = substr(line, RSTART + RLENGTH)
            if (word ~ /^decant_(library|feature|feature_table|program|static_helper|test|messages|protoc)$/) {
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
status=$?

# Reports each call that is part of a cycle between files. Calls are found by text: the names of the functions that
# one file defines are searched for in the other files.
find_call_cycles()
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
    # As in budgets.sh, the name precedes the first "(" in the lines before the opening brace.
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

while read -r directory; do
    mapfile -t files < <(find "$directory" -name '*.c' 2>/dev/null | sort)
    ((${#files[@]} == 0)) || find_call_cycles || status=1
done < <(awk '$1 == "one-way" { for (i = 2; i <= NF; i++) print $i }' $table)
exit "$status"
