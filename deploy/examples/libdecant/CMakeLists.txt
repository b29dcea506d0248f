# SPDX-License-Identifier: Apache-2.0
# Builds two programs with an installed libdecant: cmake -S . -B build && cmake --build build
cmake_minimum_required(VERSION 3.16)
project(libdecant_examples LANGUAGES C)

find_package(decant 0.7 REQUIRED)
find_package(Threads REQUIRED)

add_executable(fill fill.c)
target_link_libraries(fill PRIVATE decant::decant)

add_executable(plugin plugin.c)
target_link_libraries(plugin PRIVATE decant::decant Threads::Threads)
