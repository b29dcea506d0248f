# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# A root file system for one program: it, what it runs, what they link, and where each came from.

readonly AUTHORITIES=/etc/ssl/certs/ca-certificates.crt
readonly ZONES=/usr/share/zoneinfo
readonly LICENCE_TEXTS=/usr/share/common-licenses
SOURCES=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")

# Where Debian's files come from, and what they are for: see use_build. Empty: this machine.
SYSROOT='' TRIPLET=''

# Libraries and their licences are looked up in dpkg's database.
require_dpkg()
{
    type dpkg dpkg-query &>/dev/null ||
        fail "dpkg is missing: this script needs Debian. On other systems, build the images and the plugin" \
            "with Docker or Podman: see deploy/image/Dockerfile"
}

# use_build BIN: take Debian's files from where the build of these programs took them. Sets ARCH too.
use_build()
{
    SYSROOT=$(read_setting "$1" DECANT_SYSROOT)
    TRIPLET=$(read_setting "$1" DECANT_TRIPLET)
    ARCH=$(read_setting "$1" DECANT_ARCH)
    ARCH=${ARCH:-$(dpkg --print-architecture)}
    [[ -d $SYSROOT/usr ]] || fail "$1 was built with $SYSROOT, which is gone; run deploy/release again"
}

read_setting() { [[ ! -f $1/../CMakeCache.txt ]] || sed -n "s/^$2:[A-Z]*=//p" "$1/../CMakeCache.txt"; }

version()
{
    sed -nE 's/^#define DC_VERSION_(MAJOR|MINOR|PATCH) ([0-9]+)$/\2/p' "$SOURCES/include/decant/decant.h" |
        paste -sd.
}

# The revision and its time, so that the same sources give the same image.
revision() { git -C "$SOURCES" rev-parse HEAD 2>/dev/null || echo unknown; }
epoch()
{
    echo "${SOURCE_DATE_EPOCH:-$(git -C "$SOURCES" log -1 --format=%ct 2>/dev/null || date +%s)}"
}

# write_tarball DIRECTORY: a reproducible .tar.gz on standard output. Links become files, because krew rejects links.
write_tarball()
{
    tar -C "${1%/*}" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$(epoch)" \
        --dereference --hard-dereference -cz "${1##*/}"
}

query_packages() { dpkg-query --admindir="$SYSROOT/var/lib/dpkg" "$@"; }

# put_program FILE DESTINATION: one of ours, without its symbols.
put_program() { install -D -m 755 --strip --strip-program="${TRIPLET:+$TRIPLET-}strip" "$1" "$2"; }

# What a program runs beside itself. Without a file system's tools no volume of it is made.
helpers_of()
{
    case $1 in
        decant-csi) printf '%s\n' mkfs.ext4 e2fsck resize2fs mkfs.xfs ;;
    esac
}

# The dynamic linker and the libraries that these files name, as paths in the sysroot.
list_needed()
{
    LC_ALL=C readelf --dynamic --program-headers "$@" |
        sed -nE "s|.*\(NEEDED\).*\[(.*)\]|$SYSROOT/usr/lib/$TRIPLET/\1|p; s|.*interpreter: (.*)\]|$SYSROOT\1|p" | sort -u
}

# A compiler outside /usr can put its own libstdc++ first. That has no package for the SBOM, and an image would not
# find it.
run_ldd() { LD_LIBRARY_PATH=/usr/lib/$(uname -m)-linux-gnu ldd "$@"; }

