# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# A local server that imitates Google Cloud Storage.

# start_google DIR DISK: serves the disk at GOOGLE_URL, which is `http://127.0.0.1:PORT/images/disk.img`. The
# service account key is in DIR/google/credentials.json.
start_google()
{
    local at=$1/google
    mkdir -p "$at/images"
    cp "$2" "$at/images/disk.img"
    openssl genrsa -out "$at/key.pem" 2048 2>/dev/null
    openssl rsa -in "$at/key.pem" -pubout -out "$at/public.pem" 2>/dev/null
    (cd "$at" && exec python3 "$REPO/tests/cli/google_server") >"$at/log" 2>&1 &
    GOOGLE_PID=$!
    eventually 100 test -s "$at/google_port"
    GOOGLE_URL=http://127.0.0.1:$(<"$at/google_port")/images/disk.img
    jq -n --rawfile key "$at/key.pem" --arg url "${GOOGLE_URL%/images*}/token" \
        '{type: "service_account", client_email: "reader@example", private_key_id: "1", private_key: $key, token_uri: $url}' \
        >"$at/credentials.json"
}

stop_google()
{
    [[ -z ${GOOGLE_PID:-} ]] || kill "$GOOGLE_PID" 2>/dev/null || true
}
