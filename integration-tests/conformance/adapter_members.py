# SPDX-License-Identifier: Apache-2.0
"""Members and readers of the Python adapter."""

import threading
from collections import defaultdict

from adapter_common import IS_ASYNC, HandlerError, at_once, done, emit, in_transaction, sleep

import taffrail
import taffrail.aio

OPS = ("read", "consume", "stop", "release", "pause", "resume", "commit", "seek")
members, released = {}, defaultdict(threading.Event)


def reported(record):
    names = ("partition", "offset", "key", "value", "headers")
    return {name: getattr(record, name) for name in names} | {"timestampMs": record.timestamp_ms}


async def each(records, visit):
    if IS_ASYNC:
        async for record in records:
            await visit(record)
    else:
        for record in records:
            await visit(record)


async def transform(producer, output, handle, records):
    async def work(transaction):
        for record in records:
            transaction.send(output, record.value, key=record.key)
            await handle(record)

    try:
        await in_transaction(producer, work)
    except HandlerError:
        pass
    except taffrail.TaffrailError as error:
        if error.reason != "TRANSACTION_ABORTED" and not error.maybe_stored:
            raise


async def consume(client, consumer, command):
    name, failures = command["member"], []

    async def handle(record):
        if record.value == b"poison" or (record.value == b"flaky" and not failures):
            failures.append(record)
            emit(event="failed", member=name, record=reported(record))
            raise HandlerError("cannot handle this")
        if record.value == b"hold" or "holdAll" in command:
            emit(event="held", member=name, record=reported(record))
            while not released[name].is_set():
                await sleep(0.01)
        elif record.value == b"commit":
            await done(consumer.commit())
        if "handlerMs" in command:
            await sleep(command["handlerMs"] / 1000)
        emit(event="done", member=name, record=reported(record))

    if retry := command.get("retry"):
        handler = handle if IS_ASYNC else lambda record: at_once(handle(record))
        terms = {"backoff": retry["backoffMs"] / 1000, "dead_letter": retry.get("deadLetter")}
        await done(consumer.run(handler, attempts=retry["attempts"], **terms))
        return
    try:
        if output := command.get("output"):
            producer = client.transactional_producer(consumer, name=command.get("name", ""))
            if "name" in command:
                await done(producer.fence())
            await each(consumer.batches(), lambda batch: transform(producer, output, handle, batch))
        else:
            await each(consumer, handle)
    finally:
        if IS_ASYNC:  # otherwise, the event loop closes the generator a moment later
            await consumer.close()


def create(client, command):
    members[command["member"]] = client.consume(
        command["topic"],
        command["group"],
        auto_commit="manual" not in command and "output" not in command,
        rejoin_timeout=command.get("rejoinTimeoutMs", 0) / 1000,
    )


def takes(command):
    return command["op"] in OPS or "member" in command


async def carry_out(client, command):
    op, topic, member = command["op"], command.get("topic"), members.get(command.get("member"))
    match op:
        case "read":
            records = []
            reader = client.read(topic, command.get("start", "earliest"), until_end=True)
            await each(reader, lambda record: done(records.append(reported(record))))
            return {"records": records}
        case "consume":
            await consume(client, member, command)
        case "stop":
            member.stop()
        case "release":
            released[command["member"]].set()
        case "pause" | "resume":
            assert getattr(member, op)(topic, command["partition"])
        case "commit":
            await done(member.commit())
        case "seek":
            assert member.seek(topic, command["partition"], command["offset"])
