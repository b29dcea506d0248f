# SPDX-License-Identifier: Apache-2.0
include(pipeline.cmake OPTIONAL)
label_directory_for_debian13()
