# SPDX-License-Identifier: Apache-2.0
decant_room(wrapper CONVERSION
    SOURCES choice.c content.c file_sum.c files.c ova_manifest.c reader.c wrapper.c zip_headers.c
        zip_unsized.c
    LINK decant_source)
