package org.steelworks.ops.transfer.upload;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.security.MessageDigest;
import org.steelworks.core.digest.Sha256;
import org.steelworks.ops.transfer.upload.UploadRefused.Reason;

/**
 * Receives one uploaded file. An interrupted transfer keeps the bytes received so far. A hash mismatch or a full disk
 * truncates the file.
 *
 * @param channel the partial file, locked by the caller
 */
record IncomingFile(FileChannel channel, String sha256, long bytes, SpaceCheck space, long checkIntervalBytes) {
    static final long SPACE_CHECK_INTERVAL_BYTES = 64 << 20;

    /** Fails unless the disk has room for that many more bytes. */
    interface SpaceCheck {
        void require(long bytes) throws IOException;
    }

    /** Appends the rest of the content, checks the hash of the whole file and forces it to the disk. */
    void complete(InputStream remainingContent) throws IOException {
        try {
            // A resumed file is hashed after the transfer, because hashing its existing part first would leave the
            // connection idle.
            MessageDigest digest = channel.size() == 0 ? Sha256.digest() : null;
            append(remainingContent, digest);
            String actualHash = digest == null ? Sha256.of(channel, read -> {}) : Sha256.hex(digest);
            if (!actualHash.equals(sha256)) {
                throw new UploadRefused(
                        Reason.WRONG_CONTENT,
                        "the bytes that arrived have the SHA-256 " + actualHash + " instead of " + sha256
                                + ", and were discarded",
                        "If the file changed while it was sent, submit again");
            }
            channel.force(true);
        } catch (IOException e) {
            if (!(e instanceof UploadRefused refused && refused.reason() == Reason.BROKEN_OFF)) {
                channel.truncate(0);
            }
            throw e;
        }
    }

    private void append(InputStream remainingContent, MessageDigest digest) throws IOException {
        byte[] buffer = new byte[Sha256.BUFFER_BYTES];
        long position = channel.size();
        long nextSpaceCheck = position;
        while (position < bytes) {
            if (position >= nextSpaceCheck) {
                space.require(bytes - position);
                nextSpaceCheck = position + checkIntervalBytes;
            }
            int read = read(remainingContent, buffer, position);
            if (digest != null) {
                digest.update(buffer, 0, read);
            }
            for (ByteBuffer piece = ByteBuffer.wrap(buffer, 0, read); piece.hasRemaining(); ) {
                position += channel.write(piece, position);
            }
        }
    }

    private int read(InputStream remainingContent, byte[] buffer, long position) throws UploadRefused {
        String cause = "the body ended";
        try {
            int read = remainingContent.read(buffer, 0, (int) Math.min(buffer.length, bytes - position));
            if (read >= 0) {
                return read;
            }
        } catch (IOException e) {
            cause = e.getMessage();
        }
        throw new UploadRefused(
                Reason.BROKEN_OFF,
                "the transfer was interrupted after " + position + " of " + bytes + " bytes: " + cause,
                "Send the rest from that offset");
    }
}
