package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.RunNotice.Type;

class RunNoticeTest {
    @Test
    void shouldKeepFreeTextAndHaveNoRecoveryTime() {
        RunNotice notice = RunNotice.of(Type.LOST, 3, "a/w0", 7, "killed");

        assertThat(notice).isEqualTo(new RunNotice(Type.LOST, 3, "a/w0", 7, Reason.plain("killed"), Double.NaN));
        assertThat(notice.reason()).isEqualTo("killed");
    }
}
