package org.steelworks.data.order;

import java.math.BigInteger;

/**
 * Cuts a set's blocks into {@code samples} equal parts, and reads the block in the middle of each. Any further samples
 * follow in storage order.
 */
record SpreadOrder(long blocks, long samples) implements SampleOrder {
    @Override
    public long blockOf(long sample) {
        if (samples >= blocks || sample >= samples) {
            return sample % blocks;
        }
        return BigInteger.valueOf(2 * sample + 1)
                .multiply(BigInteger.valueOf(blocks))
                .divide(BigInteger.valueOf(2 * samples))
                .longValueExact();
    }
}
