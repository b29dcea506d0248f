# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Build for an architecture against a sysroot: Debian's current packages for it, unpacked into a folder
# of the cache. This machine's own packages stay as they are. Sourced after tests/lib/prepare.sh.

readonly SYSROOTS=$CACHE/sysroots

# The packages that programs are compiled with, and those that deploy/image/stage.sh copies from.
list_sysroot_packages()
{
    printf '%s\n' libc6-dev libstdc++-12-dev base-files ca-certificates e2fsprogs tzdata xfsprogs
    packages_of build | grep -E -- '-dev$'
}

# apt_for ARCH ARGUMENT...: apt-get with a state of its own, in which nothing is installed.
apt_for()
{
    local state=$SYSROOTS/apt-$1
    mkdir -p "$state"/{lists,archives}/partial
    apt-get -qq -o APT::Architecture="$1" -o APT::Architectures="$1" -o APT::Install-Recommends=false \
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

# unpack_sysroot ARCH ROOT: from the packages that apt has downloaded.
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

# make_sysroot ARCH: prints its folder, which is named by the versions of its packages.
make_sysroot()
(
    set -e
    local arch=$1 packages hash root
    umask 022
    mkdir -p "$SYSROOTS"
    exec 9>"$SYSROOTS/$arch.lock"
    flock 9
    mapfile -t packages < <(list_sysroot_packages)
    apt_for "$arch" update >&2
    apt_for "$arch" clean
    hash=$(apt_for "$arch" --print-uris install "${packages[@]}" | cut -d ' ' -f 2 | LC_ALL=C sort | sha256sum)
    root=$(realpath "$SYSROOTS")/$arch-${hash:0:16}
    if [[ ! -e $root/complete ]]; then
        apt_for "$arch" --download-only install "${packages[@]}" >&2
        unpack_sysroot "$arch" "$root"
        apt_for "$arch" clean
        touch "$root/complete"
    fi
    echo "$root"
)

# build_for ARCH DIR [CMAKE-OPTION...]
build_for()
{
    local arch=$1 dir=$2 root triplet
    root=$(make_sysroot "$arch")
    triplet=$(dpkg-architecture -a "$arch" -q DEB_HOST_GNU_TYPE 2>/dev/null)
    # CMake keeps the paths of the libraries that it has found in another sysroot.
    grep -qsxF "DECANT_SYSROOT:PATH=$root" "$dir/CMakeCache.txt" || rm -rf "$dir"
    step "configured for $arch" cmake -S "$REPO" -B "$dir" -G Ninja --toolchain "$REPO/deploy/package/sysroot.cmake" \
        -DDECANT_SYSROOT:PATH="$root" -DDECANT_TRIPLET:STRING="$triplet" -DDECANT_ARCH:STRING="$arch" "${@:3}"
    step "built for $arch" cmake --build "$dir"
}
