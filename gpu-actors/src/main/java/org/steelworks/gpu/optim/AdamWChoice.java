package org.steelworks.gpu.optim;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.gpu.tensor.VectorApi;

/** Selects the form of {@link AdamWPass} for this process. All forms give the same bits. Thread-safe. */
public final class AdamWChoice {

    private static final Logger LOG = LoggerFactory.getLogger(AdamWChoice.class);

    /** The scalar form takes about as long for this many elements as compiling the vector form takes. */
    private static final long ELEMENTS_BEFORE_WARM_UP = 1L << 28;

    private static final AtomicLong ELEMENTS = new AtomicLong();
    private static final AtomicBoolean STARTED = new AtomicBoolean();
    private static final CompletableFuture<AdamWPass> BEST = new CompletableFuture<>();

    private AdamWChoice() {}

    /** Returns the best form that is ready. Short runs of small models never pay for the warm-up. */
    static AdamWPass forElements(int count) {
        if (ELEMENTS.addAndGet(count) >= ELEMENTS_BEFORE_WARM_UP) {
            warmUp();
        }
        return BEST.getNow(AdamWPass.SCALAR);
    }

    /** Waits for the warm-up, which takes about a second, and returns the number of lanes. */
    public static int awaitBest() {
        warmUp();
        return BEST.join().lanes();
    }

    /** Starts the warm-up in the background, unless it has started. */
    static void warmUp() {
        if (!STARTED.getAndSet(true)) {
            var unused = VectorApi.whenCompiled("the update", AdamWPass.SCALAR, AdamWChoice::openVectorForm)
                    .whenComplete((pass, error) -> BEST.complete(error == null ? pass : AdamWPass.SCALAR));
        }
    }

    /** Uses reflection, because the build compiles that class after the others. */
    private static AdamWPass openVectorForm() throws ReflectiveOperationException {
        AdamWPass pass = Class.forName(AdamWChoice.class.getPackageName() + ".SimdAdamW")
                .asSubclass(AdamWPass.class)
                .getDeclaredConstructor()
                .newInstance();
        LOG.info("the update uses vectors of {} lanes", pass.lanes());
        return pass;
    }
}
