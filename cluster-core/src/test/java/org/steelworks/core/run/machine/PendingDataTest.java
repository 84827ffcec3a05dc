package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.DataPlace;

class PendingDataTest {
    private final PendingData data = new PendingData();

    @Test
    void shouldApplyAChangeNoEarlierThanThePreviousOne() {
        data.markPending();
        data.applyPending(9, 2);
        assertThat(data.position()).isEqualTo(new DataPlace(9, 2));
        assertThat(data.hasPending()).isFalse();

        data.markPending();
        assertThat(data.hasPending()).isTrue();
        data.applyPending(4, 5);
        assertThat(data.position()).isEqualTo(new DataPlace(9, 5));
    }

    @Test
    void shouldRecoverOnlyAPositionThatThisJournalCanHaveLedTo() {
        data.recover(new DataPlace(9, 4), false, 3);
        assertThat(data.position()).isEqualTo(new DataPlace(9, 4));
        assertThat(data.hasPending()).isFalse();

        data.recover(new DataPlace(9, 5), true, 3);
        assertThat(data.position()).isEqualTo(DataPlace.NONE);
        assertThat(data.hasPending()).isTrue();
    }
}
