# SPDX-License-Identifier: Apache-2.0
# The manifests and scripts that install Decant on a cluster. The demo and the release script need the source tree.
install(DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/ DESTINATION ${CMAKE_INSTALL_DATADIR}/decant
    USE_SOURCE_PERMISSIONS
    REGEX "/deploy/(package/.*)?CMakeLists\\.txt$" EXCLUDE
    REGEX "/deploy/(package|demo|release|helm/sync|helm/.gitattributes|image/Dockerfile)$" EXCLUDE
    REGEX "/deploy/docs/(generate|.*\\.txt)$" EXCLUDE)

add_subdirectory(package)
