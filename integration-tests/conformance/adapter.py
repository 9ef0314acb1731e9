# SPDX-License-Identifier: Apache-2.0
"""Adapter of the Python package; see README.md. Its argument is "threads" or "asyncio"."""

import asyncio
import base64
import contextlib
import inspect
import json
import sys
import threading
import time
from collections import defaultdict

import taffrail
import taffrail.aio

IS_ASYNC = sys.argv[1] == "asyncio"
OPTIONS = {
    "compression": "compression",
    "batchBytes": "batch_bytes",
    "bufferBytes": "buffer_bytes",
    "deliveryTimeoutMs": "delivery_timeout",
    "connectTimeoutMs": "connect_timeout",
    "requestTimeoutMs": "request_timeout",
    "tlsCa": "tls_ca",
    "tlsCert": "tls_cert",
    "tlsKey": "tls_key",
    "tokenFile": "token_file",
}
clients, members, writers, released = {}, {}, {}, defaultdict(threading.Event)
printing = threading.Lock()


def emit(**line):
    with printing:
        print(json.dumps(line, default=lambda data: base64.b64encode(data).decode()), flush=True)


def data(text):
    return None if text is None else base64.b64decode(text)


def fields(record):
    return {
        "value": record.get("text") or data(record.get("value")),
        "key": data(record.get("key")),
        "headers": [(name, data(value)) for name, value in record.get("headers", ())],
        "timestamp_ms": record.get("timestampMs"),
    }


def reported(record):
    names = ("partition", "offset", "key", "value", "headers")
    return {name: getattr(record, name) for name in names} | {"timestampMs": record.timestamp_ms}


def failure(error):
    if not isinstance(error, taffrail.TaffrailError):
        return {"error": {"reason": "HANDLER", "message": repr(error)}}
    details = {"maybeStored": error.maybe_stored, "metadata": error.metadata}
    return {"error": {"reason": error.reason, "message": str(error)} | details}


# Both styles share these coroutines. With threads, they never suspend.


async def done(result):
    return await result if inspect.isawaitable(result) else result


async def sleep(seconds):
    await done(asyncio.sleep(seconds) if IS_ASYNC else time.sleep(seconds))


def at_once(coroutine):
    try:
        coroutine.send(None)
    except StopIteration as end:
        return end.value


async def each(records, visit):
    if IS_ASYNC:
        async for record in records:
            await visit(record)
    else:
        for record in records:
            await visit(record)


async def send(client, command):
    outcomes = []
    for record in command["records"]:
        try:
            sent = client.send(
                command["topic"], partition=record.get("partition"), **fields(record)
            )
            outcomes.append(await done(sent))
        except taffrail.TaffrailError as error:
            outcomes.append(failure(error))
        if "pauseMs" in command:
            await sleep(command["pauseMs"] / 1000)
    if not command.get("wait", True):
        return {"results": [outcome for outcome in outcomes if isinstance(outcome, dict)]}
    return {"results": [await result_of(outcome) for outcome in outcomes]}


async def result_of(outcome):
    try:
        return outcome if isinstance(outcome, dict) else (await done(outcome.result()))._asdict()
    except taffrail.TaffrailError as error:
        return failure(error)


class HandlerError(ValueError):
    pass


async def in_transaction(producer, work):
    if IS_ASYNC:
        async with producer.transaction() as transaction:
            await work(transaction)
    else:
        with producer.transaction() as transaction:
            await work(transaction)


async def transact(client, command):
    if command["writer"] not in writers:
        producer = client.transactional_producer(command["group"], name=command.get("name", ""))
        writers[command["writer"]] = producer
    if "fence" in command:
        await done(writers[command["writer"]].fence())
        return

    async def work(transaction):
        for record in command["records"]:
            topic = record.get("topic", command["topic"])
            transaction.send(topic, partition=record.get("partition"), **fields(record))
        if "abort" in command:
            raise HandlerError

    with contextlib.suppress(HandlerError):
        await in_transaction(writers[command["writer"]], work)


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


async def administer(client, op, name):
    if op == "createAndDescribe":
        await done(client.create_topic(name, 2, config={"retention.ms": "3600000"}))
        await done(client.create_topic(name, exist_ok=True))
        await done(client.add_partitions(name, 3))
        return {
            "partitions": len((await done(client.describe_topic(name))).partitions),
            "topics": [topic.topic for topic in await done(client.list_topics())],
        }
    if op == "resetAndDescribe":
        await done(client.reset_group(name, "latest", topic=name))
        partitions = (await done(client.describe_group(name))).partitions
        return {
            "offsets": [partition.position.position.offset for partition in partitions],
            "groups": [group.group_id for group in await done(client.list_groups())],
        }
    await done(client.delete_group(name))
    await done(client.delete_topic(name))


async def carry_out(command):
    op, topic, client = command["op"], command.get("topic"), clients.get(command.get("client"))
    member = members.get(command.get("member"))
    match op:
        case "connect":
            given = command["options"].items()
            options = {OPTIONS[k]: v / 1000 if k.endswith("Ms") else v for k, v in given}
            connect = taffrail.aio.connect if IS_ASYNC else taffrail.connect
            clients[command["client"]] = await done(connect(command["bootstrap"], **options))
        case "close":
            await done(client.close())
        case "send":
            return await send(client, command)
        case "append":
            records = [taffrail.NewRecord(**fields(record)) for record in command["records"]]
            offset = command["expectedOffset"]
            return (await done(client.append(topic, records, expected_offset=offset)))._asdict()
        case "transact":
            await transact(client, command)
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
        case "resources":
            names = [thread.name for thread in threading.enumerate()]
            others = ("Main", "adapter", "Dummy")  # the last are Python's notes of threads in C
            return {"open": [name for name in names if not name.startswith(others)]}
        case _:
            return await administer(client, op, topic)


async def reply(command):
    try:
        emit(id=command["id"], **(await carry_out(command) or {}))
    except Exception as error:
        emit(id=command["id"], **failure(error))


def main():
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, name="adapter", daemon=True).start()
    for command in map(json.loads, sys.stdin):
        if command["op"] == "consume":  # here, so that the next command finds the member
            members[command["member"]] = clients[command["client"]].consume(
                command["topic"],
                command["group"],
                auto_commit="manual" not in command and "output" not in command,
                rejoin_timeout=command.get("rejoinTimeoutMs", 0) / 1000,
            )
        work = reply(command)
        if IS_ASYNC:
            asyncio.run_coroutine_threadsafe(work, loop)
        else:
            threading.Thread(target=at_once, args=[work], name="adapter", daemon=True).start()


main()
