# SPDX-License-Identifier: Apache-2.0
"""A web server that combines the traits and faults of real ones. A plain GET always works once."""

import dataclasses
import email.utils
import hashlib
import http.server
import json
import random
import re
import socket
import sys
import threading
import time

MIB = 1 << 20
PIECE = 128 * 1024
NEW_YEAR = 1704067200
TOMORROW = email.utils.formatdate(time.time() + 86400, usegmt=True)  # later than any download starts

# The first value of each trait is that of a well-behaved server. Ranges may also "trickle" or have
# "other bytes", which are not drawn at random: a resumed download has no stream to compare them
# with. Nor are "late" ranges, which only cost time.
TRAITS = {
    "validators": ["both", "etag", "date", "weak", "unquoted", "none", "1970", "own dates", "own etags"],
    "ranges": [
        "right",
        "unannounced",
        "none",
        "no total",
        "ignored",
        "ignored later",
        "begin earlier",
        "end later",
        "short",
        "long refused",
        "unconditional",
        "412",
        "416",
        "500",
        "hang up",
        "flaky",
    ],
    "access": ["open", "once", "expires", "quota", "1 connection", "3 connections", "breaks"],
    # What reveals that the file is replaced halfway. Both versions have the same size.
    # With "in place", which is not drawn, the running response continues with the new version.
    "change": ["none", "etag", "date", "nothing"],
    # What marks the end of a body. With "chunked whole", only ranges have a Content-Length.
    "framing": ["length", "chunked", "chunked whole", "close"],
    "delay": [0, 0.03],
}


@dataclasses.dataclass(frozen=True)
class Traits:
    validators: str = "both"
    ranges: str = "right"
    access: str = "open"
    change: str = "none"
    framing: str = "length"
    # nginx, "buffering" each response at once, or with an "empty cache" that fetches the file from
    # its start for each request.
    proxy: str = "none"
    delay: float = 0  # seconds before each response


@dataclasses.dataclass
class Visit:
    """What the server remembers of one run of a client."""

    traits: Traits
    late_after: float  # bytes sent, after which links expire and the file is replaced
    hold_after: float = float("inf")  # bytes sent, after which the server only trickles
    requests: int = 0
    ranges: int = 0
    active: int = 0
    sent: int = 0
    fetched: int = 0  # bytes that the proxy has read from its backend
    is_replaced: bool = False
    part_sizes: list = dataclasses.field(default_factory=list)  # of the ranges of more than one byte
    has_sent_whole: bool = False  # a response without a range has reached its end

    def count_unsuccessful_trial(self):
        """A client that tries four connections, and finds them no faster, drops their parts and reads its first response."""
        return sum(self.part_sizes[:4]) if self.has_sent_whole else 0

    def is_late(self):
        return self.sent > self.late_after


