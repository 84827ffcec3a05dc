package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;

class PhaseTest {
    /** The transitions of the diagram in the protocol's manual. */
    @ParameterizedTest
    @CsvSource({
        "WAITING, WAITING STOPPING RUNNING ENDED",
        "STOPPING, WAITING STOPPING FINDING_BASE JOURNALING ENDED",
        "FINDING_BASE, WAITING STOPPING JOURNALING ENDED",
        "JOURNALING, WAITING STOPPING FORMING ENDED",
        "FORMING, WAITING STOPPING RUNNING ENDED",
        "RUNNING, WAITING STOPPING ENDING ENDED",
        "ENDING, WAITING STOPPING ENDED",
        "ENDED, ''"
    })
    void shouldAllowOnlyTheDocumentedTransitions(Phase from, String next) {
        assertThat(Stream.of(Phase.values())
                        .filter(to -> to.mayFollow(from))
                        .map(Phase::name)
                        .collect(Collectors.joining(" ")))
                .isEqualTo(next);
    }

    @Test
    void shouldRefuseAnotherTransitionAndKeepThePhase() {
        CoordinatorParts run = new CoordinatorParts(
                null, CoordinatorFixture.settings(2), new CoordinatorFixture.Effects(), new RunHistory(0, 0));

        assertThatThrownBy(() -> run.enter(Phase.FORMING, 0))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("WAITING to FORMING");
        assertThat(run.phase()).isEqualTo(Phase.WAITING);
    }
}
