# SPDX-License-Identifier: Apache-2.0
# What installing on a cluster needs beside the programs. The demo and a release need the sources.
install(DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/ DESTINATION ${CMAKE_INSTALL_DATADIR}/decant
    USE_SOURCE_PERMISSIONS
    REGEX "/deploy/(package/.*)?CMakeLists\\.txt$" EXCLUDE
    REGEX "/deploy/(package|demo|release|helm/sync|helm/.gitattributes|image/Dockerfile)$" EXCLUDE
    REGEX "/deploy/docs/(generate|.*\\.txt)$" EXCLUDE)

add_subdirectory(package)
