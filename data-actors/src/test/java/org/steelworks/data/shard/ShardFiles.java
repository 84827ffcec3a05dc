package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.data.shard.format.ShardHeader;
import org.steelworks.data.shard.format.TokenType;

/** Writes shard files for tests directly from token IDs, without running the packer. */
public final class ShardFiles {
    private ShardFiles() {}

    /** Writes a shard of consecutive token IDs, starting at {@code firstId}. */
    public static Path writeConsecutive(Path file, TokenType type, int firstId, int tokenCount) throws IOException {
        int[] ids = new int[tokenCount];
        for (int i = 0; i < tokenCount; i++) {
            ids[i] = firstId + i;
        }
        return write(file, type, ids);
    }

    public static Path write(Path file, TokenType type, int... ids) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(ShardHeader.BYTES + ids.length * type.bytes())
                .order(ByteOrder.LITTLE_ENDIAN);
        bytes.put(new ShardHeader(type, ids.length).encode());
        for (int id : ids) {
            type.put(bytes, id);
        }
        Files.createDirectories(file.getParent());
        return Files.write(file, bytes.array());
    }
}
