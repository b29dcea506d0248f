# SPDX-License-Identifier: Apache-2.0
# With `cpack -D CPACK_DECANT_REGISTRY=REGISTRY`, the packaged manifests reference the images in that registry.
if(CPACK_DECANT_REGISTRY)
    execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/set-registry ${CPACK_DECANT_REGISTRY}
        ${CPACK_TEMPORARY_DIRECTORY}/decant/usr/share/decant COMMAND_ERROR_IS_FATAL ANY)
endif()
