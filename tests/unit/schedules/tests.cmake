# SPDX-License-Identifier: Apache-2.0
decant_scene_test(schedules_backup_coverage decant_schedules)
decant_scene_test(schedules_membership decant_schedules)
