# SPDX-License-Identifier: Apache-2.0
decant_scene_test(workloads_checks decant_workloads)
decant_scene_test(workloads_readiness decant_workloads)
decant_scene_test(workloads_stop decant_workloads)
