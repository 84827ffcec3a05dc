package org.steelworks.ops.transfer.download;

import java.io.Closeable;
import java.io.IOException;

/** An open archive of a job's files. Thread-safe. */
interface Archive extends Closeable {
    DownloadProtocol.Opened metadata();

    /** The block that starts at {@code offset}. */
    byte[] block(long offset) throws IOException;
}
