package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Piece;

/** Reads a file of an upload from another control node, piece by piece. */
final class RemoteUpload extends InputStream {
    private final ActorSystem<?> system;
    private final ActorRef<UploadProtocol.ToHost> host;
    private final UploadId upload;
    private final String path;
    private long nextOffset;
    private ByteBuffer chunk = ByteBuffer.allocate(0);

    /** @param path empty for the manifest */
    RemoteUpload(ActorSystem<?> system, ActorRef<UploadProtocol.ToHost> host, UploadId upload, String path, long from) {
        this.system = system;
        this.host = host;
        this.upload = upload;
        this.path = path;
        this.nextOffset = from;
    }

    /** Fetches the next chunk if the buffer is empty. Returns false at the end of the file. */
    boolean hasMore() throws IOException {
        if (!chunk.hasRemaining()) {
            Piece response = RemoteFolder.<UploadProtocol.ToHost, Piece>ask(
                    system, host, reply -> new UploadProtocol.Read(upload, path, nextOffset, reply));
            if (!response.failure().isEmpty()) {
                throw new IOException(response.failure());
            }
            chunk = ByteBuffer.wrap(response.bytes());
            nextOffset += chunk.remaining();
        }
        return chunk.hasRemaining();
    }

    @Override
    public int read() throws IOException {
        return hasMore() ? Byte.toUnsignedInt(chunk.get()) : -1;
    }

    @Override
    public int read(byte[] buffer, int offset, int maxBytes) throws IOException {
        if (maxBytes > 0 && !hasMore()) {
            return -1;
        }
        int length = Math.min(maxBytes, chunk.remaining());
        chunk.get(buffer, offset, length);
        return length;
    }
}