def get_validators(traits, version, backend):
    tag = version * (traits.change == "etag") + 2 * backend * (traits.validators == "own etags")
    age = version * (traits.change == "date") + 2 * backend * (traits.validators == "own dates")
    etag, date = f'"{tag}"', email.utils.formatdate(NEW_YEAR + age, usegmt=True)
    if version and traits.change == "in place":
        etag, date = '"overwritten"', TOMORROW
    return {
        "etag": (etag, None),
        "date": (None, date),
        "weak": ("W/" + etag, date),
        "unquoted": (f"v{tag}", date),
        "none": (None, None),
        "1970": (None, email.utils.formatdate(1, usegmt=True)),
    }.get(traits.validators, (etag, date))


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def version_string(self):
        return "odd" if self.server.visit.traits.proxy == "none" else "nginx"

    def send_head(self, status, fields):
        self.server.log.append(f"{self.headers['Range']}: {status}")
        self.send_response(status)
        for name, value in fields.items():
            if value is not None:
                self.send_header(name, str(value))
        self.end_headers()

    def describe_model(self):
        """Answers as the API of a Hugging Face hub, whose only model consists of the file."""
        data, commit = self.server.versions[0], "1" * 40
        lfs = {"oid": hashlib.sha256(data).hexdigest(), "size": len(data)}
        entry = {"type": "file", "path": "disk.img", "oid": commit, "size": len(data), "lfs": lfs}
        body = json.dumps([entry] if "/tree/" in self.path else {"sha": commit}).encode()
        self.send_head(200, {"Content-Length": len(body)})
        self.wfile.write(body)

    def do_GET(self):
        if self.path.startswith("/api/"):
            self.describe_model()
            return
        self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, PIECE)  # unsent bytes are no traffic
        visit = self.server.visit
        with self.server.lock:
            visit.requests += 1
            visit.ranges += "Range" in self.headers
            visit.active += 1
            number = visit.requests
        try:
            time.sleep(visit.traits.delay)
            self.answer(visit, number)
        finally:
            with self.server.lock:
                visit.active -= 1

    def find_refusal(self, visit, number, span):
        access, ranges = visit.traits.access, span and visit.traits.ranges
        if number > 1 and (access == "once" or (access == "expires" and visit.is_late())):
            return 403
        if number > 1 and access == "quota" and visit.is_late():
            return 429
        if "connection" in access and visit.active > int(access[0]):
            return 503
        if ranges == "long refused" and span[1] - span[0] > MIB:
            return 403
        if ranges == "flaky" and self.server.random.random() < 0.1:
            return 500
        return int(ranges) if ranges and ranges.isdigit() else None

    def choose_span(self, visit, span, size, validators):
        ranges = visit.traits.ranges
        if not span or ranges in ("none", "ignored") or (ranges == "ignored later" and visit.is_late()):
            return None
        if ranges != "unconditional" and self.headers["If-Range"] not in (None, *validators):
            return None
        first, end = span
        return {
            "begin earlier": (first - first % MIB, end),
            "end later": (first, size),
            "short": (first, min(end, first + 3 * MIB)),
        }.get(ranges, span)

    def answer(self, visit, number):
        traits = visit.traits
        version = int(traits.change != "none" and (visit.is_replaced or visit.is_late()))
        data = memoryview(self.server.versions[version])
        size = len(data)
        asked = re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers["Range"] or "")
        span = asked and (int(asked[1]), min(int(asked[2] or size) + 1, size))
        if span and traits.ranges == "hang up":
            self.close_connection = True
            return
        if status := self.find_refusal(visit, number, span):
            self.send_head(status, {"Content-Length": 0, "Retry-After": 300 if status == 429 else None})
            return
        etag, date = get_validators(traits, version, number % 2)
        span = self.choose_span(visit, span, size, (etag, date))
        first, end = span or (0, size)
        is_chunked = traits.framing == "chunked" or (traits.framing == "chunked whole" and not span)
        fields = {
            "Accept-Ranges": None if traits.ranges in ("none", "unannounced") else "bytes",
            "Connection": "close" if traits.framing == "close" else None,
            "Transfer-Encoding": "chunked" if is_chunked else None,
            "Content-Length": None if is_chunked or traits.framing == "close" else end - first,
            "Content-Range": span and f"bytes {first}-{end - 1}/{'*' if traits.ranges == 'no total' else size}",
            "ETag": etag,
            "Last-Modified": date,
        }
        if traits.change == "in place" and not version:
            half = size // 2
            data = memoryview(self.server.versions[0][:half] + self.server.versions[1][half:])
        if span and traits.ranges == "other bytes":
            data = memoryview(self.server.versions[1])
        if span and traits.ranges == "late":
            time.sleep(3)
        self.send_head(206 if span else 200, fields)
        with self.server.lock:
            visit.fetched += size if traits.proxy == "empty cache" else end - first
        if traits.proxy == "empty cache":
            time.sleep(4 * first / size)
        is_flaky = span and traits.ranges == "flaky" and self.server.random.random() < 0.2
        breaks = is_flaky or (traits.access == "breaks" and number == 1)
        if breaks:
            end = first + (end - first) // 3
            self.close_connection = True
        trickles = span and traits.ranges == "trickle" and end - first > MIB // 2
        if span and end - first > 1:
            visit.part_sizes.append(end - first)
        self.send_body(visit, data[first:end], 64 if trickles else PIECE, is_chunked)
        if not span and not breaks:
            visit.has_sent_whole = True
        if is_chunked and not breaks:
            self.wfile.write(b"0\r\n\r\n")

    def send_body(self, visit, body, piece_bytes, is_chunked):
        while body:
            piece = body[: piece_bytes if visit.sent < visit.hold_after else 64]
            with self.server.lock:
                visit.sent += len(piece)
            self.wfile.write(b"%x\r\n%b\r\n" % (len(piece), piece) if is_chunked else piece)
            body = body[len(piece) :]
            time.sleep(PIECE / self.server.rate if body else 0)


class OddServer(http.server.ThreadingHTTPServer):
    """Serves one of two versions at `rate` bytes per second and connection."""

    request_queue_size = 128

    def __init__(self, versions, rate, seed=0):
        super().__init__(("127.0.0.1", 0), Handler)
        self.versions, self.rate, self.random = versions, rate, random.Random(seed)
        self.lock, self.log, self.visit = threading.Lock(), [], Visit(Traits(), 0)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, request, client_address):
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)
