# SPDX-License-Identifier: Apache-2.0
decant_library(store CONVERSION
    SOURCES concurrent_calls.c object.c store.c types.c
        directory/directory.c directory/list.c directory/paths.c directory/write.c
        s3/actions.c s3/lists.c s3/request.c s3/s3.c s3/uploads.c
    LINK decant_bucket decant_location)
