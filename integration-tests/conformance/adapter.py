# SPDX-License-Identifier: Apache-2.0
"""Adapter of the Python package; see README.md. Its argument is "threads" or "asyncio"."""

import asyncio
import base64
import contextlib
import json
import sys
import threading

import adapter_members
from adapter_common import IS_ASYNC, HandlerError, at_once, done, emit, in_transaction, sleep

import taffrail
import taffrail.aio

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
clients, writers = {}, {}


def data(text):
    return None if text is None else base64.b64decode(text)


def fields(record):
    return {
        "value": record.get("text") or data(record.get("value")),
        "key": data(record.get("key")),
        "headers": [(name, data(value)) for name, value in record.get("headers", ())],
        "timestamp_ms": record.get("timestampMs"),
    }


def failure(error):
    if not isinstance(error, taffrail.TaffrailError):
        return {"error": {"reason": "HANDLER", "message": repr(error)}}
    details = {"maybeStored": error.maybe_stored, "metadata": error.metadata}
    return {"error": {"reason": error.reason, "message": str(error)} | details}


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
    if adapter_members.takes(command):
        return await adapter_members.carry_out(client, command)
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
            adapter_members.create(clients[command["client"]], command)
        work = reply(command)
        if IS_ASYNC:
            asyncio.run_coroutine_threadsafe(work, loop)
        else:
            threading.Thread(target=at_once, args=[work], name="adapter", daemon=True).start()


main()
