# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# An S3 server on this machine.

# serve_buckets DIR [OPTION...]: starts an S3 server at https://$S3_ADDRESS. The access key is "decant", the
# secret key "let-me-in", and the certificate $IMAGES_CA. Each directory in DIR/buckets is a bucket.
serve_buckets()
{
    local program
    S3_ADDRESS=${IMAGES_ADDRESS:-localhost}:$(free_port)
    program=$("$REPO/tests/cluster/build" s3)/s3
    ROOT_ACCESS_KEY=decant ROOT_SECRET_KEY=let-me-in "$program" -listen "$S3_ADDRESS" -cert "$IMAGES_CA" \
        -key "$IMAGES_DIR/tls.key" "${@:2}" "$1/buckets" >"$1/s3.log" 2>&1 &
    S3_PID=$!
}

# start_s3 DIR DISK: serves the disk at S3_URL, which is `https://HOST:PORT/images/disk.img`.
start_s3()
{
    mkdir -p "$1/buckets/images"
    serve_buckets "$1"
    # shellcheck disable=SC2034 # for the case
    S3_URL=https://$S3_ADDRESS/images/disk.img
    eventually 100 ask_s3 images/disk.img -T "$2" -H "x-amz-checksum-sha256: $(openssl dgst -sha256 -binary "$2" | base64)"
}

ask_s3() # PATH CURL-ARGUMENT...
{
    curl -sf --cacert "$IMAGES_CA" --aws-sigv4 aws:amz:us-east-1:s3 -u decant:let-me-in \
        -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:2}" "https://$S3_ADDRESS/$1"
}

stop_s3()
{
    [[ -z ${S3_PID:-} ]] || { kill "$S3_PID" && kill -CONT "$S3_PID"; } 2>/dev/null || true
}
