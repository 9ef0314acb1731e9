# SPDX-License-Identifier: Apache-2.0
"""Parts of a client that do not depend on the way it waits."""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any, cast

from taffrail import _errors, _profile
from taffrail._connection import Connection
from taffrail._errors import TaffrailError
from taffrail._members import Controls, Members
from taffrail._producer import Producer
from taffrail._settings import Options, Settings, Start, start_position
from taffrail._transactions import Writer
from taffrail._waiting import Process, Steps, in_thread, result_of
from taffrail.v1 import admin_service_pb2 as admin
from taffrail.v1 import group_service_pb2 as groups
from taffrail.v1.admin_service_pb2_grpc import AdminServiceStub
from taffrail.v1.group_service_pb2_grpc import GroupServiceStub
from taffrail.v1.transaction_service_pb2 import OpenWriterRequest


class Session:
    """Connection, producer and subscriptions of one client. Thread-safe."""

    def __init__(self, bootstrap: str | None, options: Options) -> None:
        rest = cast(dict[str, Any], dict(options))
        names = ("tls_ca", "tls_cert", "tls_key", "token_file")
        files = {name.replace("_", "-"): rest.pop(name, None) for name in names}
        given = {key: Path(path) for key, path in files.items() if path}
        profile = _profile.resolve(bootstrap, rest.pop("profile", None), given, os.environ)
        self._settings = Settings(**rest)
        self.connection = Connection(profile, self._settings.request_timeout)
        self.producer = Producer(self.connection, self._settings)
        self.members = Members(self.connection, self._settings.request_timeout, "taffrail-python")
        self._writers: set[Writer] = set()

    def open(self) -> Steps[None]:
        try:
            yield from self.connection.greet(self._settings.connect_timeout)
        except BaseException as error:
            self.connection.close()
            if isinstance(error, TaffrailError) and error.reason == "UNAVAILABLE":
                error.message += "; check the address, and whether the cluster uses TLS"
            raise

    def close(self) -> Steps[None]:
        if Process.forks != self.connection.forks:
            return
        try:
            yield from self.members.close()
            self.producer.refuse_records()
            try:
                yield from self.producer.flush()
            except TaffrailError:
                yield from self._leave()
                raise
            yield from self._leave()
        finally:
            self.connection.close()
            self.producer.stop()

    def _leave(self) -> Steps[None]:
        for writer in list(self._writers):
            yield from writer.close()

    # Records

    def writer(self, group: "str | Controls", name: str, timeout: float) -> Writer:
        if not 0.001 <= timeout <= 900:
            raise ValueError(f"timeout must be 0.001 to 900 s, but is {timeout}")
        terms = OpenWriterRequest(name=name, timeout_ms=int(timeout * 1000))
        if isinstance(group, str):
            terms.group_id, source = group, None
        else:
            source = group._subscription
            source.use_transactions()
            terms.group_id = source.terms.membership.group_id
        return Writer(self.connection, terms, source, self._writers)

    # Administration

    def _call(self, request: object, changes: bool = False) -> Steps[Any]:
        Process.require(self.connection.forks)
        method = type(request).__name__.removesuffix("Request")
        stub = GroupServiceStub if "Group" in method else AdminServiceStub
        return result_of(in_thread(lambda: self.connection.call(stub, method, request, changes)))

    def _pages(self, request: Any) -> Steps[Any]:  # noqa: ANN401
        """Returns all pages of a list as one."""
        page = whole = yield from self._call(request)
        while page.next_page_token:
            request.page_token = page.next_page_token
            page = yield from self._call(request)
            if isinstance(whole, admin.DescribeTopicResponse):
                page.topic.ClearField("configs")  # every page has them
            whole.MergeFrom(page)
        whole.ClearField("next_page_token")
        return whole

    def create_topic(
        self, name: str, partitions: int, replicas: int, config: Mapping[str, str], exist_ok: bool
    ) -> Steps[None]:
        request = admin.CreateTopicRequest(
            topic=name, partition_count=partitions, replication_factor=replicas, configs=config
        )
        try:
            yield from self._call(request, True)
        except TaffrailError as error:
            if not exist_ok or error.reason != "TOPIC_EXISTS":
                raise

    def add_partitions(self, name: str, total: int) -> Steps[None]:
        yield from self._call(
            admin.CreatePartitionsRequest(topic=name, partition_count=total), True
        )

    def delete_topic(self, name: str) -> Steps[None]:
        yield from self._call(admin.DeleteTopicRequest(topic=name), True)

    def list_topics(self) -> Steps[list[admin.TopicSummary]]:
        return list((yield from self._pages(admin.ListTopicsRequest())).topics)

    def describe_topic(self, name: str) -> Steps[admin.TopicDescription]:
        request = admin.DescribeTopicRequest(topic=name, include_progress=True)
        return cast(admin.TopicDescription, (yield from self._pages(request)).topic)

    def list_groups(self) -> Steps[list[groups.GroupSummary]]:
        return list((yield from self._pages(groups.ListGroupsRequest())).groups)

    def describe_group(self, group: str) -> Steps[groups.DescribeGroupResponse]:
        return self._pages(groups.DescribeGroupRequest(group_id=group))

    def reset_group(self, group: str, to: Start, topic: str) -> Steps[None]:
        request = groups.ResetGroupOffsetsRequest(
            group_id=group, topic=topic, to=start_position(to)
        )
        results = (yield from self._call(request, True)).results
        for result in results:
            if result.HasField("error"):
                raise _errors.with_outcome(_errors.from_status(result.error), len(results) > 1)

    def delete_group(self, group: str) -> Steps[None]:
        yield from self._call(groups.DeleteGroupRequest(group_id=group), True)
