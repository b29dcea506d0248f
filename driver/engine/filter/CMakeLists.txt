# SPDX-License-Identifier: Apache-2.0
decant_room(filter
    SOURCES digest.c digest_thread.c peek.c zero_detect.c
    LINK decant_net)
