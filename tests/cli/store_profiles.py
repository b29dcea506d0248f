# SPDX-License-Identifier: Apache-2.0
"""The rules in which S3 stores differ, each with its source. faulty_store enforces them.

A profile is a mock. It changes only the rules for which we found a source, and otherwise keeps the defaults.
"""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Rules:
    """The default limits are Amazon's: https://docs.aws.amazon.com/AmazonS3/latest/userguide/qfacts.html."""

    name: str = ""
    max_parts: int = 10000
    min_part_bytes: int = 5 << 20
    max_part_list_bytes: int = 1 << 30
    needs_equal_parts: bool = False
    # The most entries on a page. A request may ask for fewer.
    keys_page: int = 1000
    parts_page: int = 1000
    uploads_page: int = 1000
    lists_uploads_by_prefix: bool = True
    accepts_empty_segments: bool = True
    # The values of the faults Checksums and Condition. "" means that the store supports the feature.
    checksums: str = ""
    condition: str = ""
    # "s3"; "generations", which have other names, come oldest first and have no delete markers; or "none".
    versions: str = "s3"
    # Requests that are signed for another region are redirected to a second origin.
    redirects_to_region: str = ""
    # Objects with Content-Encoding: gzip are decompressed, unless the request accepts gzip.
    decompresses: bool = False
    # A write that directly follows another to the same key gets status 429.
    limits_writes_per_key: bool = False
    # How the fault "Complete slow" appears: "silent", "whitespace", or "locked" (a proxy gives up, and retries get 500).
    slow_completion: str = "silent"


# Without a profile, parts must be equal too, so that no test depends on a lenient store.
DEFAULT = Rules(needs_equal_parts=True)

PROFILES = [
    Rules(
        "amazon",
        # For a day after a bucket is created: https://aws.amazon.com/premiumsupport/knowledge-center/s3-http-307-response/.
        # That page does not mention the header x-amz-bucket-region, which the mock assumes.
        redirects_to_region="eu-central-1",
        # The description of CompleteMultipartUpload in Amazon's SDKs.
        slow_completion="whitespace",
    ),
    Rules(
        "ceph",
        # rgw_max_put_param_size: https://github.com/ceph/ceph/pull/26070. The error is InvalidRange:
        # https://github.com/rclone/rclone/issues/6386.
        max_part_list_bytes=1 << 20,
        # RGWCompleteMultipart::execute, as the port https://github.com/jhoblitt/rgw-go describes it.
        slow_completion="locked",
    ),
    Rules(
        "minio",
        # maxPartsList and maxUploadsList in cmd/api-response.go of https://github.com/minio/minio.
        parts_page=10000,
        uploads_page=10000,
        # ListMultipartUploads in cmd/erasure-multipart.go.
        lists_uploads_by_prefix=False,
        # IsValidObjectPrefix in cmd/object-api-utils.go.
        accepts_empty_segments=False,
    ),
    Rules(
        "scaleway",
        # https://www.scaleway.com/en/docs/object-storage/api-cli/multipart-uploads/. It does not give the error code.
        max_parts=1000,
        # If-None-Match works: using-conditional-writes.mdx in https://github.com/scaleway/docs-content.
        condition="",
    ),
    Rules(
        "google",
        # https://docs.cloud.google.com/storage/docs/xml-api/get-bucket-list, and version-id-marker in .../reference-headers.
        versions="generations",
        # If-None-Match is only for GET and HEAD: https://docs.cloud.google.com/storage/docs/xml-api/reference-headers.
        condition="ignored",
        # A part is checked by Content-MD5 or x-goog-hash: https://cloud.google.com/storage/docs/xml-api/put-object-multipart.
        # The mock assumes that other checksum headers are ignored.
        checksums="ignored",
        # https://cloud.google.com/storage/docs/transcoding
        decompresses=True,
    ),
    Rules(
        "r2",
        # Errors 10048 and 10058 in r2/api/error-codes.mdx of https://github.com/cloudflare/cloudflare-docs.
        needs_equal_parts=True,
        limits_writes_per_key=True,
        # PutBucketVersioning is not implemented: r2/api/s3/api.mdx there. The mock assumes status 501 for a list of versions.
        versions="none",
        # Alos-no/Cloudflare.NET, pull request 43.
        checksums="parts",
        # https://github.com/aws/aws-sdk-go-v2/issues/2848
        decompresses=True,
    ),
]


def parse_rules(text):
    """Applies the lines "Profile NAME" and "Rule NAME NUMBER" of a fault file."""
    lines = [line.split() for line in text.splitlines()]
    rules = DEFAULT
    for words in lines:
        if words[:1] == ["Profile"]:
            (rules,) = (profile for profile in PROFILES if profile.name == words[1])
    return dataclasses.replace(rules, **{words[1]: int(words[2]) for words in lines if words[:1] == ["Rule"]})
