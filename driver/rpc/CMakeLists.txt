# SPDX-License-Identifier: Apache-2.0
decant_library(rpc CONVERSION
    SOURCES async.c call.c client.c client_certificate.c creds.c fill_error.c global_settings.c
        health.c host_program.c message_codec.c msg.c redact.c runtime.c server.c status.c
        tls_diagnosis.c trim_memory.c unix.c wire.c workers.c
    LINK decant_base decant_messages GRPC::GRPC PkgConfig::OPENSSL_SSL)
