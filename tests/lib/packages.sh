# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Provides the dependencies in tests/packages.txt, without removing a package, enabling a service or
# changing a setting. Sourced by prepare.sh.

# package_rows GROUP...: prints "PACKAGE PROBE HOW" for each package of the groups.
package_rows()
{
    awk -v groups=" $* " 'NF && index(groups, " " $1 " ") && !seen[$2]++ {print $2, $3, ($1 == "build" ? "system" : $4)}' \
        "$REPO/tests/packages.txt"
}

packages_of() { package_rows "$@" | cut -d ' ' -f 1 | sort; }

# probe_succeeds PROBE
probe_succeeds()
{
    case $1 in
        pkg:*) pkg-config --exists "${1#*:}" ;;
        include:*) gcc -E -x c - <<<"#include <${1#*:}>" ;;
        python:*) PATH=/usr/bin:$PATH python3 -c "import ${1#*:}" ;;
        /*) compgen -G "$1" ;;
        *) type -P "$1" ;;
    esac >/dev/null 2>&1
}

has_apt() { type -P apt-get dpkg-query dpkg-deb >/dev/null; }

# missing_rows GROUP...: the rows of the dependencies that this machine lacks.
missing_rows()
{
    local package probe how installed
    installed=$(dpkg-query -W -f ' ${Package}=${db:Status-Status}' 2>/dev/null || true)
    package_rows "$@" | while read -r package probe how; do
        [[ $installed != *" $package=installed"* ]] || continue
        # A program that was unpacked as another's dependency is no substitute for an installed one.
        if [[ $how == unpack ]] || ((EUID != 0)); then
            probe_succeeds "$probe" && continue
        else
            PATH=${PATH//":$UNPACKED/bin"/} probe_succeeds "$probe" && continue
        fi
        echo "$package $probe $how"
    done
}

# private_apt apt-get|apt-cache ARGUMENT...: uses the machine's sources, but keeps lists and downloads in the cache.
private_apt()
{
    mkdir -p "$UNPACKED"/apt/{lists,archives}/partial
    LC_ALL=C "$1" -q -o Dir::State::lists="$UNPACKED/apt/lists" -o Dir::Cache="$UNPACKED/apt" \
        -o APT::Sandbox::User=root -o APT::Install-Recommends=false -o Acquire::Languages=none \
        -o Dir::Cache::pkgcache=pkgcache.bin -o Dir::Cache::srcpkgcache=srcpkgcache.bin -o Acquire::Retries=3 "${@:2}"
}

# The machine's hooks would update its own caches.
update_package_lists()
{
    mkdir -p "$UNPACKED/apt"
    printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success >"$UNPACKED/apt/no-hooks.conf"
    private_apt apt-get -c "$UNPACKED/apt/no-hooks.conf" update
}

# plan_installation PACKAGE...: prints "new NAME", "upgrade NAME" or "remove NAME" for each change that apt would make.
plan_installation()
{
    private_apt apt-get --simulate install "$@" |
        awk '$1 == "Inst" {print ($3 ~ /^\[/ ? "upgrade" : "new"), $2} $1 == "Remv" {print "remove", $2}'
}

# say_list TITLE WORDS: prints nothing if there are no words.
say_list()
{
    [[ $2 ]] || return 0
    say "$1"
    xargs <<<"$2" | fold -s -w 90 | sed 's/^/         /'
}

# Even tools bring services, such as the timer of e2fsprogs. Maintainer scripts enable and start them
# with the helpers that this function hides. apt gets its own session, because an interrupted dpkg
# leaves packages half configured.
install_without_services()
{
    local helpers=$UNPACKED/apt/no-services name
    mkdir -p "$helpers"
    for name in deb-systemd-helper deb-systemd-invoke invoke-rc.d update-rc.d; do
        printf '#!/bin/sh\n' >"$helpers/$name"
        chmod +x "$helpers/$name"
    done
    (
        trap '' INT TERM HUP
        export -f private_apt
        DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 UNPACKED=$UNPACKED setsid --wait bash -c 'private_apt "$@"' - \
            apt-get -y -o DPkg::Lock::Timeout=300 -o DPkg::Path="$helpers:/usr/sbin:/usr/bin:/sbin:/bin" --no-remove install "$@"
    ) && rm -f "$UNPACKED"/apt/archives/*.deb
}

install_on_machine()
{
    local plan removed
    plan=$(plan_installation "$@") || fail "apt cannot install these packages: $*"
    removed=$(sed -n 's/^remove //p' <<<"$plan" | xargs)
    [[ -z $removed ]] ||
        fail "nothing was installed, because apt would remove $removed. Use a container, or install these yourself: $*"
    say_list 'will install, with dependencies:' "$(sed -n 's/^new //p' <<<"$plan" | sort)"
    say_list 'will upgrade, because they require it:' "$(sed -n 's/^upgrade //p' <<<"$plan" | sort)"
    step 'downloaded the packages' private_apt apt-get -y -o Debug::NoLocking=1 --no-remove --download-only install "$@"
    step 'installed the packages' install_without_services "$@"
}

# unpack_packages DIRECTORY PACKAGE...: adds their files to the directory. None of their scripts runs.
unpack_packages()
{
    local root=$1 deb
    rm -rf "$root/debs"
    mkdir -p "$root"/{debs,usr/{bin,lib,sbin}}
    # A guest mounts the directory over this machine's root, where these three are links.
    ln -sf usr/{bin,lib,sbin} "$root"
    (cd "$root/debs" && private_apt apt-get download "${@:2}") || return
    for deb in "$root"/debs/*.deb; do
        # Without their original permissions, no program is setuid.
        dpkg-deb --fsys-tarfile "$deb" |
            tar -x --keep-directory-symlink --no-same-owner --no-same-permissions -C "$root" || return
    done
    rm -r "$root/debs"
}

# unpack_programs PACKAGE...: each program gets a launcher that finds its libraries. The launchers come
# last, so that the next run repeats an interrupted one.
unpack_programs()
{
    local root=$UNPACKED/root packages program launcher libraries
    packages=$(plan_installation "$@" | awk '$1 != "remove" {print $2}') || return
    # shellcheck disable=SC2086 # package names
    unpack_packages "$root" $packages || return
    libraries=$root/usr/lib/$(uname -m)-linux-gnu
    mkdir -p "$UNPACKED/bin"
    for program in "$root"/usr/{bin,sbin}/*; do
        launcher=$UNPACKED/bin/${program##*/}
        [[ -x $program && ! -x $launcher ]] || continue
        printf '#!/bin/bash\nLD_LIBRARY_PATH=%q exec %q "$@"\n' "$libraries:$libraries/ceph" "$program" >"$launcher"
        chmod +x "$launcher"
    done
}

