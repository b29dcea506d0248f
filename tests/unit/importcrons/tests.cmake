# SPDX-License-Identifier: Apache-2.0
foreach(module importcrons_plan importcrons_objects importcrons_observe importcrons_own_images
        importcrons_source_right)
    decant_test(unit ${module} LINK decant_importcrons)
endforeach()
