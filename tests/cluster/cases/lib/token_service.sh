# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The token service of the S3 server, which trusts the tokens of this cluster's ServiceAccounts.
#
# Like Amazon's, it reads an issuer's keys only from port 443 of a public address. So it runs in a network namespace that has nothing
# but such an address and the issuer's two documents, and is reached through a socket.

readonly ISSUER=kubernetes.default.svc ACCOUNT=000000000000
TOKEN_PIDS=()

# run_nginx DIR NAME SERVER: replaces this process with nginx.
run_nginx()
{
    cat >"$1/$2.conf" <<END
daemon off; master_process off; pid $1/$2.pid; events {}
http {
    access_log $1/$2.access; $(nginx_temp_paths "$1")
    server { $3 }
}
END
    exec "${ENTER[@]}" nginx -c "$1/$2.conf" -e "$1/$2.log"
}

# start_token_service DIR: at https://$TOKEN_ADDRESS, with the certificate $IMAGES_CA. The S3 server needs `-token-service DIR/private`.
start_token_service()
{
    local dir=$1 program thumbprint ENTER=()
    program=$("$REPO/tests/cluster/build" s3)/s3
    mkdir -p "$dir/www/.well-known"
    kubectl get --raw /openid/v1/jwks >"$dir/www/keys"
    kubectl get --raw /.well-known/openid-configuration | jq ".jwks_uri = \"https://$ISSUER/keys\"" >"$dir/www/.well-known/openid-configuration"
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj "/CN=$ISSUER" -addext "subjectAltName=DNS:$ISSUER" \
        -keyout "$dir/issuer.key" -out "$dir/issuer.crt" 2>/dev/null
    echo "192.0.2.1 $ISSUER" >"$dir/hosts" # RFC 5737
    # Drop the inherited mounts of volumes, which would keep their devices busy.
    # shellcheck disable=SC2016 # the inner shell's variables
    ROOT_ACCESS_KEY=decant ROOT_SECRET_KEY=let-me-in unshare --net --mount --propagation slave sh -ec \
        'ip link set lo up; ip address add 192.0.2.1/32 dev lo; mount --bind "$1/hosts" /etc/hosts
        findmnt -rno TARGET,SOURCE | sed -n "/\/kubelet\//s| /dev/loop.*||p" | xargs -r umount --lazy || true
        exec "$0" -serve-tokens "$1"' "$program" "$dir" >"$dir/tokens.log" 2>&1 &
    TOKEN_PIDS+=($!)
    eventually test -S "$dir/public" -a -S "$dir/private"

    TOKEN_ADDRESS=localhost:$(free_port)
    run_nginx "$dir" front "listen 127.0.0.1:${TOKEN_ADDRESS#*:} ssl; ssl_certificate $IMAGES_CA; ssl_certificate_key $IMAGES_DIR/tls.key;
        location / { proxy_pass http://unix:$dir/public; proxy_set_header Host \$http_host; }" &
    TOKEN_PIDS+=($!)
    ENTER=(nsenter --net --target "${TOKEN_PIDS[0]}")
    run_nginx "$dir" issuer "listen 192.0.2.1:443 ssl; ssl_certificate $dir/issuer.crt; ssl_certificate_key $dir/issuer.key; root $dir/www;" &
    TOKEN_PIDS+=($!)
    eventually test -e "$dir/issuer.pid" -a -e "$dir/front.pid"
    thumbprint=$(openssl x509 -in "$dir/issuer.crt" -outform der | sha1sum | cut -c -40)
    ask_iam CreateOpenIDConnectProvider "Url=https://$ISSUER" ClientIDList.member.1=sts.amazonaws.com "ThumbprintList.member.1=$thumbprint"
}

ask_iam() # ACTION FIELD=VALUE...
{
    local field fields=() said
    for field in "Action=$1" Version=2010-05-08 "${@:2}"; do
        fields+=(--data-urlencode "$field")
    done
    said=$(curl -sS --fail-with-body --cacert "$IMAGES_CA" --aws-sigv4 aws:amz:us-east-1:iam -u decant:let-me-in "${fields[@]}" \
        "https://$TOKEN_ADDRESS/" 2>&1) || die "$1: $said"
}

# create_role NAME SERVICE-ACCOUNT ACTIONS BUCKET: creates an IAM role for that ServiceAccount in $NS.
create_role()
{
    local provider=arn:aws:iam::$ACCOUNT:oidc-provider/$ISSUER
    ask_iam CreateRole "RoleName=$1" "AssumeRolePolicyDocument=$(jq -cn "{Version: \"2012-10-17\", Statement: [{Effect: \"Allow\",
        Principal: {Federated: \"$provider\"}, Action: \"sts:AssumeRoleWithWebIdentity\",
        Condition: {StringEquals: {\"$ISSUER:sub\": \"system:serviceaccount:$NS:$2\"}}}]}")"
    ask_iam PutRolePolicy "RoleName=$1" PolicyName=bucket "PolicyDocument=$(jq -cn "{Version: \"2012-10-17\", Statement: [{Effect: \"Allow\",
        Action: (\"$3\" / \",\"), Resource: [\"arn:aws:s3:::$4\", \"arn:aws:s3:::$4/*\"]}]}")"
}

stop_token_service() { ((${#TOKEN_PIDS[@]} == 0)) || kill "${TOKEN_PIDS[@]}" 2>/dev/null || true; }
