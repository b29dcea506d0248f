# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Build for an architecture against a sysroot: Debian's current packages for it, unpacked into a folder
# of the cache. This machine's own packages stay as they are. Sourced after tests/lib/prepare.sh.
# A target is a Debian suite and an architecture, such as trixie-arm64.

readonly SYSROOTS=$CACHE/sysroots

# The packages that programs are compiled with, and those that deploy/image/stage.sh copies from.
list_sysroot_packages()
{
    printf '%s\n' libc6-dev libstdc++-12-dev base-files ca-certificates e2fsprogs tzdata xfsprogs
    packages_of build | grep -E -- '-dev$'
}

# print_sources SUITE: apt's sources for a Debian release, on the mirrors that this machine uses.
print_sources()
{
    # shellcheck disable=SC2016 # apt's own variables
    apt-get indextargets --no-release-info --format '$(REPO_URI) $(RELEASE)' | sort -u | awk -v suite="$1" '
        $2 ~ /-updates$/ && !updates++ {print "deb", $1, suite, "main"; print "deb", $1, suite "-updates main"}
        $2 ~ /-security$/ && !security++ {print "deb", $1, suite "-security main"}
        END {exit !(updates && security)}' || fail "apt's sources must include Debian's updates and security updates"
}

# apt_for TARGET ARGUMENT...: apt-get with a state of its own, in which nothing is installed.
apt_for()
{
    local state=$SYSROOTS/apt-$1 arch=${1#*-}
    mkdir -p "$state"/{lists,archives}/partial
    print_sources "${1%-*}" >"$state/sources.list"
    apt-get -qq -o APT::Architecture="$arch" -o APT::Architectures="$arch" -o APT::Install-Recommends=false \
        -o Dir::Etc::SourceList="$state/sources.list" -o Dir::Etc::SourceParts=/dev/null \
        -o Dir::State="$state" -o Dir::State::status=/dev/null -o Dir::Cache="$state" \
        -o APT::Sandbox::User="$(id -un)" -o Debug::NoLocking=1 "${@:2}"
}

# unpack_package DEB ROOT: its files, and its entry in dpkg's database; none of its scripts runs.
# The entry lists files with ROOT before them, because dpkg-shlibdeps asks for them by that path.
unpack_package()
{
    local deb=$1 root=$2 database=$2/var/lib/dpkg name=${1##*/} part
    name=${name%%_*}
    dpkg-deb --fsys-tarfile "$deb" | tar -xv --keep-directory-symlink --no-same-owner -C "$root" |
        sed -E "/\/$/d; s,^\./(bin|sbin|lib|lib64)/,./usr/\1/,; s|^\.|$root|" >"$database/info/$name.list"
    dpkg-deb --control "$deb" "$database/control"
    { sed '1a Status: install ok installed' "$database/control/control" && echo; } >>"$database/status"
    for part in shlibs symbols; do
        [[ ! -f $database/control/$part ]] || mv "$database/control/$part" "$database/info/$name.$part"
    done
    rm -r "$database/control"
}

# unpack_sysroot TARGET ROOT: from the packages that apt has downloaded.
unpack_sysroot()
{
    local root=$2 path
    rm -rf "$root"
    mkdir -p "$root"/{usr/{bin,sbin,lib,lib64},var/lib/dpkg/info}
    ln -s usr/{bin,sbin,lib,lib64} "$root"
    for path in "$SYSROOTS/apt-$1"/archives/*.deb; do
        unpack_package "$path" "$root"
    done
    # Links to absolute paths would lead out of the folder.
    find "$root/usr" -type l -lname '/*' | while read -r path; do
        ln -sfnr "$root$(readlink "$path")" "$path"
    done
    # The bundle of CAs is the work of a package's script.
    awk 1 "$root"/usr/share/ca-certificates/mozilla/*.crt >"$root/etc/ssl/certs/ca-certificates.crt"
}

# make_sysroot TARGET: prints its folder, which is named by the versions of its packages.
make_sysroot()
(
    set -e
    local target=$1 packages hash root
    umask 022
    mkdir -p "$SYSROOTS"
    exec 9>"$SYSROOTS/$target.lock"
    flock 9
    mapfile -t packages < <(list_sysroot_packages)
    apt_for "$target" update >&2
    apt_for "$target" clean
    hash=$(apt_for "$target" --print-uris install "${packages[@]}" | cut -d ' ' -f 2 | LC_ALL=C sort | sha256sum)
    root=$(realpath "$SYSROOTS")/$target-${hash:0:16}
    if [[ ! -e $root/complete ]]; then
        apt_for "$target" --download-only install "${packages[@]}" >&2
        unpack_sysroot "$target" "$root"
        apt_for "$target" clean
        touch "$root/complete"
    fi
    echo "$root"
)

# build_for TARGET DIR [CMAKE-OPTION...]
build_for()
{
    local target=$1 arch=${1#*-} dir=$2 root triplet
    root=$(make_sysroot "$target")
    triplet=$(dpkg-architecture -a "$arch" -q DEB_HOST_GNU_TYPE 2>/dev/null)
    # CMake keeps the paths of the libraries that it has found in another sysroot.
    grep -qsxF "DECANT_SYSROOT:PATH=$root" "$dir/CMakeCache.txt" || rm -rf "$dir"
    step "configured for $target" cmake -S "$REPO" -B "$dir" -G Ninja --toolchain "$REPO/deploy/package/sysroot.cmake" \
        -DDECANT_SYSROOT:PATH="$root" -DDECANT_TRIPLET:STRING="$triplet" -DDECANT_ARCH:STRING="$arch" "${@:3}"
    step "built for $target" cmake --build "$dir"
}
