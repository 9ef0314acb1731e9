// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.testsupport.ForwardingFileSystem;
import io.taffrail.testsupport.ForwardingLogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/** Real file system that counts how the bytes of a topic's segments leave them. Thread-safe. */
public final class CountingFiles extends ForwardingFileSystem {
    /** Bytes that were read into the process. */
    public final AtomicLong readBytes = new AtomicLong();

    /** Bytes that the kernel passed to sockets. */
    public final AtomicLong sentBytes = new AtomicLong();

    /** Segments that are open for reading only. */
    public final AtomicLong openForReading = new AtomicLong();

    private final String topic;

    public CountingFiles(String topic) {
        super(new NioFileSystem());
        this.topic = topic;
    }

    @Override
    public LogFile open(Path file, OpenMode mode) throws IOException {
        LogFile opened = super.open(file, mode);
        if (!file.toString().endsWith(".log") || !file.getParent().toString().contains(topic)) {
            return opened;
        }
        int reader = mode == OpenMode.READ ? 1 : 0;
        openForReading.addAndGet(reader);
        return new Counted(opened, reader);
    }

    private final class Counted extends ForwardingLogFile {
        private final int reader;

        Counted(LogFile file, int reader) {
            super(file);
            this.reader = reader;
        }

        @Override
        public int read(long position, ByteBuffer target) throws IOException {
            int count = super.read(position, target);
            readBytes.addAndGet(count);
            return count;
        }

        @Override
        public long transferTo(long position, long count, WritableByteChannel target)
                throws IOException {
            long sent = super.transferTo(position, count, target);
            if (!(target instanceof FileChannel)) {
                (target instanceof SocketChannel ? sentBytes : readBytes).addAndGet(sent);
            }
            return sent;
        }

        @Override
        public void close() throws IOException {
            openForReading.addAndGet(-reader);
            super.close();
        }
    }
}
