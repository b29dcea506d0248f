# SPDX-License-Identifier: Apache-2.0
decant_library(net
    SOURCES address_policy.c ca_bundle.c cidr.c connection_checks.c connection_tuner.c
        curl_idle.c curl_multi.c http.c http_err.c
        http_head.c http_limits.c http_pool.c http_proxy.c http_setup.c http_threads.c http_transfer.c
        http_trust.c loop.c proxy.c receive_thread.c retrying_call.c s3_signature.c service_name.c
        signed_url.c temporary_credentials.c tls_pipe.c url.c user_header.c wakeup.c
    LINK decant_base PkgConfig::CURL PkgConfig::OPENSSL_SSL)
