# SPDX-License-Identifier: Apache-2.0
"""A bucket with so many objects, which are made up as they are listed: listing.py FILES. Prints its port."""
import hashlib
import http.server
import sys
import urllib.parse

FILES, PAGE = int(sys.argv[1]), 1000
CONTENT = bytes(range(256)) * 16
ETAG = f'"{hashlib.md5(CONTENT).hexdigest()}"'


def list_page(first: int) -> bytes:
    end = min(first + PAGE, FILES)
    objects = "".join(f"<Contents><Key>{first:08}/{i:08}.bin</Key><ETag>{ETAG}</ETag><Size>{len(CONTENT) if i == first else 0}</Size></Contents>"
                      for i in range(first, end))
    more = f"true</IsTruncated><NextContinuationToken>{end}</NextContinuationToken>" if end < FILES else "false</IsTruncated>"
    return f"<ListBucketResult><IsTruncated>{more}{objects}</ListBucketResult>".encode()


class Bucket(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        query = urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query)
        body = list_page(int(query.get("continuation-token", ["0"])[0])) if "list-type" in query else CONTENT
        self.send_response(200)
        self.send_header("ETag", ETAG)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:
        pass


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Bucket)
print(server.server_address[1], flush=True)
server.serve_forever()
