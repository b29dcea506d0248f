# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Licence and vulnerability-scanning checks for an image or archive. Source this after check.sh.

# has_licences SHARE: each package in this directory's SBOM has a named licence, a copyright file, and the licence
# texts that this file references.
has_licences()
{
    local bill=$1/doc/decant/sbom.cdx.json name
    jq -e '.bomFormat == "CycloneDX" and (.components | length > 10) and
        all(.components[]; .name and .version and (.purl | startswith("pkg:deb/")))' "$bill" || return 1
    ! jq -er '.components[] | select(.licenses[0].expression | not) | "add \(.name) to deploy/image/licences.txt"' "$bill" ||
        return 1
    for name in decant $(jq -r '.components[].name' "$bill"); do
        [[ -s $1/doc/$name/copyright ]] || { echo "no copyright file of $name" && return 1; }
    done
    while read -r name; do
        [[ -s $1/$name ]] || { echo "no $name" && return 1; }
    done < <(grep -rhoE 'common-licenses/[[:alnum:].-]*[[:alnum:]]' "$1/doc" | sort -u)
}

# can_be_scanned ROOTFS: dpkg finds the SBOM's packages in it, and it identifies its distribution.
can_be_scanned()
{
    grep -qx ID=debian "$1/etc/os-release" && [[ -s $1/etc/debian_version ]] &&
        diff <(dpkg-query --admindir="$1/var/lib/dpkg" -W -f '${Package} ${Version} ${db:Status-Status}\n' | sort) \
            <(jq -r '.components[] | "\(.name) \(.version) installed"' "$1/usr/share/doc/decant/sbom.cdx.json" | sort) &&
        grep -q '^Source: glibc' "$1/var/lib/dpkg/status" # Security advisories refer to source packages.
}
