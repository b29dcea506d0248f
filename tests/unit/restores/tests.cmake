# SPDX-License-Identifier: Apache-2.0
foreach(module restores_plan restores_begin restores_observe restores_revisions restores_requests)
    decant_test(unit ${module} LINK decant_restores)
endforeach()
