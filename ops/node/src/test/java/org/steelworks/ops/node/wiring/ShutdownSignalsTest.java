package org.steelworks.ops.node.wiring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import sun.misc.Signal;

class ShutdownSignalsTest {
    @Test
    void shouldThrowWithTheExitCodeAfterASignal() {
        try (ShutdownSignals signals = ShutdownSignals.install()) {
            assertThatCode(signals::throwIfSignalled).doesNotThrowAnyException();

            Signal.raise(new Signal("TERM"));

            ShutdownSignals.ShutdownRequested shutdown = Awaitility.await()
                    .until(
                            () -> catchThrowableOfType(
                                    ShutdownSignals.ShutdownRequested.class, signals::throwIfSignalled),
                            found -> found != null);
            assertThat(shutdown.exitCode()).isEqualTo(143);
        }
    }
}
