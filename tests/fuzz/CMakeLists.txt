# SPDX-License-Identifier: Apache-2.0
# decant_fuzz(NAME LINK ... [SOURCES ...] [OPTIONS ...]) builds tests/fuzz/fuzz_NAME.c, the target for one parser,
# and adds a test that runs it on each file in tests/fuzz/corpus/NAME. To search for new inputs, see
# deploy/docs/contributing/README.md.
function(decant_fuzz name)
    cmake_parse_arguments(FUZZ "" "" "SOURCES;LINK;OPTIONS" ${ARGN})
    set(target fuzz_${name})
    set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
    tests_share(objects ${FUZZ_SOURCES})
    add_executable(${target} fuzz_${name}.c ${objects})
    target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
    target_link_libraries(${target} PRIVATE ${FUZZ_LINK})
    target_link_options(${target} PRIVATE ${FUZZ_OPTIONS})
    set_target_properties(${target} PROPERTIES
        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
    if(DECANT_FUZZ)
        target_link_options(${target} PRIVATE -fsanitize=fuzzer)
        add_test(NAME unit/${target} COMMAND ${target} -runs=0 ${corpus})
    else()
        tests_share(objects replay.c)
        target_sources(${target} PRIVATE ${objects})
        add_test(NAME unit/${target} COMMAND ${target} ${corpus})
    endif()
    set_tests_properties(unit/${target} PROPERTIES LABELS unit TIMEOUT 900
        ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
endfunction()

decant_fuzz(address LINK decant_net)
decant_fuzz(age LINK decant_age)
decant_fuzz(archive SOURCES scratch_dir.c LINK decant_files OPTIONS -Wl,--wrap=syncfs)
decant_fuzz(attached LINK decant_node)
decant_fuzz(catalogue SOURCES store.c LINK decant_catalogue OPTIONS -Wl,--wrap=dc_call_start)
decant_fuzz(chain LINK decant_chain)
decant_fuzz(confined LINK decant_sandbox)
decant_fuzz(bzip2 LINK decant_decode stages_of_tests)
decant_fuzz(decode LINK decant_decode stages_of_tests)
decant_fuzz(descriptor LINK decant_source decant_wrapper)
decant_fuzz(extents LINK decant_base)
decant_fuzz(file_list SOURCES store.c LINK decant_files OPTIONS -Wl,--wrap=dc_call_start)
decant_fuzz(docker_config LINK decant_registry)
decant_fuzz(flat SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/image_read.c
    ${PROJECT_SOURCE_DIR}/tests/lib/flat_make.c
    LINK decant_format stages_of_tests PkgConfig::CMOCKA)
decant_fuzz(http_head LINK decant_source)
decant_fuzz(image_files SOURCES scratch_dir.c ${PROJECT_SOURCE_DIR}/tests/lib/tar.c LINK stages_of_tests decant_files
    OPTIONS -Wl,--wrap=syncfs,--wrap=dc_registry_client_new,--wrap=dc_registry_get_manifest,--wrap=dc_source_http_open)
decant_fuzz(journal LINK decant_fill)
decant_fuzz(kube_object LINK decant_kube)
decant_fuzz(layer LINK decant_files)
decant_fuzz(ledger LINK decant_node)
decant_fuzz(location LINK decant_source)
decant_fuzz(magic LINK decant_wrapper)
decant_fuzz(manifest LINK decant_registry)
decant_fuzz(mount LINK decant_csi)
decant_fuzz(number LINK decant_base)
decant_fuzz(object SOURCES store.c LINK decant_store OPTIONS -Wl,--wrap=dc_call_start)
# This target uses the tests' image reader, which reports violations of the stage interface through cmocka.
decant_fuzz(qcow2 SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/image_read.c
    LINK decant_format stages_of_tests PkgConfig::CMOCKA)
decant_fuzz(pax LINK decant_archive decant_decode)
decant_fuzz(record LINK decant_csi)
decant_fuzz(request LINK decant_gateway)
decant_fuzz(schedule LINK decant_runtime)
decant_fuzz(stored_checksum LINK stages_of_tests decant_files OPTIONS -Wl,--wrap=lister_open_file)
decant_fuzz(stored_manifests LINK decant_backup_manifests)
decant_fuzz(table LINK decant_chain)
decant_fuzz(text LINK decant_base)
decant_fuzz(time_zone LINK decant_base)
decant_fuzz(token LINK decant_base)
decant_fuzz(url LINK decant_location)
decant_fuzz(wire LINK decant_rpc)
decant_fuzz(wrapper LINK stages_of_tests decant_wrapper)
decant_fuzz(yaml LINK decant_kube)
decant_fuzz(vhdx SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/image_read.c
    ${PROJECT_SOURCE_DIR}/tests/lib/vhdx_make.c
    LINK decant_format stages_of_tests PkgConfig::CMOCKA)
decant_fuzz(vmdk SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/image_read.c
    LINK decant_format stages_of_tests PkgConfig::CMOCKA)
