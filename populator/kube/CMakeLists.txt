# SPDX-License-Identifier: Apache-2.0
decant_room(kube
    SOURCES cache.c choose_config.c client.c config.c event.c exec.c exec_credentials.c file.c get_text.c
        item_reader.c json_span.c text_codes.c kubeconfig.c lease.c line_splitter.c object.c object_store.c parse_object.c patch.c plugin.c request.c
        resource.c status.c token.c transport.c watch.c watch_stream.c yaml_tree.c yaml_write.c
    LINK decant_base decant_net PkgConfig::YAML)
