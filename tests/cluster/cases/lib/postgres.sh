# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# An image with this machine's PostgreSQL. Sourced after node.sh.
readonly DATABASE=registry.decant.dev/postgres:1

# load_postgres: also exports POSTGRES_ENV, the `env` of a container of that image, as JSON.
load_postgres()
{
    local root postgres libraries file files=()
    # shellcheck source=/dev/null
    root=$(source "$REPO/tests/lib/prepare.sh" && echo "$UNPACKED/root")
    postgres=$({ compgen -G "$root/usr/lib/postgresql/*" || compgen -G '/usr/lib/postgresql/*'; } | tail -n 1)
    libraries=$root/usr/lib/$(uname -m)-linux-gnu
    for file in "$postgres"/{bin/{initdb,postgres,psql},lib/{plpgsql,dict_snowball}.so} \
        "${postgres/\/usr\/lib\///usr/share/}"/{*.*,extension/plpgsql*,timezonesets/Default,tsearch_data/*.stop}; do
        files+=("$file=$file")
    done
    LD_LIBRARY_PATH=$libraries "$REPO/tests/cluster/lib/image" $DATABASE "$CLUSTER_DIR/postgres.tar" sh \
        sh chmod locale mv rm sleep sync "${files[@]}"
    cluster load "$CLUSTER_DIR/postgres.tar"
    POSTGRES_ENV=$(jq -cn --arg path "$postgres/bin:/usr/bin" --arg libraries "$libraries" '[{name: "PATH", value: $path},
        {name: "PGDATA", value: "/data/pg"}, {name: "LD_LIBRARY_PATH", value: $libraries}]')
    export POSTGRES_ENV
}
