package org.steelworks.ops.node.dashboard.job;

import java.util.List;
import java.util.Objects;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.StepMetrics;
import org.steelworks.ops.run.plan.Eta;

/** The tiles with a job's current figures. Each kind of job has its own. */
record JobTiles(Html html, Words words, JobView job, ClusterSnapshot snapshot) {
    /** Renders the tiles for progress and remaining time. */
    void progress(String labelKey, String captionKey) {
        Sections sections = open();
        sections.tile(
                words.translate(labelKey),
                Words.count(job.step()),
                words.translate(captionKey, Words.count(job.steps())));
        sections.tile(
                words.translate("tile.left"), Sections.timeLeft(snapshot, job), words.translate("tile.left.under"));
        html.close("dl").close("section");
    }

    void training(StepMetrics last, List<RunEvent> events) {
        String leading = MetricNames.leading(last::has);
        double leadingValue = leading.equals(MetricNames.LOSS) && job.loss() != null ? job.loss() : last.value(leading);
        double tokensPerSecond =
                Objects.requireNonNullElse(job.tokensPerSecond(), last.value(MetricNames.TOKENS_PER_SECOND));
        List<RunEvent> recoveries =
                events.stream().filter(event -> event.recoverySeconds() != null).toList();
        Sections sections = open();
        sections.tile(
                words.translate("tile.step"),
                Words.count(job.step()),
                words.translate("tile.step.under", Words.count(job.steps())));
        sections.tile(
                words.translate("tile.left"), Sections.timeLeft(snapshot, job), words.translate("tile.left.under"));
        sections.tile(words.metric(leading), Words.number(leadingValue, 4), words.translate("tile.metric.under"));
        sections.tile(
                words.translate("tile.rate"), Words.number(tokensPerSecond, 0), words.translate("tile.rate.under"));
        sections.tile(
                words.translate("tile.workers"),
                Integer.toString(job.workers()),
                words.translate("tile.run_workers.under"));
        sections.tile(
                words.translate("tile.generation"),
                Long.toString(job.generation()),
                words.translate("tile.generation.under"));
        sections.tile(
                words.translate("tile.recovery"),
                recoveries.isEmpty() ? "–" : Words.number(recoveries.get(0).recoverySeconds(), 2) + " s",
                words.translate("tile.recovery.under", recoveries.size()));
        sections.tile(
                words.translate("tile.lost_steps"),
                Words.count(job.lostSteps()),
                words.translate("tile.lost_steps.under"));
        html.close("dl").close("section");
    }

    void preprocessing() {
        JobView.Cleaning progress = job.cleaning();
        Sections sections = open();
        sections.tile(
                words.translate("tile.units"),
                Words.count(job.step()),
                words.translate("tile.units.under", Words.count(job.steps())));
        sections.tile(
                words.translate("tile.bytes"),
                progress == null ? "–" : megabytes(progress.bytesDone()),
                words.translate("tile.bytes.under", progress == null ? "–" : megabytes(progress.bytesTotal())));
        sections.tile(
                words.translate("tile.left"),
                progress == null || progress.secondsLeft() == null ? "–" : Eta.format(progress.secondsLeft()),
                words.translate("tile.left.under"));
        sections.tile(
                words.translate("tile.documents"),
                progress == null ? "–" : Words.count(progress.documents()),
                words.translate("tile.documents.under", progress == null ? "–" : Words.count(progress.kept())));
        sections.tile(
                words.translate("tile.nodes"),
                progress == null ? "–" : Integer.toString(progress.nodes()),
                words.translate("tile.nodes.under"));
        html.close("dl").close("section");
    }

    private static String megabytes(long bytes) {
        return Words.number(bytes / 1e6, 1) + " MB";
    }

    private Sections open() {
        html.open("section", "id", "tiles", "data-section", "");
        html.element("h2", words.translate("overview.now"), "class", "quiet").open("dl", "class", "tiles");
        return new Sections(html, words);
    }
}
