package org.steelworks.ops.admin.backup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.security.MessageDigest;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import org.steelworks.core.digest.Sha256;

/** The digests of the start of a file. They are read apart from its copy, so that they show a fault of the copy. */
record SourceDigest(long bytes, long crc, String sha256) {
    /** Reads {@code limit} bytes, or fewer if the file has shrunk. */
    static SourceDigest of(FileChannel file, long limit) throws IOException {
        MessageDigest sha = Sha256.digest();
        CRC32 crc = new CRC32();
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(Sha256.BUFFER_BYTES, limit));
        long position = 0;
        while (position < limit) {
            int read = file.read(buffer.clear().limit((int) Math.min(buffer.capacity(), limit - position)), position);
            if (read < 0) {
                break;
            }
            sha.update(buffer.array(), 0, read);
            crc.update(buffer.array(), 0, read);
            position += read;
        }
        return new SourceDigest(position, crc.getValue(), Sha256.hex(sha));
    }

    /** Whether a finished entry has these bytes. */
    boolean matches(ZipEntry entry) {
        return entry.getSize() == bytes && entry.getCrc() == crc;
    }
}
