package org.steelworks.core.reward;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.steelworks.core.digest.Digest128;

/**
 * Names a micro-batch in the {@link ReplyRecord}.
 *
 * @param samples the digest of the micro-batch's samples and of their indices in the run
 */
public record ReplyKey(long step, Digest128 samples) {
    /** @param samples the concatenated samples */
    public static ReplyKey of(long step, long[] sampleIndices, int[] samples) {
        ByteBuffer bytes = ByteBuffer.allocate(sampleIndices.length * Long.BYTES + samples.length * Integer.BYTES);
        Arrays.stream(sampleIndices).forEach(bytes::putLong);
        Arrays.stream(samples).forEach(bytes::putInt);
        return new ReplyKey(step, Digest128.of(bytes.flip()));
    }
}
