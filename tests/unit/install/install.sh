#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# cmake --install BUILD with a DESTDIR: programs, libdecant, manifests and the certificate maker are
# where they belong and work from there, and nothing else is.
set -euo pipefail
build=$1
repo=$(realpath "$(dirname "$(realpath "$0")")/../../..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

DESTDIR=$work cmake --install "$build" --prefix /usr >"$work.log" || {
    cat "$work.log"
    exit 1
}
rm "$work.log"
lib=$(sed -n 's/^CMAKE_INSTALL_LIBDIR:[A-Z]*=//p' "$build/CMakeCache.txt")
config=$(sed -n 's/^CMAKE_BUILD_TYPE:[A-Z]*=//p' "$build/CMakeCache.txt")
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:[A-Z]*=//p' "$build/CMakeCache.txt")
{
    printf 'include/decant/%s.h\n' agent api decant err fill logging loop progress source
    printf "$lib/%s\n" libdecant.a libdecant.so "libdecant.so.${version%.*}" "libdecant.so.$version" \
        pkgconfig/libdecant.pc cmake/decant/decantConfig{,Version}.cmake \
        cmake/decant/decantTargets{,"-${config,,}"}.cmake
    printf '%s\n' bin/decant bin/kubectl-decant share/man/man1/decant.1 share/bash-completion/completions/decant
    printf 'sbin/%s\n' decant-controller decant-csi decant-gateway decant-node
    printf 'share/man/man8/decant-%s.8\n' controller csi gateway node
    printf 'lib/systemd/system/%s.service\n' decant-csi@ decant-node
    echo lib/decant/decant-confined
    echo lib/decant/decant-witness
    echo lib/decant/hand-over-root.static
    printf "$lib/decant/%s.so\n" libcrypto libssl # by these names the gateway's server looks for them
    cd "$repo/deploy"
    find . ! -type d ! -path ./demo ! -path ./release ! -path ./CMakeLists.txt ! -path './package/*' \
        ! -path ./docs/generate ! -path './docs/*.txt' \
        ! -path ./helm/sync ! -path ./helm/.gitattributes ! -path ./image/Dockerfile \
        -printf 'share/decant/%P\n'
} | sort >"$work/expected"
(cd "$work/usr" && find . ! -type d -printf '%P\n' | sort) >"$work/found"
diff "$work/expected" "$work/found" >&2

for program in "$work"/usr/sbin/*; do
    [[ $("$program" --help) == *"usage: ${program##*/}"* ]] || {
        echo "$program --help does not say how it is used" >&2
        exit 1
    }
done
"$work/usr/share/decant/certs" "$work/tls" >/dev/null
test -s "$work/tls/node/tls.crt"

# --- libdecant ---

"$repo/tests/unit/embed/exports.sh" "$work/usr/include" "$work/usr/$lib"/libdecant.{so,a}
# That check itself: a function too many, and a header too few.
cp -r "$work/usr/include" "$work/more"
echo 'int dc_no_such_function(int);' >>"$work/more/decant/api.h"
cp -r "$work/usr/include" "$work/fewer"
rm "$work/fewer/decant/agent.h"
for changed in more:dc_no_such_function fewer:dc_agent_stop; do
    said=$("$repo/tests/unit/embed/exports.sh" "$work/${changed%:*}" \
        "$work/usr/$lib/libdecant.so" 2>&1) && said=nothing
    grep -qF "libdecant.so: ${changed#*:} is " <<<"$said" || {
        echo "of ${changed#*:} the comparison of exports says: $said" >&2
        exit 1
    }
done

# Each public header alone, from where it is installed and with nothing but the language.
for header in "$work"/usr/include/decant/*.h; do
    printf '#include <decant/%s>\nextern int no_empty_file;\n' "${header##*/}" >"$work/alone.c"
    for compiler in 'gcc -std=c17' 'clang -std=c17' 'g++ -std=c++17 -x c++' \
        'clang++ -std=c++17 -x c++'; do
        type -P "${compiler%% *}" >/dev/null || { echo "skipped: needs ${compiler%% *}" && continue; }
        # shellcheck disable=SC2086 # a compiler and its flags are words
        $compiler -Wall -Wextra -Wpedantic -Werror -fsyntax-only \
            -I"$work/usr/include" "$work/alone.c"
    done
done
