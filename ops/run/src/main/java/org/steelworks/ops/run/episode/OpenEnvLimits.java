package org.steelworks.ops.run.episode;

import java.time.Duration;
import java.util.Map;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.ScoringProgram;

/**
 * The limits of an {@link OpenEnv} client. The other times derive from {@code silence} and {@code pause}.
 *
 * @param silence the minimum time for which a server may be silent
 * @param pause the first pause after a failure
 * @param full the minimum time for which a server may be full. It only ends the wait for sessions that are never released
 * @param messageBytes the maximum size of a server's message in UTF-8
 */
public record OpenEnvLimits(Duration silence, Duration pause, Duration full, int messageBytes) {
    public static final OpenEnvLimits DEFAULT =
            new OpenEnvLimits(ScoringProgram.DEFAULT_TIMEOUT, Duration.ofSeconds(1), Duration.ofHours(6), 16 << 20);

    /** Replaces the default of {@code silence}, in seconds. */
    static final String VARIABLE = "STEEL_ENVIRONMENT_TIMEOUT";

    /** @throws RewardFailed if the variable is invalid */
    static OpenEnvLimits of(Map<String, String> variables) {
        String seconds = variables.getOrDefault(VARIABLE, "").strip();
        if (seconds.isEmpty()) {
            return DEFAULT;
        }
        if (!seconds.matches("[1-9][0-9]{0,5}")) {
            throw new RewardFailed(VARIABLE + " is '" + EnvironmentFault.quote(seconds)
                    + "': give a whole number of seconds from 1 to 999999, or unset it");
        }
        Duration silence = Duration.ofSeconds(Long.parseLong(seconds));
        return DEFAULT.withSilence(silence).withPause(min(silence.dividedBy(60), DEFAULT.pause()));
    }

    public OpenEnvLimits withSilence(Duration newSilence) {
        return new OpenEnvLimits(newSilence, pause, full, messageBytes);
    }

    public OpenEnvLimits withPause(Duration newPause) {
        return new OpenEnvLimits(silence, newPause, full, messageBytes);
    }

    /** How long a server may be unreachable: 90 s by default, which covers a restart. */
    Duration outage() {
        return silence.multipliedBy(3).dividedBy(2);
    }

    /** How long the server gets to confirm the end of its sessions: 2 s by default. */
    Duration release() {
        return min(silence.dividedBy(30), Duration.ofSeconds(2));
    }

    /** The time between pings: 20 s by default. Proxies often close a connection after an idle minute. */
    Duration ping() {
        return pause().multipliedBy(20);
    }

    /** The silence after which the user learns what the run waits for: 10 s by default. */
    Duration notice() {
        return pause().multipliedBy(10);
    }

    static Duration min(Duration a, Duration b) {
        return a.compareTo(b) <= 0 ? a : b;
    }

    static Duration max(Duration a, Duration b) {
        return a.compareTo(b) >= 0 ? a : b;
    }
}
