// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.util.List;
import java.util.function.Consumer;

/** Cluster of three nodes that serves work queues, with its Java client. */
interface QueueProduct extends AutoCloseable {

    /** Queue with three replicas. */
    interface Queue {
        /** Sends a task. {@code done} receives the failure, or null after the acknowledgement. */
        void send(byte[] value, Consumer<Throwable> done);

        /** Returns a new worker with its own connection, which holds up to {@code maxTasks}. */
        Worker worker(int maxTasks) throws Exception;

        /** Deletes the queue with its records. Its workers must be closed. */
        void delete() throws Exception;
    }

    /** Worker for one thread. */
    interface Worker {
        /** Waits briefly for tasks, and returns their values. Empty values are to be ignored. */
        List<byte[]> receive() throws Exception;

        /** Reports that the received tasks are done, and waits for the confirmation. */
        void confirm() throws Exception;

        void close() throws Exception;
    }

    String title();

    /** Creates a queue. Its producer gathers large batches if {@code isBulk}. */
    Queue create(boolean isBulk) throws Exception;

    /** Returns the processes of the nodes. */
    List<ProcessHandle> servers();

    /** Returns the settings of a topic. Bulk has a partition on each node. */
    static Load load(boolean isBulk) {
        return isBulk ? Load.BULK.withFsync().withPartitions(3) : Load.PROMPT;
    }

    @Override
    void close();
}
