-- SPDX-License-Identifier: Apache-2.0

-- The service and the worker may get an order twice, so the key makes the second insert harmless.
CREATE TABLE invoices (id bigint PRIMARY KEY, customer text);
CREATE TABLE shipments (seq bigserial, id bigint PRIMARY KEY, customer text);

-- The sink needs no key, because it changes both tables in one transaction.
CREATE TABLE orders (id bigint, customer text, partition_id int, record_offset bigint);
CREATE INDEX ON orders (partition_id, record_offset);
CREATE TABLE positions (topic text, partition_id int, next_offset bigint, PRIMARY KEY (topic, partition_id));
