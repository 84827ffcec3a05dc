package org.steelworks.ops.run.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.run.episode.EnvironmentFault.Kind;
import org.steelworks.ops.run.episode.OpenEnvRetryRule.Decision;
import org.steelworks.ops.run.episode.OpenEnvRetryRule.Facts;
import org.steelworks.ops.run.episode.OpenEnvRetryRule.Fail;
import org.steelworks.ops.run.episode.OpenEnvRetryRule.Retry;

/** The times that docs/reference/environments.md states. */
class OpenEnvRetryRuleTest {
    /** An empty pause means that the batch fails. */
    @ParameterizedTest
    @CsvSource({
        "BROKEN,      1,      0,    0,  1000",
        "BROKEN,      2,      1,    0, 60000",
        "BROKEN,      3,     61,    0,",
        "UNREACHABLE, 1,      0,    0,  1000",
        "UNREACHABLE, 20,    89,    0,  5000",
        "UNREACHABLE, 20,    90,    0,",
        "REFUSED,     1,      0,    0,",
        "REFUSED,     20,    89,    1,  5000",
        "REFUSED,     20,    90,    1,",
        "UNUSABLE,    1,      0,    1,",
        "FULL,        9999, 21599,  0,  2000",
        "FULL,        9999, 21600,  0,",
        "FULL,        9999, 99999,  1000, 2000",
        "FULL,        9999, 100000, 1000,"
    })
    void shouldPauseOrFail(Kind kind, int streak, long streakSeconds, long longestBatchSeconds, Long pauseMs) {
        Facts facts = new Facts(
                new EnvironmentFault(kind, "failed"),
                8,
                kind == Kind.BROKEN ? streak : 0,
                false,
                streak,
                Duration.ofSeconds(streakSeconds),
                Duration.ZERO,
                Duration.ofSeconds(longestBatchSeconds));

        Decision decision = OpenEnvRetryRule.decide(facts, OpenEnvLimits.DEFAULT, 0.5);

        if (pauseMs == null) {
            assertThat(decision).isInstanceOf(Fail.class);
        } else {
            assertThat(decision).isEqualTo(new Retry(Duration.ofMillis(pauseMs)));
        }
    }

    @Test
    void shouldSpreadThePausesOfWorkersWhoseRefusedAttemptsAreSlow() {
        Facts facts = new Facts(
                EnvironmentFault.full(8), 8, 0, false, 30, Duration.ZERO, Duration.ofSeconds(3), Duration.ZERO);

        assertThat(OpenEnvRetryRule.decide(facts, OpenEnvLimits.DEFAULT, 0))
                .isEqualTo(new Retry(Duration.ofSeconds(15)));
        assertThat(OpenEnvRetryRule.decide(facts, OpenEnvLimits.DEFAULT, 1))
                .isEqualTo(new Retry(Duration.ofSeconds(45)));
    }

    @ParameterizedTest
    @CsvSource({"89, 0, false", "90, 0, true", "199, 20, false", "200, 20, true"})
    void shouldWaitLessForAFullServerThatWasSilent(long fullSeconds, long longestBatchSeconds, boolean fails) {
        Facts facts = new Facts(
                EnvironmentFault.full(8),
                8,
                1,
                true,
                30,
                Duration.ofSeconds(fullSeconds),
                Duration.ZERO,
                Duration.ofSeconds(longestBatchSeconds));

        assertThat(OpenEnvRetryRule.decide(facts, OpenEnvLimits.DEFAULT, 0))
                .isInstanceOf(fails ? Fail.class : Retry.class);
    }

    @Test
    void shouldReadTheTimeoutFromItsVariable() {
        OpenEnvLimits limits = OpenEnvLimits.of(Map.of("STEEL_ENVIRONMENT_TIMEOUT", "600"));

        assertThat(List.of(limits.silence(), limits.outage(), limits.ping()))
                .extracting(Duration::toSeconds)
                .containsExactly(600L, 900L, 20L);
        assertThat(OpenEnvLimits.of(Map.of()).silence()).hasSeconds(60);
        assertThatThrownBy(() -> OpenEnvLimits.of(Map.of("STEEL_ENVIRONMENT_TIMEOUT", "10m")))
                .hasMessageStartingWith("STEEL_ENVIRONMENT_TIMEOUT is '10m'");
    }
}
