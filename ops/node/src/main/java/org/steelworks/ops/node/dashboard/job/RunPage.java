package org.steelworks.ops.node.dashboard.job;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.job.JobView;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.node.dashboard.cluster.AlertSection;
import org.steelworks.ops.node.dashboard.evaluation.ComparisonPage;
import org.steelworks.ops.node.dashboard.experiment.ChartPanels;
import org.steelworks.ops.node.dashboard.experiment.ForkTree;
import org.steelworks.ops.node.dashboard.experiment.ForksSection;
import org.steelworks.ops.node.dashboard.overview.EventsSection;
import org.steelworks.ops.node.dashboard.overview.JobRows;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageLayout;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.http.ShownRecipe;
import org.steelworks.ops.node.metrics.OperatorCounts;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.RunFacts;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.run.files.Completions;
import org.steelworks.ops.run.replay.VerifiedPart;

/** Chooses the sections of a job's page, and their order. Each section renders itself. */
public final class RunPage {
    private static final int EVENT_ROWS = 12;

    private RunPage() {}

    /**
     * Renders the page of a training, preprocessing or pipeline job.
     *
     * @param events the run's events, newest first
     * @param operators the operator counts of a preprocessing job
     * @param completions the GRPO completions, filtered as {@code request} specifies, or null if the caller may not
     *     read them
     */
    public static String render(
            Language language,
            JobView job,
            ClusterSnapshot snapshot,
            ChartPanels.Run curves,
            List<RunEvent> events,
            List<OperatorCounts.Count> operators,
            ShownRecipe recipe,
            PageRequest request,
            Completions completions,
            Optional<ReportSection.Shown> report,
            ForkTree forkTree) {
        Words words = new Words(language);
        String path = "/ui/runs/" + job.id();
        return new PageLayout(language, path).withCharts(job.name(), html -> {
            new AlertSection(html, words, snapshot, request).renderForJob(job);
            new JobHeader(html, words, job, snapshot, request.permissions())
                    .render(job.trains() ? new TrainingFacts(words).toHtml(curves, recipe.values()) : "");
            if (RunKind.ofJob(job.kind()) == RunKind.PIPELINE) {
                new JobRows(html, words, snapshot).stages(job, request);
                new RecipeSection(html, words).render(job, recipe);
                new EventsSection(html, words, request).render(events, EVENT_ROWS, false);
                return;
            }
            if (!job.trains()) {
                new JobTiles(html, words, job, snapshot).preprocessing();
                new ResultTables(html, words).operators(operators);
                new RecipeSection(html, words).render(job, recipe);
                new EventsSection(html, words, request).render(events, EVENT_ROWS, false);
                return;
            }
            new JobTiles(html, words, job, snapshot).training(curves.latest(), events);
            new ChartPanels(html, words, request.permissions()).render(List.of(curves.with("", recoverySteps(events))));
            report.ifPresent(new ReportSection(html, words)::render);
            new CompletionsSection(html, words)
                    .of(job.id(), CompletionsSection.Options.of(request.query()), completions);
            new CheckpointsSection(html, words).render(curves, recipe.values(), request);
            new RecipeSection(html, words).render(job, recipe);
            new ForksSection(html, words).render(job, forkTree, snapshot, request.permissions());
            new AuditSection(html, words).render(Path.of(job.dir()));
            RunFacts facts = snapshot.runs().get(job.id().value());
            new StepTimeSection(html, words).render(facts == null ? List.of() : facts.times());
            new TimelineSection(html, words).render(events);
            List<WorkerView> workers = snapshot.workers().stream()
                    .filter(worker -> job.id().value().equals(worker.job()))
                    .toList();
            new Sections(html, words).workers(workers, request);
            new EventsSection(html, words, request).render(events, EVENT_ROWS, false);
        });
    }

    /**
     * Renders the page of an evaluation.
     *
     * @param scores the scores by task and metric, or empty if there are none yet
     */
    public static String renderEvaluation(
            Language language,
            JobView job,
            ClusterSnapshot snapshot,
            List<RunEvent> events,
            Map<String, Map<String, Double>> scores,
            PageRequest request) {
        Words words = new Words(language);
        return new PageLayout(language, "/ui/runs/" + job.id()).live(job.name(), html -> {
            new AlertSection(html, words, snapshot, request).renderForJob(job);
            new JobHeader(html, words, job, snapshot, request.permissions()).render("");
            new JobTiles(html, words, job, snapshot).progress("tile.questions", "tile.units.under");
            new ResultTables(html, words).scores(scores);
            ComparisonPage.renderJobPicker(html, words, job, snapshot, "");
            new EventsSection(html, words, request).render(events, EVENT_ROWS, false);
        });
    }

    /**
     * Renders the page of a verification.
     *
     * @param verdicts the verdicts so far, in step order
     */
    public static String renderVerification(
            Language language,
            JobView job,
            ClusterSnapshot snapshot,
            List<RunEvent> events,
            List<VerifiedPart> verdicts,
            PageRequest request) {
        Words words = new Words(language);
        return new PageLayout(language, "/ui/runs/" + job.id()).live(job.name(), html -> {
            new AlertSection(html, words, snapshot, request).renderForJob(job);
            new JobHeader(html, words, job, snapshot, request.permissions()).render("");
            new JobTiles(html, words, job, snapshot).progress("tile.step", "tile.step.under");
            new ResultTables(html, words).verdicts(verdicts);
            new EventsSection(html, words, request).render(events, EVENT_ROWS, false);
        });
    }

    private static List<Long> recoverySteps(List<RunEvent> events) {
        return events.stream()
                .filter(event -> event.recoverySeconds() != null && event.step() != null)
                .map(RunEvent::step)
                .toList();
    }
}
