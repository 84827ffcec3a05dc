package org.steelworks.gpu.optim;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.gpu.tensor.VectorChoice;

/** Selects the form of {@link AdamWPass} for this process. All forms give the same bits. Thread-safe. */
public final class AdamWChoice {

    private static final Logger LOG = LoggerFactory.getLogger(AdamWChoice.class);

    private static final VectorChoice<AdamWPass> CHOICE =
            new VectorChoice<>("the update", AdamWPass.SCALAR, AdamWChoice::openVectorForm, 1L << 28);

    private AdamWChoice() {}

    /** Returns the best form that is ready. */
    static AdamWPass forElements(int count) {
        return CHOICE.forElements(count);
    }

    /** Waits for the warm-up, which takes about a second, and returns the number of lanes. */
    public static int awaitBest() {
        return CHOICE.awaitBest().lanes();
    }

    /** Starts the warm-up in the background, unless it has started. */
    static void warmUp() {
        CHOICE.warmUp();
    }

    private static AdamWPass openVectorForm() throws ReflectiveOperationException {
        AdamWPass pass = VectorChoice.create(AdamWPass.class, "SimdAdamW");
        LOG.info("the update uses vectors of {} lanes", pass.lanes());
        return pass;
    }
}
