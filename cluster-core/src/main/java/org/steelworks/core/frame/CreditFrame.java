package org.steelworks.core.frame;

import java.nio.ByteBuffer;
import java.util.Optional;
import org.agrona.concurrent.UnsafeBuffer;
import org.steelworks.core.frame.sbe.CreditDecoder;
import org.steelworks.core.frame.sbe.CreditEncoder;
import org.steelworks.core.frame.sbe.MessageHeaderDecoder;
import org.steelworks.core.frame.sbe.MessageHeaderEncoder;
import org.steelworks.core.leaf.LeafRange;

/**
 * The payload of {@link FrameKind#CREDIT}: a worker's request for the token blocks of a range of steps.
 *
 * @param leaves the worker's leaves in each step
 * @param firstStep the first step, inclusive
 * @param endStep the end step, exclusive
 */
public record CreditFrame(LeafRange leaves, long firstStep, long endStep) {
    /** The encoded size in bytes. */
    static final int LENGTH = MessageHeaderEncoder.ENCODED_LENGTH + CreditEncoder.BLOCK_LENGTH;

    public CreditFrame {
        if (firstStep < 0 || endStep < firstStep) {
            throw new IllegalArgumentException("steps [" + firstStep + ", " + endStep + ") are not a range");
        }
    }

    /** Encodes this payload into a new buffer, ready for reading. */
    public ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(LENGTH);
        new CreditEncoder()
                .wrapAndApplyHeader(new UnsafeBuffer(bytes), 0, new MessageHeaderEncoder())
                .firstStep(firstStep)
                .endStep(endStep)
                .firstLeaf(leaves.from())
                .endLeaf(leaves.to());
        return bytes;
    }

    /** Decodes the buffer's remaining bytes. Returns empty if they are malformed. */
    public static Optional<CreditFrame> decode(ByteBuffer bytes) {
        PayloadBytes payload = PayloadBytes.of(bytes);
        if (!payload.hasHeader(CreditDecoder.SCHEMA_ID, CreditDecoder.TEMPLATE_ID, CreditDecoder.BLOCK_LENGTH)
                || !payload.endsAt(LENGTH)) {
            return Optional.empty();
        }
        CreditDecoder credit = new CreditDecoder().wrapAndApplyHeader(payload.buffer(), 0, new MessageHeaderDecoder());
        int firstLeaf = credit.firstLeaf();
        int endLeaf = credit.endLeaf();
        long firstStep = credit.firstStep();
        long endStep = credit.endStep();
        if (firstLeaf < 0 || endLeaf < firstLeaf || firstStep < 0 || endStep < firstStep) {
            return Optional.empty();
        }
        return Optional.of(new CreditFrame(new LeafRange(firstLeaf, endLeaf), firstStep, endStep));
    }
}
