# SPDX-License-Identifier: Apache-2.0
decant_test(unit registry_reference LINK decant_registry)
decant_test(unit registry_manifest LINK decant_registry)
decant_test(unit registry_auth_challenge LINK decant_registry)
