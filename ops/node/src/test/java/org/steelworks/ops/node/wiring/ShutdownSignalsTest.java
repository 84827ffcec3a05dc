package org.steelworks.ops.node.wiring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

    @ParameterizedTest
    @CsvSource({"TERM TERM TERM, false", "INT TERM, false", "INT, false", "INT INT, true", "TERM TERM INT, true"})
    void onlyCtrlCCutsAShutdownShort(String names, boolean halts) {
        AtomicBoolean halted = new AtomicBoolean();
        ShutdownSignals signals = new ShutdownSignals(() -> halted.set(true));

        Stream.of(names.split(" ", -1)).map(Signal::new).forEach(signals::onSignal);

        assertThat(halted.get()).isEqualTo(halts);
    }
}
