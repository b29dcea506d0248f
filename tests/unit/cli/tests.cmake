# SPDX-License-Identifier: Apache-2.0
decant_test(unit cli_pvc_status LINK decant_cli)
decant_test(unit cli_download LINK decant_cli SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c)
target_link_options(test_cli_download PRIVATE -Wl,--wrap=renameat2,--wrap=link)
decant_scene_test(cli_backup_coverage decant_cli)
decant_test(unit cli_drivers LINK decant_cli)
decant_test(unit cli_finding LINK decant_cli)
decant_test(unit cli_images LINK decant_cli)
decant_test(unit cli_snapshots LINK decant_cli)
decant_test(unit cli_stuck LINK decant_cli)
decant_test(unit cli_protect_object LINK decant_cli)
decant_test(unit cli_check SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c LINK decant_cli PkgConfig::OPENSSL)
decant_test(unit cli_proof_report LINK decant_cli)
decant_test(unit cli_permissions LINK decant_cli)
decant_scene_test(cli_content_record decant_cli)
decant_test(unit cli_rollouts LINK decant_cli)
decant_test(unit cli_session LINK decant_cli
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c)
decant_test(unit cli_upload LINK decant_cli
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c)
decant_test(unit cli_commands LINK decant_cli
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c)
target_link_options(test_cli_commands PRIVATE -Wl,--wrap=cli_send_request,--wrap=cli_gateway_put)
target_link_options(test_cli_commands PRIVATE -Wl,--wrap=cli_list,--wrap=cli_check_plugins)
