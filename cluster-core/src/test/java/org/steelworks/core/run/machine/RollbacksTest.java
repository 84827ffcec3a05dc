package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.reason.Reason;

class RollbacksTest {
    private static final PendingRollback FIRST = new PendingRollback(4, Reason.plain("first"), List.of());
    private static final PendingRollback SECOND = new PendingRollback(2, Reason.plain("second"), List.of());

    private final Rollbacks rollbacks = new Rollbacks();

    @Test
    void shouldHandOutARecoveredRollbackOnce() {
        rollbacks.recover(FIRST);

        assertThat(rollbacks.due()).isNull();
        assertThat(rollbacks.deferred()).isNull();
        assertThat(rollbacks.takeRecovered()).contains(FIRST);
        assertThat(rollbacks.takeRecovered()).isEmpty();
    }

    @Test
    void shouldHaveNothingToHandOutIfTheFolderRecordsNoRollback() {
        rollbacks.recover(null);

        assertThat(rollbacks.takeRecovered()).isEmpty();
    }

    @Test
    void shouldReplaceADeferredRollbackWithTheOneThatIsDue() {
        rollbacks.deferUntilVote(FIRST);
        assertThat(rollbacks.takeRecovered()).isEmpty();
        assertThat(rollbacks.deferred()).isEqualTo(FIRST);
        assertThat(rollbacks.due()).isNull();

        rollbacks.setDue(SECOND);
        assertThat(rollbacks.takeRecovered()).isEmpty();
        assertThat(rollbacks.deferred()).isNull();
        assertThat(rollbacks.due()).isEqualTo(SECOND);

        rollbacks.clear();
        assertThat(rollbacks.due()).isNull();
    }
}
