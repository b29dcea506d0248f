# SPDX-License-Identifier: Apache-2.0
decant_test(unit reused_error LINK decant_embed)
target_link_options(test_reused_error PRIVATE LINKER:--wrap=calloc,--wrap=epoll_wait)
