package org.steelworks.ops.jobs.prepare;

import java.util.Locale;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.data.clean.flow.PrepareProgress;
import org.steelworks.ops.run.plan.Eta;

/**
 * Estimates a preprocessing job's remaining time. It measures from the first progress report, so work done before a
 * resume does not count.
 */
final class PrepareEta {
    private long firstNs;
    private long firstBytes = -1;

    /** Returns the progress and the estimate at {@code nowNs} of a monotonic clock. */
    JobView.Cleaning estimate(PrepareProgress progress, long nowNs) {
        if (firstBytes < 0) {
            firstBytes = progress.bytesDone();
            firstNs = nowNs;
        }
        long bytesSinceStart = progress.bytesDone() - firstBytes;
        long bytesLeft = progress.bytesTotal() - progress.bytesDone();
        Double secondsLeft =
                bytesSinceStart <= 0 ? null : (Double) ((nowNs - firstNs) / 1e9 / bytesSinceStart * bytesLeft);
        return new JobView.Cleaning(
                progress.bytesDone(),
                progress.bytesTotal(),
                progress.documents(),
                progress.kept(),
                progress.nodes(),
                secondsLeft);
    }

    /** Formats the progress for display. */
    static Reason progressMessage(JobView.Cleaning stats) {
        return ReasonCode.PREPARE_PROGRESS.of(
                String.format(Locale.ROOT, "%.1f", stats.bytesDone() / 1e6),
                String.format(Locale.ROOT, "%.1f", stats.bytesTotal() / 1e6),
                formatCount(stats.documents()),
                formatCount(stats.kept()),
                stats.nodes(),
                stats.secondsLeft() == null
                        ? ReasonCode.TIME_UNKNOWN.of()
                        : ReasonCode.TIME_LEFT.of(Eta.format(stats.secondsLeft())));
    }

    static String formatCount(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }
}
