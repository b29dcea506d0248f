# SPDX-License-Identifier: Apache-2.0
# Runs controllers against a simulated API server; see sim.h. Each *.cmake file here adds one test program.

add_library(simulation STATIC
    core/admission.c core/cel.c core/eviction.c core/explore.c core/install.c core/invariants.c core/objects.c core/patch.c
    core/process.c core/rights.c core/rules.c core/schema.c core/server.c core/store.c core/user_data.c core/values.c
    core/wire.c neighbours/agent_identity.c neighbours/budgets.c neighbours/collector.c neighbours/deployments.c neighbours/fill_target.c
    neighbours/handovers.c neighbours/kubelet.c neighbours/readers.c neighbours/scheduler.c neighbours/sources.c
    neighbours/stateful_sets.c neighbours/storage.c neighbours/virt_controller.c neighbours/virt_operations.c
    neighbours/virt_webhook.c neighbours/volume_snapshots.c neighbours/volumes.c neighbours/workloads.c)
target_include_directories(simulation PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(simulation PUBLIC decant_runtime PkgConfig::YAML PkgConfig::CMOCKA)
target_compile_definitions(simulation PRIVATE DECANT_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
target_compile_options(simulation PRIVATE $<$<CONFIG:Debug>:-O1>)

# A bucket in memory, on which the agent's real code for markers and prefixes runs.
add_library(simulated_bucket STATIC
    neighbours/bucket.c neighbours/bucket_calls.c neighbours/bucket_objects.c ../lib/memory_store.c)
target_link_libraries(simulated_bucket PUBLIC simulation decant_node)

add_custom_target(sim) # all programs of this layer

# decant_sim(NAME LINK library... [SOURCES file...] [WRAP function...]) builds sim_NAME from test_NAME.c. Calls to a
# wrapped function from other files go to its SIM_WRAP().
function(decant_sim name)
    cmake_parse_arguments(SIM "" "" "SOURCES;LINK;WRAP" ${ARGN})
    add_executable(sim_${name} test_${name}.c ${SIM_SOURCES})
    target_link_libraries(sim_${name} PRIVATE simulation ${SIM_LINK})
    list(APPEND SIM_WRAP arc4random arc4random_buf arc4random_uniform bind clock_gettime epoll_wait getrandom
        malloc_trim dc_http_cancel dc_http_free dc_http_new dc_http_start dc_kube_exec_cancel dc_kube_exec_start
        dc_kube_lease_new dc_kube_watch_start dc_loop_post dc_loop_stop dc_pem_read_cert dc_pem_read_key
        dc_rpc_release_startup_memory)
    list(TRANSFORM SIM_WRAP PREPEND LINKER:--wrap=)
    target_link_options(sim_${name} PRIVATE ${SIM_WRAP})
    set_target_properties(sim_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
    add_dependencies(sim sim_${name})
    add_test(NAME sim/${name} COMMAND sim_${name})
    set_tests_properties(sim/${name} PROPERTIES LABELS sim TIMEOUT 900)
endfunction()

decant_sim(example LINK decant_datasources)
decant_sim(explorer SOURCES ../lib/dir_fixture.c ../lib/test.c)

# tests/cluster/kube links this too, and uses only the simulation's values.c and objects.c.
add_library(simulation_rules STATIC server_rules.c neighbour_rules.c workload_rules.c)
target_link_libraries(simulation_rules PUBLIC simulation)
decant_sim(rules LINK simulation_rules)

file(GLOB programs CONFIGURE_DEPENDS *.cmake)
foreach(program IN LISTS programs)
    include(${program})
endforeach()

label_slow(sim/copies sim/exports sim/histories sim/restores sim/safe_reads sim/snapshot_storage sim/stops)

# Start the longest tests first, so that none runs alone at the end.
set_tests_properties(sim/exports sim/cdi sim/cache sim/machines sim/restores sim/routes PROPERTIES COST 60)
