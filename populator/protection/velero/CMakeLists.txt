# SPDX-License-Identifier: Apache-2.0
decant_library(velero CONVERSION
    SOURCES api_client.c related_objects.c restore.c service.c verdict.c
    LINK decant_base decant_runtime decant_rpc PkgConfig::OPENSSL_SSL)

# It runs in Velero's container, which has other libraries, or none: linked statically, but for sanitizers.
add_executable(decant-velero main.c)
if(DECANT_SANITIZE)
    target_link_libraries(decant-velero PRIVATE decant_velero)
else()
    foreach(room velero runtime kube rpc messages base)
        target_include_directories(decant-velero PRIVATE $<TARGET_PROPERTY:decant_${room},INTERFACE_INCLUDE_DIRECTORIES>)
        list(APPEND archives $<TARGET_FILE:decant_${room}>)
    endforeach()
    # What gRPC consists of differs between its versions: pkg-config knows, and takes a second for it.
    # For gRPC it leaves out the parts of Abseil that a recent re2 needs.
    if(NOT DEFINED GRPC_STATIC_LIBRARIES)
        execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --static --libs grpc re2 OUTPUT_VARIABLE found
            OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
        separate_arguments(found UNIX_COMMAND ${found})
        list(REMOVE_DUPLICATES found)
        set(GRPC_STATIC_LIBRARIES ${found} CACHE INTERNAL "Linker options for a static gRPC")
    endif()
    set_target_properties(decant-velero PROPERTIES LINKER_LANGUAGE C POSITION_INDEPENDENT_CODE OFF)
    # What was linked, for the licences in the image.
    target_link_options(decant-velero PRIVATE -static LINKER:--dependency-file=${CMAKE_BINARY_DIR}/bin/decant-velero.d)
    target_link_libraries(decant-velero PRIVATE ${archives} -Wl,--start-group ${GRPC_STATIC_LIBRARIES}
        -lprotobuf-c -ljansson -lssl -lcrypto -lstdc++ -lm -Wl,--end-group)
    # CMake 3.27 and later would override --dependency-file with a file of their own.
    set(CMAKE_LINK_DEPENDS_USE_LINKER FALSE)
    add_dependencies(decant-velero decant_velero)
endif()
