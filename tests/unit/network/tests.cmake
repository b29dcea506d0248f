# SPDX-License-Identifier: Apache-2.0
decant_test(unit network_policy LINK decant_shared)
decant_test(unit connection_verdict LINK decant_shared)