# The files that the dynamic linker loads for the programs. ldd knows only this machine's.
libraries_of()
{
    local found=() before=-1
    if [[ -z $SYSROOT ]]; then
        run_ldd "$@" | sed -nE 's/^\t(.* => )?(\/[^ ]+) \(0x.*/\2/p' | sort -u
        return
    fi
    while ((${#found[@]} > before)); do
        before=${#found[@]}
        mapfile -t found < <(list_needed "$@" "${found[@]}")
    done
    printf '%s\n' "${found[@]}"
}

is_static() { [[ -z $(list_needed "$1") ]]; }

# Of a sysroot, a library that is missing fails when it is copied.
check_libraries()
{
    local missing
    missing=$([[ $SYSROOT ]] || is_static "$1" || run_ldd "$1" | sed -n 's/ => not found//p')
    [[ -z $missing ]] || fail "$1 needs libraries that are not here: $missing"
}

# put FILE ROOT: at its true path below the root, which has merged /usr as Debian has, and a link
# where it is looked for.
put()
{
    local file=$1 root=$2 real asked
    real=$(realpath "$file")
    asked=$(realpath "${file%/*}")/${file##*/}
    real=${real#"$SYSROOT"} asked=${asked#"$SYSROOT"}
    [[ $real == /usr/* ]] || real=/usr$real
    [[ $asked == /usr/* ]] || asked=/usr$asked
    install -D -m "$(stat -L -c %a "$file")" "$file" "$root$real"
    [[ $asked == "$real" ]] || ln -sfn "$real" "$root$asked"
}

# The agent's child, which links no library that the agent does not; and what worker pods put into containers of others, which
# have no libraries. Older versions lack them.
stage_beside_agent()
{
    local name program
    for name in decant-confined decant-witness hand-over-root.static; do
        program=$(dirname "$1")/../lib/decant/$name
        [[ ${1##*/} == decant-node && -f $program ]] || continue
        put_program "$program" "$2/usr/lib/decant/$name"
    done
}

# What the gateway's HTTP server loads by name, and the program finds beside itself.
stage_loaded()
{
    local program=$1 root=$2 library path
    [[ ${program##*/} == decant-gateway ]] || return 0
    for library in "$(dirname "$program")"/../lib/decant/lib{ssl,crypto}.so; do
        [[ -f $library ]] || fail "$library is missing, which decant-gateway needs for TLS. Use the bin folder of a whole build"
        install -D -m 755 "$library" "$root/usr/lib/decant/${library##*/}"
        while read -r path; do
            put "$path" "$root"
        done < <(libraries_of "$library")
    done
}

# list_compiled_in PROGRAM: Debian's files that are part of it. The linker has noted those of a static
# program beside it; the engine has all of xxHash from its header.
list_compiled_in()
{
    if is_static "$1"; then
        grep -oE '(^| )/[^ ]+\.a\b' "$1.d" | xargs realpath | sort -u
    elif [[ ${1##*/} =~ ^(decant|decant-node|kubectl-decant)$ ]]; then
        echo "$SYSROOT/usr/include/xxhash.h"
    fi
}

# For spec.timeZone. What begins with a small letter there is no zone.
stage_zones()
{
    [[ ${1##*/} == decant-controller ]] || return 0
    [[ -f $SYSROOT$ZONES/Etc/UTC ]] || fail "$ZONES is missing: apt-get install tzdata"
    mkdir -p "$2$ZONES"
    cp -R "$SYSROOT$ZONES"/[[:upper:]]* "$2$ZONES"
}

# stage_root PROGRAM ROOT
stage_root()
{
    local program=$1 root=$2 name helper helpers=() path packages
    name=$(basename "$program")
    check_libraries "$program"
    ! is_static "$program" || [[ -f $program.d ]] || fail "$program.d is missing, which lists the linked libraries for the SBOM"

    mkdir -p "$root"/{dev,etc/ssl/certs,proc,sys,tmp,usr/bin,usr/sbin,usr/lib,usr/lib64,var/tmp}
    chmod 1777 "$root"/{tmp,var/tmp}
    for path in bin sbin lib lib64; do
        ln -s "usr/$path" "$root/$path"
    done
    put_program "$program" "$root/usr/sbin/$name"
    stage_loaded "$program" "$root"
    stage_beside_agent "$program" "$root"
    stage_zones "$program" "$root"

    for helper in $(helpers_of "$name"); do
        path=$(PATH=$SYSROOT/usr/sbin:$SYSROOT/usr/bin command -v "$helper") ||
            fail "$helper is missing, which $name runs: apt-get install e2fsprogs xfsprogs"
        put "$path" "$root"
        helpers+=("$path")
    done
    if ! is_static "$program"; then
        while read -r path; do
            put "$path" "$root"
        done < <(libraries_of "$program" "${helpers[@]}")
    fi
    # Where e2fsprogs look whether a device is mounted.
    ln -s ../proc/self/mounts "$root/etc/mtab"
    # mke2fs chooses a volume's features by it.
    [[ $name != decant-csi ]] || install -m 644 "$SYSROOT/etc/mke2fs.conf" "$root/etc/mke2fs.conf"

    [[ -f $SYSROOT$AUTHORITIES ]] || fail "$AUTHORITIES is missing: apt-get install ca-certificates"
    install -m 644 "$SYSROOT$AUTHORITIES" "$root$AUTHORITIES"
    printf 'root:x:0:0:root:/:/sbin/nologin\ndecant:x:65532:65532:decant:/:/sbin/nologin\n' \
        >"$root/etc/passwd"
    printf 'root:x:0:\ndecant:x:65532:\n' >"$root/etc/group"
    printf 'hosts: files dns\n' >"$root/etc/nsswitch.conf"

    mapfile -t packages < <(list_origins "$program" "$root" | find_packages)
    stage_notices "$root/usr/share" container "$name" "${packages[@]}"
    stage_database "$root" "${packages[@]}"
}

# list_origins PROGRAM ROOT: a file, at least, of each package that has given something to the root.
list_origins()
{
    find "$2/usr" -path "$2/usr/share" -prune -o -type f -printf "$SYSROOT/usr/%P\n"
    printf '%s\n' "$SYSROOT"/usr/{lib/os-release,sbin/update-ca-certificates}
    [[ ! -d $2$ZONES ]] || echo "$SYSROOT$ZONES/Etc/UTC"
    list_compiled_in "$1"
}

# The packages that have the files on standard input, each once. Our own files are of none, also
# where our packages are installed. dpkg knows some files by their path before /usr was merged.
find_packages()
{
    local files
    mapfile -t files
    { query_packages -S "${files[@]}" "${files[@]#/usr}" 2>/dev/null || true; } |
        sed '/^diversion by/d; s/: \/.*//; s/,.*//; /^decant$/d' | LC_ALL=C sort -u
}

# stage_database ROOT PACKAGE...: scanners learn the packages from dpkg's database, and from the other
# two files whose advisories apply to them.
stage_database()
{
    local root=$1
    mkdir -p "$root/var/lib/dpkg"
    query_packages --status "${@:2}" |
        grep -E '^(Package|Status|Maintainer|Architecture|Source|Version|Description): |^$' >"$root/var/lib/dpkg/status"
    install -m 644 "$SYSROOT"/{usr/lib/os-release,etc/debian_version} "$root/etc/"
}

# stage_notices FOLDER TYPE NAME PACKAGE...: the bill of materials, and the copyright files with the
# texts that they refer to. The licences oblige whoever passes the files on to pass these on too.
stage_notices()
{
    local folder=$1 package
    install -D -m 644 "$SOURCES/LICENSE" "$folder/doc/decant/copyright"
    for package in "${@:4}"; do
        package=${package%:*}
        install -D -m 644 "$SYSROOT/usr/share/doc/$package/copyright" "$folder/doc/$package/copyright"
    done
    cp -R "$SYSROOT$LICENCE_TEXTS" "$folder/"
    write_sbom "${@:2}" >"$folder/doc/decant/sbom.cdx.json"
}

# write_sbom TYPE NAME PACKAGE...: CycloneDX 1.5 on standard output.
write_sbom()
{
    local vendor release
    # Debian's testing and unstable have no VERSION_ID.
    # shellcheck source=/dev/null
    read -r vendor release < <(source "$SYSROOT/usr/lib/os-release" && echo "$ID ${VERSION_ID:-$VERSION_CODENAME}")
    # shellcheck disable=SC2016 # dpkg's own variables
    query_packages -W -f '${Package} ${Version} ${Architecture} ${source:Package} ${source:Version}\n' "${@:3}" |
        jq -Rn --arg type "$1" --arg name "$2" --arg version "$(version)" --arg vendor "$vendor" \
            --arg distro "$vendor-$release" --rawfile table "$SOURCES/deploy/image/licences.txt" '
        ($table | split("\n") | map(capture("^(?<key>[^# ]+) +(?<value>.+)")) | from_entries) as $licences |
        [inputs | split(" ") | . as [$name, $version, $arch, $source, $source_version] | {
            type: "library", name: $name, version: $version,
            purl: (@uri "pkg:deb/\($vendor)/\($name)@\($version)?arch=\($arch)&distro=\($distro)" +
                @uri "&upstream=\($source)%40\($source_version)"),
            licenses: [$licences[$name] // $licences["\($source)/\($distro)"] // $licences[$source] |
                if . then {expression: .} else {license: {name: "see /usr/share/doc/\($name)/copyright"}} end]}] | {
        bomFormat: "CycloneDX", specVersion: "1.5", version: 1,
        metadata: {component: {type: $type, name: $name, version: $version,
            licenses: [{license: {id: "Apache-2.0"}}]}},
        components: .}'
}
