# SPDX-License-Identifier: Apache-2.0
"""Puts a server at a distance: relay.py PORT TO-PORT MB-PER-SECOND DELAY-MS.

Each connection gets so many bytes a second, without a burst, and whatever a client sends arrives
so much later: the first byte of an answer is late, and TLS pays for its handshake. The bytes are
spliced, so that the relay leaves the processors to the programs that are measured.
"""

import contextlib
import fcntl
import os
import socket
import sys
import threading
import time

PORT, TO_PORT = int(sys.argv[1]), int(sys.argv[2])
RATE, DELAY = float(sys.argv[3]) * 1e6, float(sys.argv[4]) / 1000
# Timers are late by some milliseconds, which is made up for.
SLACK = 0.01
PIECE = min(max(int(RATE * SLACK), 16384), 1 << 20)


def carry(source: socket.socket, target: socket.socket, delay: float) -> None:
    pipe_out, pipe_in = os.pipe()
    fcntl.fcntl(pipe_in, fcntl.F_SETPIPE_SZ, 1 << 20)
    due = 0.0
    with contextlib.suppress(OSError):
        while count := os.splice(source.fileno(), pipe_in, PIECE):
            now = time.monotonic()
            if now > due + SLACK:  # the line was idle
                due = now + delay
            due += count / RATE
            time.sleep(max(due - now, 0))
            while count:
                count -= os.splice(pipe_out, target.fileno(), count)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)
    os.close(pipe_out)
    os.close(pipe_in)


def serve(client: socket.socket) -> None:
    with client, socket.create_connection(("127.0.0.1", TO_PORT)) as server:
        for side in client, server:
            side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        requests = threading.Thread(target=carry, args=(client, server, DELAY), daemon=True)
        requests.start()
        carry(server, client, 0)
        requests.join()


with socket.create_server(("127.0.0.1", PORT), backlog=256) as listener:
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0],), daemon=True).start()
