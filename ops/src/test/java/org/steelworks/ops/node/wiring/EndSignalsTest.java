package org.steelworks.ops.node.wiring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import sun.misc.Signal;

class EndSignalsTest {
    @Test
    void shouldEndTheWorkWithTheSignalsExitCodeOnceOneHasCome() {
        try (EndSignals signals = EndSignals.take()) {
            assertThatCode(signals::check).doesNotThrowAnyException();

            Signal.raise(new Signal("TERM"));

            EndSignals.EndAsked asked = Awaitility.await()
                    .until(
                            () -> catchThrowableOfType(EndSignals.EndAsked.class, signals::check),
                            found -> found != null);
            assertThat(asked.exitCode()).isEqualTo(143);
        }
    }
}
