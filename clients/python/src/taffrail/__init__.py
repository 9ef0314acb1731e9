# SPDX-License-Identifier: Apache-2.0
"""Client for Taffrail, a distributed log service. `taffrail.aio` has the same names for asyncio."""

from taffrail._client import Client, Delivery, TransactionalProducer, connect
from taffrail._consumer import Consumer, Reader
from taffrail._errors import TaffrailError
from taffrail._records import NewRecord, Record, Stored
from taffrail._settings import Start
from taffrail._transactions import Transaction

__all__ = [
    "Client",
    "Consumer",
    "Delivery",
    "NewRecord",
    "Reader",
    "Record",
    "Start",
    "Stored",
    "TaffrailError",
    "Transaction",
    "TransactionalProducer",
    "connect",
]
