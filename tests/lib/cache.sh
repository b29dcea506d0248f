# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The cache, which holds everything that the demo and the tests download or build outside the checkout.
# Sourcing this file puts the programs that were unpacked there on PATH, after the machine's own.

CACHE=${DECANT_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/decant}
[[ $CACHE == /* ]] || export DECANT_CACHE=$PWD/$CACHE CACHE=$PWD/$CACHE
# Containers with different distributions may share a cache.
UNPACKED=$CACHE/unpacked-$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release 2>/dev/null || true)
# Debian leaves sbin out of an ordinary user's PATH.
[[ :$PATH: == *":$UNPACKED/bin:"* ]] || export PATH=$PATH:/usr/sbin:/sbin:$UNPACKED/bin
export GOPATH=$CACHE/go-cache/path GOCACHE=${GOCACHE:-$CACHE/go-cache/build}

# nginx_temp_paths DIR: prints directives for an unpacked nginx, which lacks the default /var/lib/nginx.
nginx_temp_paths()
{
    local module
    for module in client_body proxy fastcgi uwsgi scgi; do
        echo "${module}_temp_path $1/$module;"
    done
}
