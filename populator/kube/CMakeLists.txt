# SPDX-License-Identifier: Apache-2.0
decant_library(kube
    SOURCES cache.c choose_config.c client.c config.c credential_plugin.c credential_refresh.c
        event.c get_text.c json_compression.c json_span.c kubeconfig.c lease.c line_splitter.c
        list_item_reader.c object.c object_store.c parse_object.c patch.c pod_exec.c
        request.c resource.c response_status.c review.c token.c transport.c vm_state.c watch.c watch_stream.c
        yaml_parse.c yaml_write.c
    LINK decant_base decant_net PkgConfig::YAML)
