# SPDX-License-Identifier: Apache-2.0
decant_library(velero CONVERSION
    SOURCES api_client.c related_objects.c restore.c service.c verdict.c
    LINK decant_base decant_runtime decant_rpc PkgConfig::OPENSSL_SSL)

# The plugin runs in Velero's container, which lacks our libraries, so it is linked statically unless sanitizers are
# on.
add_executable(decant-velero main.c)
if(DECANT_SANITIZE)
    target_link_libraries(decant-velero PRIVATE decant_velero)
else()
    foreach(library velero runtime kube rpc messages base)
        target_include_directories(decant-velero PRIVATE $<TARGET_PROPERTY:decant_${library},INTERFACE_INCLUDE_DIRECTORIES>)
        list(APPEND archives $<TARGET_FILE:decant_${library}>)
    endforeach()
    # gRPC's dependencies vary between versions, so ask pkg-config once and cache the result. List re2 too, because
    # gRPC's list omits parts of Abseil that a recent re2 needs.
    if(NOT DEFINED GRPC_STATIC_LIBRARIES)
        execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --static --libs grpc re2 OUTPUT_VARIABLE found
            OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
        separate_arguments(found UNIX_COMMAND ${found})
        list(REMOVE_DUPLICATES found)
        set(GRPC_STATIC_LIBRARIES ${found} CACHE INTERNAL "Linker options for a static gRPC")
    endif()
    set_target_properties(decant-velero PROPERTIES LINKER_LANGUAGE C)
    # The dependency file lists the linked archives, whose licences the image must contain.
    target_link_options(decant-velero PRIVATE -static-pie LINKER:--dependency-file=${CMAKE_BINARY_DIR}/bin/decant-velero.d)
    target_link_libraries(decant-velero PRIVATE ${archives} -Wl,--start-group ${GRPC_STATIC_LIBRARIES}
        -lprotobuf-c -ljansson -lssl -lcrypto -lstdc++ -lm -Wl,--end-group)
    # CMake 3.27 and later would override --dependency-file with a file of their own.
    set(CMAKE_LINK_DEPENDS_USE_LINKER FALSE)
    add_dependencies(decant-velero decant_velero)
endif()
