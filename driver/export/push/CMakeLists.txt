# SPDX-License-Identifier: Apache-2.0
decant_room(push CONVERSION
    SOURCES base_objects.c bucket.c bucket_call.c changed_blocks.c disk_file.c disk_layer.c earlier_index.c folder.c
        object.c owner.c part_reader.c put_text.c read_back.c registry.c registry_call.c unfinished.c
    LINK decant_net decant_registry decant_bucket decant_chain decant_export)