# install_packages GROUP...: provides what is missing of these groups, or lists it and exits.
install_packages()
{
    local package probe how install=() unpack=() lacking=() details='' lock
    while read -r package probe how; do
        if has_apt && ((EUID == 0)) && [[ $how != unpack ]]; then
            install+=("$package")
        elif has_apt && [[ $how == unpack || -z $how ]]; then
            unpack+=("$package")
        elif [[ $how != optional ]]; then
            lacking+=("$package")
            details+=$(printf '\n    %-32s (in Debian: %s)' "$(sed 's/^pkg:/library /; s/^include:/header /; s/^python:/Python module /' <<<"$probe")" "$package")
        fi
    done < <(missing_rows "$@")
    if ((${#lacking[@]} > 0)); then
        has_apt || fail "install these dependencies with your distribution's package manager:$details"
        fail "some packages are missing. Install them with:"$'\n'"    sudo apt-get install --no-install-recommends ${lacking[*]}"
    fi
    mkdir -p "$UNPACKED" 2>/dev/null || true
    [[ -w $UNPACKED ]] || fail "cannot write to $CACHE. Set DECANT_CACHE to another directory."
    ((${#install[@]} + ${#unpack[@]} > 0)) || return 0

    exec {lock}>"$UNPACKED/lock"
    flock "$lock"
    say_list "will unpack into $CACHE, without installing:" "${unpack[*]}"
    step 'read the package lists' update_package_lists
    ((${#install[@]} == 0)) || install_on_machine "${install[@]}"
    ((${#unpack[@]} == 0)) || step 'unpacked the packages' unpack_programs "${unpack[@]}"
    exec {lock}>&-
}
