# SPDX-License-Identifier: Apache-2.0
decant_test(unit cli_download LINK decant_cli SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c)
target_link_options(test_cli_download PRIVATE -Wl,--wrap=renameat2,--wrap=link)
decant_scene_test(cli_move decant_cli)
decant_scene_test(cli_node_plugins decant_cli)
decant_scene_test(cli_bundles decant_cli)
decant_test(unit cli_check SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c LINK decant_cli PkgConfig::OPENSSL)
decant_scene_test(cli_class_cleanup decant_cli)
target_link_options(test_cli_class_cleanup PRIVATE -Wl,--wrap=cli_send_request,--wrap=cli_list)
decant_scene_test(cli_class_restores decant_cli)
target_link_options(test_cli_class_restores PRIVATE
    -Wl,--wrap=cli_send_request,--wrap=cli_list,--wrap=cli_get_optional,--wrap=class_test_delete_pvc)
decant_scene_test(cli_storage decant_cli)
decant_scene_test(cli_content_record decant_cli)
decant_scene_test(cli_starting_pods decant_cli)
decant_test(unit cli_session LINK decant_cli
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c)
decant_test(unit cli_upload LINK decant_cli
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c)
decant_test(unit cli_commands LINK decant_cli
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c)
target_link_options(test_cli_commands PRIVATE -Wl,--wrap=cli_send_request,--wrap=cli_gateway_put)
target_link_options(test_cli_commands PRIVATE -Wl,--wrap=cli_list,--wrap=cli_check_plugins)
decant_scene_test(cli_recovered_classes decant_cli)
decant_scene_test(cli_recovered_claims decant_cli)
decant_scene_test(cli_backup_names decant_cli)
decant_scene_test(cli_drill decant_cli)
decant_test(unit cli_publish LINK decant_cli
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c)
target_link_options(test_cli_publish PRIVATE -Wl,--wrap=sync)
