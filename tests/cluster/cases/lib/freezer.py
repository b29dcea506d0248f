# SPDX-License-Identifier: Apache-2.0
"""The part of KubeVirt's API server that has the guest agent of a virtual machine freeze and thaw file systems.

usage: freezer.py PORT CERTIFICATE KEY DIR

DIR/calls gets a line for each request that reaches a guest, "freeze NAME TIMEOUT" or "unfreeze NAME". While there is a
file DIR/deaf, the guest agents do not answer; with DIR/stopped the instances do not run, with DIR/absent there are none.

The rules, and where KubeVirt has them:
- Both routes declare no media type for their answer (pkg/virt-api/api.go), so go-restful answers 406 in plain text unless
  Accept is missing or has */* (route.go, matchesAccept). Any Content-Type is taken.
- 404 without an instance, 409 unless it runs (pkg/virt-api/rest/lifecycle.go).
- A freeze needs unfreezeTimeout, a duration of Go (pkg/virt-handler/rest/lifecycle.go).
- Whatever virt-handler refuses becomes 500 (pkg/virt-api/rest/subresource.go).
"""
import http.server
import json
import pathlib
import re
import ssl
import sys

GROUP = "subresources.kubevirt.io/v1"
CALL = re.compile(rf"/apis/{GROUP}/namespaces/[^/]+/virtualmachineinstances/([^/]+)/(freeze|unfreeze)(\?.*)?")
DURATION = re.compile(r"0|(\d+(\.\d+)?(ns|us|ms|s|m|h))+")


def parse_timeout(body):
    """None unless the body has one that KubeVirt can read."""
    try:
        timeout = json.loads(body)["unfreezeTimeout"]
        return timeout if DURATION.fullmatch(timeout) else None
    except (ValueError, KeyError, TypeError):
        return None


class Handler(http.server.BaseHTTPRequestHandler):
    """What the API server passes on."""

    protocol_version = "HTTP/1.1"

    def answer(self, status, body=b"", kind="application/json"):
        """KubeVirt answers a call that went well with nothing."""
        self.send_response(status)
        if body:
            self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):  # noqa: N802, the name is given
        """Whether the group is there, and what it has."""
        found = self.path.split("?")[0] == f"/apis/{GROUP}"
        resources = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": GROUP, "resources": []}
        self.answer(200 if found else 404, json.dumps(resources if found else {}).encode())

    def refuse(self, status, reason, message):
        """An error of a handler is a Status."""
        said = {"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": status, "reason": reason, "message": message}
        self.answer(status, json.dumps(said).encode())

    def do_PUT(self):  # noqa: N802, the name is given
        """A call."""
        timeout = parse_timeout(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        accepted = [kind.split(";")[0].strip() for kind in (self.headers.get("Accept") or "*/*").split(",")]
        call = CALL.fullmatch(self.path)
        if not call:
            self.answer(404, b"404: Page Not Found", "text/plain")
        elif "*/*" not in accepted:
            self.answer(406, b"406: Not Acceptable", "text/plain")
        elif (directory / "absent").exists():
            self.refuse(404, "NotFound", f"no instance {call[1]}")
        elif (directory / "stopped").exists():
            self.refuse(409, "Conflict", f"{call[1]} is not running")
        elif call[2] == "freeze" and not timeout:
            self.refuse(500, "InternalError", "unfreezeTimeout is missing, or is no duration")
        else:
            self.call_agent(call[2], call[1], *([timeout] if call[2] == "freeze" else []))

    def call_agent(self, *words):
        """What reaches the guest."""
        with open(directory / "calls", "a", encoding="utf-8") as calls:
            print(*words, file=calls)
        if (directory / "deaf").exists():
            self.refuse(500, "InternalError", f"{words[0]}: Guest agent is not responding")
        else:
            self.answer(200)

    def log_message(self, *_):  # pylint: disable=arguments-differ
        """DIR/calls has all that matters."""


directory = pathlib.Path(sys.argv[4])
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(sys.argv[2], sys.argv[3])
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
