# SPDX-License-Identifier: Apache-2.0
"""Plays the scripts of routes.json."""

import unittest

from google.rpc import code_pb2, error_details_pb2, status_pb2
from test_vectors import vectors

from taffrail import _errors
from taffrail._entries import Batch, Entry, Extra
from taffrail._outbox import Outbox, Send
from taffrail._records import prepare
from taffrail._settings import Settings
from taffrail._slots import Identity, Link
from taffrail.v1 import log_service_pb2 as log


def status(reason: str, code: str) -> status_pb2.Status:
    result = status_pb2.Status(code=code_pb2.Code.Value(code))
    result.details.add().Pack(error_details_pb2.ErrorInfo(domain="taffrail.io", reason=reason))
    return result


class RoutesTest(unittest.TestCase):
    def test_scripts(self) -> None:
        for case in vectors("routes.json")["cases"]:
            with self.subTest(case["name"]):
                self.done: list[Batch] = []
                self.slots: dict[str, int] = {}
                self.outbox, self.now = Outbox(Settings(), self.done.append, lambda link: None), 1.0
                self.outbox.learn("t", "id", 1, 1 << 20, self.now)
                self.outbox.identify(Identity(7, 0))
                for step in case["steps"]:
                    self.play(step)

    def link(self, name: str) -> Link:
        return self.outbox.routes.links[None if name == "home" else name]

    def respond(self, name: str, **fields: object) -> None:
        response = log.ProduceResponse(slot=self.slots[name], **fields)
        self.outbox.on_response(self.link(name), response, self.now)

    def take(self) -> list[str]:
        sent = []
        for link in list(self.outbox.routes.links.values()):
            name = link.address or "home"
            for each in self.outbox.take(link, self.now)[0]:
                self.slots[name] = each.slot
                sent.append(f"{name}:{each.sequence if isinstance(each, Send) else 'open'}")
        return sent

    def play(self, step: str) -> None:
        match step.split():
            case "add", count:
                for record in [prepare("v", None, None, 0)] * int(count):
                    entry = Entry.of("t", record, 0, Extra(whole=[record]))
                    self.outbox.add_whole(self.outbox.topics["t"], entry, self.now)
            case "sends", *expected:  # the first round may add a link
                self.assertEqual(expected, sorted(self.take() + self.take()))
            case "opened", name, leader, epoch, how:
                opened = log.Opened(max_in_flight=5, max_batch_bytes=1 << 20, leader_address=leader)
                opened.leader_epoch, opened.forwarded = int(epoch), how == "forwarded"
                self.respond(name, opened=opened)
            case "ack", name:
                self.respond(name, acks=[log.ProduceAck(slot=self.slots[name])])
            case "closed", name, reason, code:
                self.respond(name, closed=status(reason, code))
            case "ended", name, reason, code:
                error = _errors.from_status(status(reason, code))
                self.outbox.on_stream_end(self.link(name), error, self.now)
            case "wait", ms, *expected:
                self.now += int(ms) / 1000
                ending = self.outbox.expire(self.now)
                self.assertEqual(expected, sorted(link.address or "home" for link in ending))
            case "results", *expected:
                names = {None: "stored", False: "failed", True: "maybe"}
                found = [names[each.error and each.error.maybe_stored] for each in self.done]
                self.assertEqual(expected, found)
            case _:
                self.fail(f"unknown step: {step}")
