# SPDX-License-Identifier: Apache-2.0
decant_room(push CONVERSION
    SOURCES bucket.c disk_file.c earlier_chain.c folder.c lock.c mark.c object.c own_versions.c
        owner.c part_reader.c registry.c registry_call.c sealed_file.c standalone.c task.c
        unfinished.c written.c
    LINK decant_net decant_registry decant_store decant_chain decant_confine)
