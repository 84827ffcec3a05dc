package org.steelworks.ops.cli.cluster;

import java.time.Duration;
import java.util.Objects;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.TimeSpan;
import picocli.CommandLine.Option;

/** The options of {@code steel cert invite} that say how many machines can enrol, until when, and whether they stay. */
final class InvitationLimits {
    private static final int MAX_USES = 100_000;
    private static final int EPHEMERAL_USES = 1000;
    private static final Duration LIFETIME = Duration.ofHours(12);
    /** As long as a certificate, because a fleet replaces its machines for as long as it exists. */
    private static final Duration EPHEMERAL_LIFETIME = Duration.ofDays(3650);
    /** Long enough for a machine to reboot. */
    private static final Duration DISMISS_AFTER = Duration.ofMinutes(10);
    /** Several times the interval at which a node contacts the registry. */
    private static final int MIN_DISMISS_AFTER_SECONDS = 10;

    @Option(
            names = "--uses",
            paramLabel = "N",
            description = "Maximum number of machines that can enrol (default: 1). With --ephemeral: the maximum at one"
                    + " time (default: " + EPHEMERAL_USES + ").")
    private Integer uses;

    @Option(
            names = "--expires",
            paramLabel = "TIME",
            converter = TimeSpan.Converter.class,
            description = "Lifetime of the invitation, such as 30d, 12h, 45m or 90s (default: 12h, or 3650d with"
                    + " --ephemeral). Enrolled machines stay in the cluster.")
    private TimeSpan expires;

    @Option(
            names = "--ephemeral",
            description = "For pods and spot machines. A machine that stays away raises no alert and is dismissed: it"
                    + " loses its certificate, and returns its use and its name.")
    private boolean ephemeral;

    @Option(
            names = "--dismiss-after",
            paramLabel = "TIME",
            converter = TimeSpan.Converter.class,
            description = "With --ephemeral: absence after which a machine is dismissed, at least "
                    + MIN_DISMISS_AFTER_SECONDS + "s (default: 10m).")
    private TimeSpan dismissAfter;

    void validate() {
        CommandFailure.checkRange("--uses", uses(), 1, MAX_USES);
        if (lifetime().isZero()) {
            throw new CommandFailure(CommandFailure.USAGE, "--expires is " + expires + ": give a time such as 12h");
        }
        if (dismissAfter != null && !ephemeral) {
            throw new CommandFailure(CommandFailure.USAGE, "--dismiss-after requires --ephemeral");
        }
        if (dismissAfter != null && dismissAfter.seconds() < MIN_DISMISS_AFTER_SECONDS) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--dismiss-after is " + dismissAfter + ": give at least " + MIN_DISMISS_AFTER_SECONDS + "s");
        }
    }

    int uses() {
        return Objects.requireNonNullElse(uses, ephemeral ? EPHEMERAL_USES : 1);
    }

    Duration lifetime() {
        return orDefault(expires, ephemeral ? EPHEMERAL_LIFETIME : LIFETIME);
    }

    /** Zero unless the invitation is ephemeral. */
    Duration dismissAfter() {
        return orDefault(dismissAfter, ephemeral ? DISMISS_AFTER : Duration.ZERO);
    }

    private static Duration orDefault(TimeSpan span, Duration fallback) {
        return span == null ? fallback : Duration.ofSeconds(span.seconds());
    }
}
