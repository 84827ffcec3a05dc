package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.steelworks.data.read.input.DisplayName;

/** The header of llm.c's token files: 256 little-endian int32, which begin with a magic number, a version and a count. */
final class LlmcHeader {
    private static final int BYTES = 1024;
    private static final int GPT2_MAGIC = 20240520;
    private static final int GPT2_VERSION = 1;
    private static final int LLAMA3_MAGIC = 20240801;
    private static final int LLAMA3_VERSION = 7;

    private LlmcHeader() {}

    static boolean isStartOfFile(ByteBuffer start) {
        return start.remaining() >= Integer.BYTES && (start.getInt(0) == GPT2_MAGIC || start.getInt(0) == LLAMA3_MAGIC);
    }

    static TokenArray read(Path file) throws IOException {
        ByteBuffer header = TokenFormat.start(file, BYTES);
        if (header.remaining() < BYTES) {
            throw InvalidTokens.wrongSize(file, header.remaining(), BYTES, "llm.c's header has 256 numbers");
        }
        boolean gpt2 = header.getInt(0) == GPT2_MAGIC;
        int version = gpt2 ? GPT2_VERSION : LLAMA3_VERSION;
        if (header.getInt(4) != version) {
            throw new InvalidTokens(DisplayName.of(file) + ", byte 4: llm.c's format version " + header.getInt(4)
                    + " is not known, expected " + version + "; save the ids with numpy.save");
        }
        return new TokenArray(file, TokenFormat.LLM_C, gpt2 ? IdType.UINT16 : IdType.UINT32, BYTES, header.getInt(8))
                .requireSize();
    }
}
