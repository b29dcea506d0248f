# SPDX-License-Identifier: Apache-2.0
decant_room(registry CONVERSION
    SOURCES claim_labels.c client.c disk_name.c disk_search.c login.c manifest.c platform.c reference.c tar_number.c
        tar_reader.c tar_sparse.c
    LINK decant_net)
