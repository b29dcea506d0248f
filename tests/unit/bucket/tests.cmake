# SPDX-License-Identifier: Apache-2.0
decant_test(unit bucket_url LINK decant_bucket)
decant_test(unit bucket_error_response LINK decant_bucket)
decant_test(unit bucket_google LINK decant_bucket)
decant_test(unit bucket_exchange LINK decant_bucket)
