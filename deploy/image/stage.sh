# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# A root file system for one program: it, what it runs, what they link, and where each came from.

readonly AUTHORITIES=/etc/ssl/certs/ca-certificates.crt
readonly ZONES=/usr/share/zoneinfo

# What a program runs beside itself. Without a file system's tools no volume of it is made.
helpers_of()
{
    case $1 in
        decant-csi) printf '%s\n' mkfs.ext4 e2fsck resize2fs mkfs.xfs ;;
    esac
}

# The files that the dynamic linker loads for the programs, by their true paths.
libraries_of()
{
    ldd "$@" | sed -nE 's/^\t(.* => )?(\/[^ ]+) \(0x.*/\2/p' | sort -u
}

missing_of() { ldd "$@" | sed -n 's/ => not found//p'; }

is_static() { [[ $(ldd "$1" 2>&1) == *'not a dynamic executable'* ]]; }

# put FILE ROOT: at its true path below the root, which has merged /usr as Debian has, and a link
# where it is looked for.
put()
{
    local file=$1 root=$2 real asked
    real=$(realpath "$file")
    [[ $real == /usr/* ]] || real=/usr$real
    asked=$(realpath "$(dirname "$file")")/${file##*/}
    [[ $asked == /usr/* ]] || asked=/usr$asked
    install -D -m "$(stat -c %a "$real")" "$real" "$root$real"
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
        install -D -m 755 "$program" "$2/usr/lib/decant/$name"
        strip "$2/usr/lib/decant/$name"
    done
}

# What the gateway's HTTP server loads by name, and the program finds beside itself.
stage_loaded()
{
    local program=$1 root=$2 library path
    for library in "$(dirname "$program")"/../lib/decant/*.so; do
        [[ ${program##*/} == decant-gateway && -f $library ]] || continue
        install -D -m 755 "$library" "$root/usr/lib/decant/${library##*/}"
        while read -r path; do
            put "$path" "$root"
        done < <(libraries_of "$library")
    done
}

# The names of the libraries that are in a static program, as its linker has noted them beside it.
stage_linked()
{
    mkdir -p "$2/usr/share/doc/decant"
    grep -oE '/usr/[^ ]+\.a\b' "$1.d" | xargs realpath | sort -u >"$2/usr/share/doc/decant/linked"
}

# For spec.timeZone. What begins with a small letter there is no zone.
stage_zones()
{
    [[ ${1##*/} == decant-controller ]] || return 0
    [[ -f $ZONES/Etc/UTC ]] || fail "$ZONES is missing: apt-get install tzdata"
    mkdir -p "$2$ZONES"
    cp -R "$ZONES"/[[:upper:]]* "$2$ZONES"
}

# stage_root PROGRAM ROOT
stage_root()
{
    local program=$1 root=$2 name helper helpers=() path missing
    name=$(basename "$program")
    missing=$(is_static "$program" || missing_of "$program")
    [[ -z $missing ]] || fail "$program needs libraries that are not here: $missing"

    mkdir -p "$root"/{dev,etc/ssl/certs,proc,sys,tmp,usr/bin,usr/sbin,usr/lib,usr/lib64,var}
    chmod 1777 "$root/tmp"
    for path in bin sbin lib lib64; do
        ln -s "usr/$path" "$root/$path"
    done
    install -m 755 "$program" "$root/usr/sbin/$name"
    stage_loaded "$program" "$root"
    stage_beside_agent "$program" "$root"
    stage_zones "$program" "$root"
    strip --strip-unneeded "$root/usr/sbin/$name"

    for helper in $(helpers_of "$name"); do
        path=$(PATH=/usr/sbin:/usr/bin command -v "$helper") ||
            fail "$helper is missing, which $name runs: apt-get install e2fsprogs xfsprogs"
        put "$path" "$root"
        helpers+=("$path")
    done
    if is_static "$program"; then
        stage_linked "$program" "$root"
    else
        while read -r path; do
            put "$path" "$root"
        done < <(libraries_of "$program" "${helpers[@]}")
    fi
    # Where e2fsprogs look whether a device is mounted.
    ln -s ../proc/self/mounts "$root/etc/mtab"
    # mke2fs chooses a volume's features by it.
    [[ $name != decant-csi ]] || install -m 644 /etc/mke2fs.conf "$root/etc/mke2fs.conf"

    [[ -f $AUTHORITIES ]] || fail "$AUTHORITIES is missing: apt-get install ca-certificates"
    install -m 644 "$AUTHORITIES" "$root$AUTHORITIES"
    printf 'root:x:0:0:root:/:/sbin/nologin\ndecant:x:65532:65532:decant:/:/sbin/nologin\n' \
        >"$root/etc/passwd"
    printf 'root:x:0:\ndecant:x:65532:\n' >"$root/etc/group"
    printf 'hosts: files dns\n' >"$root/etc/nsswitch.conf"
    install -D -m 644 "$(dirname "${BASH_SOURCE[0]}")/../../LICENSE" "$root/usr/share/doc/decant/copyright"
    stage_licences "$root"
}

# The packages that files below the root are of: "NAME VERSION SOURCE", each once. The program is
# of none. dpkg knows some files by their path before /usr was merged.
packages_in()
{
    local root=$1 files
    mapfile -t files < <(cd "$root" && find usr/sbin usr/bin usr/lib usr/lib64 -type f -printf '/%p\n' &&
        if [[ -f usr/share/doc/decant/linked ]]; then cat usr/share/doc/decant/linked; fi)
    # shellcheck disable=SC2016 # dpkg's own variables
    {
        dpkg-query -S "${files[@]}" "${files[@]#/usr}" 2>/dev/null || true
        echo 'ca-certificates: /'
        [[ ! -d $root$ZONES ]] || echo 'tzdata: /'
    } | sed '/^diversion by/d; s/: \/.*//; s/,.*//' | sort -u |
        xargs dpkg-query -W -f '${Package} ${Version} ${source:Package}\n' | sort -u
}

# Their licences oblige whoever passes the files on to pass these on too.
stage_licences()
{
    local root=$1 name rest
    while read -r name rest; do
        install -D -m 644 "/usr/share/doc/$name/copyright" "$root/usr/share/doc/$name/copyright"
    done < <(packages_in "$root")
}

# licences_of PACKAGE: the names in its copyright file, or none where that is prose.
licences_of()
{
    sed -nE 's/^License: *([^ ].*)$/\1/p' "/usr/share/doc/$1/copyright" | sort -u
}

# sbom IMAGE VERSION ROOT: CycloneDX 1.5 on standard output.
sbom()
{
    local image=$1 version=$2 root=$3 name package_version source
    while read -r name package_version source; do
        printf '%s\t%s\t%s\t%s\n' "$name" "$package_version" "$source" "$(licences_of "$name" | paste -sd'\t')"
    done < <(packages_in "$root") | jq -Rn --arg image "$image" --arg version "$version" '
        [inputs | split("\t") | . as [$name, $version, $source] | {
            type: "library", name: $name, version: $version,
            purl: "pkg:deb/debian/\($name)@\($version | @uri)?upstream=\($source | @uri)",
            licenses: (.[3:] | map(select(. != "") | {license: {name: .}})
                | if . == [] then [{license: {name: "see /usr/share/doc/\($name)/copyright"}}] else . end)}] | {
        bomFormat: "CycloneDX", specVersion: "1.5", version: 1,
        metadata: {component: {type: "container", name: $image, version: $version,
            licenses: [{license: {id: "Apache-2.0"}}]}},
        components: .}'
}
