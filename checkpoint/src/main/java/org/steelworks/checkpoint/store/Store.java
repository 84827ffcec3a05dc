package org.steelworks.checkpoint.store;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * File storage under one root. Paths are relative and use {@code /}, and the empty path is the root. A file's content
 * is durable after {@link Output#sync}. Its creation or renaming is durable after {@link #syncFolder} on its parent.
 */
public interface Store {
    /** A file open for appending. Not thread-safe. */
    interface Output extends Closeable {
        /** Writes everything between position and limit, advancing the position. */
        void write(ByteBuffer bytes) throws IOException;

        /** Bytes in the file. */
        long size();

        /** Forces all content to the disk. */
        void sync() throws IOException;
    }

    /** A file being read. Positioned reads may come from several threads. */
    interface Input extends Closeable {
        /** Bytes in the file when it was opened. */
        long size();

        /** Fills {@code out} up to its limit from {@code position} on; end of file before that is an error. */
        void read(long position, ByteBuffer out) throws IOException;
    }

    /** Creates a file, replacing any of that name. Open writers keep writing to the replaced file. */
    Output create(String path) throws IOException;

    /**
     * Truncates a file to {@code size} bytes and opens it for appending. Creates a missing file if {@code size} is 0.
     */
    Output append(String path, long size) throws IOException;

    Input open(String path) throws IOException;

    /** Returns whether a file or folder exists. */
    boolean exists(String path) throws IOException;

    /** Returns the sorted names in a folder, or an empty list if the folder is missing. */
    List<String> list(String folder) throws IOException;

    /** Creates a folder and its parents, unless they exist. */
    void makeFolder(String folder) throws IOException;

    /** Renames atomically. A file replaces an existing file, but a folder's new name must not exist. */
    void rename(String from, String to) throws IOException;

    /** Deletes a file or folder recursively, if it exists. */
    void delete(String path) throws IOException;

    /** Fsyncs a folder's directory entries. */
    void syncFolder(String folder) throws IOException;

    /** Formats a path for user-facing messages. */
    String describe(String path);
}
