package org.steelworks.core.aeron;

import java.util.EnumMap;
import java.util.Map;
import java.util.Random;
import org.steelworks.core.frame.FrameKey;

/** Injects seeded random faults into a link's chunks. Used only on the data-plane thread. */
public final class LossyLink implements LinkFaults {
    private final Random random;
    private final Map<Fault, Double> probabilities;
    private final long delayNs;
    private final Map<Fault, Integer> faultCount = new EnumMap<>(Fault.class);

    /**
     * @param probabilities the probability of each fault, summing to at most 1; other chunks pass unchanged
     * @param delayNs how long delayed chunks are held
     */
    public LossyLink(Random random, Map<Fault, Double> probabilities, long delayNs) {
        this.random = random;
        this.probabilities = new EnumMap<>(probabilities);
        this.delayNs = delayNs;
    }

    @Override
    public Fault faultFor(PeerId peer, FrameKey key, long payloadOffset) {
        Fault fault = sampleFault();
        faultCount.merge(fault, 1, Integer::sum);
        return fault;
    }

    @Override
    public long delayNs() {
        return delayNs;
    }

    /** Returns how many times the fault was injected. */
    public int faultCount(Fault fault) {
        return faultCount.getOrDefault(fault, 0);
    }

    private Fault sampleFault() {
        double remaining = random.nextDouble();
        for (Map.Entry<Fault, Double> entry : probabilities.entrySet()) {
            remaining -= entry.getValue();
            if (remaining < 0) {
                return entry.getKey();
            }
        }
        return Fault.PASS;
    }
}
