# SPDX-License-Identifier: Apache-2.0
# Generates the protobuf messages from *.proto into the build tree. The gRPC runtime is in driver/rpc.
# Generated headers are "proto/csi.pb-c.h", "proto/decant.pb-c.h", "proto/pluginregistration.pb-c.h".
find_program(PROTOC protoc REQUIRED)
find_program(PROTOC_C protoc-c REQUIRED)
pkg_get_variable(PROTOBUF_INCLUDE protobuf includedir)
if(NOT PROTOBUF_INCLUDE)
    set(PROTOBUF_INCLUDE /usr/include)
endif()

set(gen ${CMAKE_BINARY_DIR}/gen)
file(MAKE_DIRECTORY ${gen})
set(generated)

# Generates a .pb-c.c and a .pb-c.h file from PROTO, which is a path relative to ROOT.
function(decant_protoc root proto)
    string(REGEX REPLACE "\\.proto$" ".pb-c" base ${proto})
    add_custom_command(OUTPUT ${gen}/${base}.c ${gen}/${base}.h
        COMMAND ${PROTOC_C} --c_out=${gen} -I${root} ${proto}
        WORKING_DIRECTORY ${root} DEPENDS ${root}/${proto} VERBATIM)
    set(generated ${generated} ${gen}/${base}.c PARENT_SCOPE)
endfunction()

decant_protoc(${PROTOBUF_INCLUDE} google/protobuf/any.proto)
decant_protoc(${PROTOBUF_INCLUDE} google/protobuf/descriptor.proto)
decant_protoc(${PROTOBUF_INCLUDE} google/protobuf/timestamp.proto)
decant_protoc(${PROTOBUF_INCLUDE} google/protobuf/wrappers.proto)
decant_protoc(${PROJECT_SOURCE_DIR} proto/csi.proto)
decant_protoc(${PROJECT_SOURCE_DIR} proto/decant.proto)
decant_protoc(${PROJECT_SOURCE_DIR} proto/health.proto)
decant_protoc(${PROJECT_SOURCE_DIR} proto/pluginregistration.proto)
decant_protoc(${PROJECT_SOURCE_DIR} proto/snapshot_metadata.proto)
decant_protoc(${PROJECT_SOURCE_DIR} proto/status.proto)
if(DECANT_WITH_PROTECTION)
    decant_protoc(${PROJECT_SOURCE_DIR} proto/go_plugin.proto)
    decant_protoc(${PROJECT_SOURCE_DIR} proto/velero.proto)
    decant_protoc(${PROJECT_SOURCE_DIR} proto/velero_item_block.proto)
endif()

# Descriptor sets, for the tests that compare and inspect the messages.
add_custom_command(OUTPUT ${gen}/proto.desc
    COMMAND ${PROTOC} --include_imports -I. -o ${gen}/proto.desc
        proto/csi.proto proto/decant.proto proto/go_plugin.proto proto/pluginregistration.proto proto/velero.proto
        proto/velero_item_block.proto
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    DEPENDS csi.proto decant.proto go_plugin.proto pluginregistration.proto velero.proto velero_item_block.proto
    VERBATIM)
add_custom_target(proto_desc DEPENDS ${gen}/proto.desc)

# Generated code is a separate library, so that it can have fewer warnings enabled, and so that the targets that
# include its headers wait for them.
add_library(decant_messages STATIC ${generated})
target_compile_options(decant_messages PRIVATE -w)
target_include_directories(decant_messages SYSTEM PUBLIC ${gen})
target_link_libraries(decant_messages PUBLIC PkgConfig::PROTOBUF_C)
