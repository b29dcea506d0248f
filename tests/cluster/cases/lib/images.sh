# shellcheck shell=bash
# An image server: nginx on loopback, with real disk images.
#
#   $HTTP/NAME, $HTTPS/NAME    full speed
#   $HTTP/held/NAME            between hold_images and release_images, almost stalls after the first MiB,
#                              so that a case can act during an import on a machine of any speed
#   $HTTP/slow/NAME            4 MiB/s for each connection
#   $HTTP/auth/NAME            user "decant", password "let-me-in"
#   $HTTP/signed/NAME          404 without the query parameter sig=a%2Bb, as for an Azure SAS token
#   $HTTP/norange/NAME         Range is ignored
#   $HTTP/demo/NAME            96 MiB/s, slow enough to watch
#   $HTTP/broken               503
#
# $IMAGES is the served directory, and $IMAGES_CA the certificate of the HTTPS server.
# shellcheck source-path=SCRIPTDIR source=../../../lib/cache.sh
source "${BASH_SOURCE[0]%/*}/../../../lib/cache.sh"

# free_port: prints an unused TCP port. It is below the clusters' ports (../../lib/ports.sh) and below the
# ephemeral ports, so no outgoing connection can take it while a server restarts.
free_port()
{
    python3 -c 'import random, socket
while True:
    port = random.randrange(10000, 20000)
    with socket.socket() as s:
        try:
            s.bind(("", port))
            break
        except OSError:
            pass
print(port)'
}

# ext4_image FILE MIB [DIRECTORY]: creates an ext4 image that contains the directory. By default, a quarter of
# the image (at most 4 MiB) is text that no other image contains.
ext4_image()
{
    local staged
    staged=$(mktemp -d)
    if (($# > 2)); then
        cp -a "$3" "$staged/"
    else
        head -c $((($2 < 16 ? $2 : 16) * 192 * 1024)) /dev/urandom | base64 | split -b 48K - "$staged/part-"
    fi
    rm -f "$1"
    truncate -s "$2M" "$1"
    mkfs.ext4 -q -F -d "$staged" "$1"
    rm -rf "$staged"
}

# map_parts: prints nginx directives that detect parallel range requests, which would escape nginx's limits
# because those apply to each request. An import keeps its single stream if its one-byte test request is
# refused. $is_part also matches the ranges that version 0.3.0 requests in the first GiB.
map_parts()
{
    # shellcheck disable=SC2016 # nginx's variables
    echo 'map_hash_max_size 32768; map_hash_bucket_size 256; map $http_range $is_part {'
    seq 0 $((512 << 10)) $((1 << 30)) | awk '{ printf "bytes=%d-%d 1;\n", $1, $1 + 512 * 1024 - 1 }'
    printf '%s\n' '"~^bytes=([0-9]+)-\1$" 1; }'
}
# shellcheck disable=SC2016 # nginx's variable
NO_PARTS='if ($is_part) { return 400; }'

# start_images DIR: exports HTTP, HTTPS, IMAGES, IMAGES_CA, IMAGES_DIR.
start_images()
{
    export IMAGES_DIR=$1 IMAGES=$1/www IMAGES_CA=$1/ca.crt
    local http https
    http=$(free_port)
    https=$(free_port)
    mkdir -p "$IMAGES"
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \
        -subj /CN=image-server -addext "subjectAltName=DNS:localhost,IP:127.0.0.1,IP:${IMAGES_ADDRESS:-127.0.0.1}" \
        -keyout "$1/tls.key" -out "$IMAGES_CA" 2>/dev/null
    printf 'decant:%s\n' "$(openssl passwd -apr1 let-me-in)" >"$1/htpasswd"
    cat >"$1/nginx.conf" <<EOF
daemon on;
pid $1/nginx.pid;
error_log $1/error.log;
worker_processes 1;
$( ((EUID != 0)) || echo 'user root;')
events {}
http {
    access_log $1/access.log;
    sendfile on;
    etag on;
    $(map_parts)
    $(nginx_temp_paths "$1")
    server {
        listen ${IMAGES_ADDRESS:-127.0.0.1}:$http;
        listen ${IMAGES_ADDRESS:-127.0.0.1}:$https ssl;
        ssl_certificate $IMAGES_CA;
        ssl_certificate_key $1/tls.key;
        root $IMAGES;
        location /slow/ { alias $IMAGES/; limit_rate 4m; $NO_PARTS }
        location /signed/ { alias $IMAGES/; if (\$arg_sig != "a%2Bb") { return 404; } }
        location /norange/ { alias $IMAGES/; max_ranges 0; }
        location /held/ { alias $IMAGES/; include $1/held.conf; }
        location /auth/ {
            alias $IMAGES/;
            auth_basic images;
            auth_basic_user_file $1/htpasswd;
        }
        location /demo/ { alias $IMAGES/; limit_rate 96m; $NO_PARTS }
        location /broken { return 503; }
    }
}
EOF
    release_images
    export HTTP=http://${IMAGES_ADDRESS:-127.0.0.1}:$http HTTPS=https://localhost:$https
}

# Restarts the server with the settings in held.conf. That breaks all connections, so downloads have to resume.
restart_images()
{
    stop_images
    while [[ -f $IMAGES_DIR/nginx.pid ]]; do sleep 0.05; done
    nginx -c "$IMAGES_DIR/nginx.conf" -e "$IMAGES_DIR/error.log"
}

# hold_images [AFTER] [RATE]: each connection gets AFTER bytes at full speed, and then RATE bytes a second.
hold_images()
{
    echo "limit_rate_after ${1:-1m}; limit_rate ${2:-16k}; $NO_PARTS" >"$IMAGES_DIR/held.conf"
    restart_images
}

release_images()
{
    : >"$IMAGES_DIR/held.conf"
    restart_images
}

# served NAME: prints how many bytes of held/NAME the server has sent, over all finished connections.
served()
{
    awk -v path="/held/$1" '$7 == path { sum += $10 } END { printf "%.0f\n", sum }' \
        "$IMAGES_DIR/access.log"
}

stop_images()
{
    [[ -f ${IMAGES_DIR:-/nonexistent}/nginx.pid ]] || return 0
    kill "$(<"$IMAGES_DIR/nginx.pid")" 2>/dev/null || true
}
