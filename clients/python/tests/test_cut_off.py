# SPDX-License-Identifier: Apache-2.0
"""Tests a consumer that loses its node for good."""

import contextlib
import socket
import threading

from consumer_case import NODE, ConsumerCase

import taffrail


class Relay:
    def __init__(self):
        self.sockets = [socket.create_server(("127.0.0.1", 0))]
        self.address = f"127.0.0.1:{self.sockets[0].getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near, _ = self.sockets[0].accept()
                far = socket.create_connection(NODE.rsplit(":", 1))
                self.sockets += near, far
                for ends in (near, far), (far, near):
                    threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)

    def cut(self):
        for each in self.sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
            each.close()


class CutOffTest(ConsumerCase):
    def test_a_failed_output_ends_the_loop_while_no_node_answers(self):
        def handle(record):
            if record.offset == 0:
                relay.cut()
                client.send(self.topic, "output")

        relay = Relay()
        client = taffrail.connect(relay.address, delivery_timeout="1s")
        consumer = client.consume(self.topic, self.topic)
        stopped = threading.Event()
        timer = threading.Timer(40, lambda: (stopped.set(), consumer.stop()))
        timer.start()
        try:
            self.assertRaisesRegex(taffrail.TaffrailError, "have failed", consumer.process, handle)
            self.assertFalse(stopped.is_set())
        finally:
            timer.cancel()
            with contextlib.suppress(taffrail.TaffrailError):
                client.close()
