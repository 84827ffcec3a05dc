package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.OptionalDouble;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;

/** Tests the score of a run that starts at or beyond its sweep's round at step 30. */
class HaltTest extends RecoveryFixture {
    /** Starts from a checkpoint whose validation loss is 2. */
    private void startFrom(long step, OptionalDouble recorded) {
        machine = new CoordinatorMachine(
                recipe().build().withRounds(List.of(30L, 60L), 30, recorded), effects, step, step);
        reach(Phase.FINDING_BASE);
        findBase(Base.checkpoint(step, step, "step-" + step));
        enterPlannedGeneration();
        finishLastStep(null, new ValidationLosses(0, List.of(new ValidationLosses.Batch(2, 1))));
    }

    @Test
    void shouldValidateAgainAtTheRound() {
        startFrom(30, OptionalDouble.of(5));
        assertThat(machine.departures().haltValidation()).hasValue(2);
    }

    /** A journal from a backup may not know that the round has kept the run. */
    @ParameterizedTest
    @ValueSource(longs = {60, 100})
    void shouldTakeTheRecordedValidationBeyondTheRound(long step) {
        startFrom(step, OptionalDouble.of(5));
        assertThat(machine.departures().haltValidation()).hasValue(5);
        assertThat(effects.log).endsWith(new PortCall.Ended(step, false));
    }

    @Test
    void shouldNeverTakeTheValidationOfALaterStep() {
        startFrom(60, OptionalDouble.empty());
        assertThat(effects.log).endsWith(new PortCall.Failed(ReasonCode.HALVING_UNSCORED.of(30, 60)));
    }
}
