package org.steelworks.ops.node.dashboard;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.schedule.TimeLimitRule;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.admin.support.Redaction;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.http.Problem;
import org.steelworks.ops.node.http.ShownRecipe;
import org.steelworks.ops.node.metrics.OperatorCounts;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.RunFacts;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.run.curves.CurveAxis;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.StepMetrics;
import org.steelworks.ops.run.files.Completions;
import org.steelworks.ops.run.history.RecipeLabels;
import org.steelworks.ops.run.plan.Eta;
import org.steelworks.ops.run.replay.VerifiedPart;
import org.steelworks.ops.run.trust.RevocationAdvice;

/** The page of one job: progress, curves, checkpoints, recipe, generations, workers and events. */
final class RunPage {
    private static final int MAX_TIMELINE_EVENTS = 14;
    private static final int EVENT_ROWS = 12;
    private static final int MAX_SOURCES = 3;

    /** The event types that cause or mark a new generation. */
    private static final Set<String> TIMELINE_TYPES = Set.of(
            "joined",
            "lost",
            "expelled",
            "faulty",
            "disputed",
            "generation",
            "recovered",
            "rollback",
            "overdue",
            "non_finite",
            "differs",
            "data_added",
            "data_mixed",
            "feed",
            "chapter",
            "ended",
            "failed");

    private final Words words;
    private final JobView job;
    private final ClusterSnapshot snapshot;
    private final List<RunEvent> events;
    private final Html html;
    private final Sections sections;
    private final Permissions permissions;

    private RunPage(
            Words words,
            JobView job,
            ClusterSnapshot snapshot,
            List<RunEvent> events,
            Html html,
            Permissions permissions) {
        this.permissions = permissions;
        this.words = words;
        this.job = job;
        this.snapshot = snapshot;
        this.events = events;
        this.html = html;
        this.sections = new Sections(html, words);
    }

    /**
     * Renders the page of a training, preprocessing or pipeline job.
     *
     * @param events the run's events, newest first
     * @param operators the operator counts of a preprocessing job
     * @param completions the GRPO completions, filtered as {@code request} specifies, or null if the caller may not
     *     read them
     */
    static String render(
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
            RunPage page = new RunPage(words, job, snapshot, events, html, request.permissions());
            new AlertSection(html, words, snapshot, request).renderForJob(job);
            page.renderHeader(job.trains() ? page.facts(curves, recipe.values()) : "");
            if (RunKind.ofJob(job.kind()) == RunKind.PIPELINE) {
                new JobRows(html, words, snapshot).stages(job, request);
                page.renderRecipe(recipe);
                new EventsSection(html, words, request).render(events, EVENT_ROWS, false);
                return;
            }
            if (!job.trains()) {
                page.preprocessingTiles();
                page.operators(operators);
                page.renderRecipe(recipe);
                new EventsSection(html, words, request).render(events, EVENT_ROWS, false);
                return;
            }
            page.renderTiles(curves.latest());
            page.renderCharts(curves);
            report.ifPresent(new ReportSection(html, words)::render);
            new CompletionsSection(html, words)
                    .of(job.id(), CompletionsSection.Options.of(request.query()), completions);
            new CheckpointsSection(html, words).render(curves, recipe.values(), request);
            page.renderRecipe(recipe);
            new ForksSection(html, words).render(job, forkTree, snapshot, request.permissions());
            new AuditSection(html, words).render(Path.of(job.dir()));
            RunFacts facts = snapshot.runs().get(job.id().value());
            new StepTimeSection(html, words).render(facts == null ? List.of() : facts.times());
            page.renderTimeline();
            List<WorkerView> workers = snapshot.workers().stream()
                    .filter(worker -> job.id().value().equals(worker.job()))
                    .toList();
            page.sections.workers(workers, request);
            new EventsSection(html, words, request).render(events, EVENT_ROWS, false);
        });
    }

    /**
     * Renders the page of an evaluation.
     *
     * @param scores the scores by task and metric, or empty if there are none yet
     */
    static String renderEvaluation(
            Language language,
            JobView job,
            ClusterSnapshot snapshot,
            List<RunEvent> events,
            Map<String, Map<String, Double>> scores,
            PageRequest request) {
        Words words = new Words(language);
        return new PageLayout(language, "/ui/runs/" + job.id()).live(job.name(), html -> {
            RunPage page = new RunPage(words, job, snapshot, events, html, request.permissions());
            new AlertSection(html, words, snapshot, request).renderForJob(job);
            page.renderHeader("");
            page.progressTiles("tile.questions", "tile.units.under");
            page.scores(scores);
            ComparisonPage.renderJobPicker(html, words, job, snapshot, "");
            new EventsSection(html, words, request).render(events, EVENT_ROWS, false);
        });
    }

    /**
     * Renders the page of a verification.
     *
     * @param verdicts the verdicts so far, in step order
     */
    static String renderVerification(
            Language language,
            JobView job,
            ClusterSnapshot snapshot,
            List<RunEvent> events,
            List<VerifiedPart> verdicts,
            PageRequest request) {
        Words words = new Words(language);
        return new PageLayout(language, "/ui/runs/" + job.id()).live(job.name(), html -> {
            RunPage page = new RunPage(words, job, snapshot, events, html, request.permissions());
            new AlertSection(html, words, snapshot, request).renderForJob(job);
            page.renderHeader("");
            page.progressTiles("tile.step", "tile.step.under");
            page.verdicts(verdicts);
            new EventsSection(html, words, request).render(events, EVENT_ROWS, false);
        });
    }

    /** Renders the tiles for progress and remaining time. */
    private void progressTiles(String labelKey, String captionKey) {
        html.open("section", "id", "tiles", "data-section", "");
        html.element("h2", words.translate("overview.now"), "class", "quiet").open("dl", "class", "tiles");
        sections.tile(
                words.translate(labelKey),
                Words.count(job.step()),
                words.translate(captionKey, Words.count(job.steps())));
        sections.tile(
                words.translate("tile.left"), Sections.timeLeft(snapshot, job), words.translate("tile.left.under"));
        html.close("dl").close("section");
    }

    private void verdicts(List<VerifiedPart> verdicts) {
        sections.open("verdicts", words.translate("verdicts.title"));
        Table table = new Table(
                html,
                words.translate("verdicts.title"),
                List.of(
                        words.translate("verdicts.steps"),
                        words.translate("verdicts.base"),
                        words.translate("verdicts.verdict")),
                words.translate("verdicts.none"));
        for (VerifiedPart part : verdicts) {
            String verdictText = words.translate(part.base() == null ? "verdicts.passed_over" : "verdicts.repeat");
            table.row(
                    Long.toString(part.from()),
                    Sections.text(Words.count(part.from()) + " – " + Words.count(part.to())),
                    Sections.text(part.base() == null ? "–" : Words.count(part.base())),
                    part.cause() == null ? Sections.text(verdictText) : words.reason(part.cause()));
        }
        table.end();
        html.close("section");
    }

    private void scores(Map<String, Map<String, Double>> scores) {
        sections.open("scores", words.translate("scores.title"));
        Table table = new Table(
                html,
                words.translate("scores.title"),
                List.of(words.translate("col.task"), words.translate("col.metric"), "#" + words.translate("col.score")),
                words.translate("scores.none"));
        scores.forEach((task, metrics) -> metrics.forEach((metric, value) -> table.row(
                task + " " + metric, Sections.text(task), Sections.text(metric), "#" + Words.number(value, 4))));
        table.end();
        html.close("section");
    }

    /** Returns the HTML that says what a run trains, for how long, and with which result. */
    private String facts(ChartPanels.Run curves, Map<String, String> recipe) {
        Map<String, String> facts = new LinkedHashMap<>();
        RecipeLabels.initialWeights(recipe)
                .map(RunPage::location)
                .or(() -> RecipeLabels.location(recipe, "model.config")
                        .map(config -> location(config) + " " + Sections.text(words.translate("facts.random"))))
                .ifPresent(model -> facts.put(words.translate("facts.model"), model));
        RecipeLabels.location(recipe, FixedRecipeKeys.TEACHER)
                .ifPresent(teacher -> facts.put(words.translate("facts.teacher"), location(teacher)));
        List<String> data = RecipeLabels.sources(recipe.getOrDefault(FixedRecipeKeys.TRAIN_DATA, ""));
        if (!data.isEmpty()) {
            String shown =
                    data.stream().limit(MAX_SOURCES).map(RunPage::location).collect(Collectors.joining(", "));
            String more = Sections.text(words.translate("facts.more", data.size() - MAX_SOURCES));
            facts.put(words.translate("facts.data"), data.size() > MAX_SOURCES ? shown + " " + more : shown);
        }
        if (curves.latest().step() > 0) {
            double seconds =
                    curves.index().position(CurveAxis.SECONDS, curves.latest().step());
            facts.put(words.translate("chart.x.seconds"), Eta.format(seconds));
        }
        curves.validation().ifPresent(name -> curves.index()
                .best(name)
                .ifPresent(best -> facts.put(
                        words.translate("facts.best." + name),
                        Sections.text(words.translate(
                                "facts.at", Words.number(best.value(), 4), Words.count(best.step()))))));
        Html list = new Html().open("dl", "id", "facts");
        facts.forEach((name, value) -> list.open("div")
                .element("dt", name)
                .open("dd")
                .raw(value)
                .close("dd")
                .close("div"));
        return list.close("dl").toString();
    }

    private static String location(String location) {
        String shown = Redaction.redact(location);
        return new Html()
                .element("span", RecipeLabels.shortName(shown), "title", shown)
                .toString();
    }

    private void renderHeader(String factsHtml) {
        html.open("section", "id", "head", "data-section", "", "class", "head");
        html.open("h1")
                .text(job.name())
                .text(" ")
                .raw(words.badge(job, snapshot))
                .close("h1");
        html.open("p", "class", "note");
        html.element("code", job.id().value()).text(" · " + job.kind() + " · ");
        html.element("code", job.dir());
        if (job.owner() != null) {
            html.text(" · " + words.translate("run.owner", job.owner().name()));
        }
        if (job.group() != null) {
            html.text(" · ").element("a", words.translate("group.heading", job.group()), "href", GroupPage.path(job));
        }
        if (job.time() != null) {
            html.text(" · "
                    + words.translate(
                            "run.time",
                            TimeLimitRule.usedText(job.time()),
                            TimeLimitRule.text(job.time().limitSeconds())));
        }
        if (job.exempt()) {
            html.text(" · " + words.translate("run.exempt"));
        }
        if (job.trust() != null && !job.isDoubtful()) {
            html.text(" · ")
                    .element(
                            "span",
                            words.translate("trust." + job.trust().state().key()),
                            "title",
                            words.language().translate(job.trust().reason()));
        }
        html.close("p").raw(factsHtml);
        renderCause();
        renderRevocation();
        new LearningWarnings(html, words).render(job);
        html.open("p", "class", "actions");
        renderActions();
        html.element("a", words.translate("action.log"), "href", path() + "/logs", "class", "button");
        DownloadButton.render(html, words, job, permissions);
        html.close("p").close("section");
    }

    private void renderCause() {
        if (job.reason().isEmpty() && !job.isDoubtful()) {
            return;
        }
        html.open("div", "class", job.state() == JobState.FAILED || job.isDoubtful() ? "reason bad" : "reason")
                .raw(words.cause(job));
        if (job.isDoubtful()) {
            String advice = job.trust().inherited()
                    ? "trust.inherited.do"
                    : job.state().ended() ? "trust.ended.do" : "trust.unfinished.do";
            html.open("div")
                    .element("strong", words.translate("attention.do") + " ")
                    .text(words.translate(advice, job.id()))
                    .close("div");
        }
        html.close("div");
    }

    private void renderRevocation() {
        if (!job.isRevoked()) {
            return;
        }
        RevocationAdvice advice =
                RevocationAdvice.of(job.id().value(), job.trust(), job.state() == JobState.SUCCEEDED, job.step());
        html.open("div", "class", "reason").raw(words.reason(job.trust().reason()));
        renderCommand("trust.revoked.check", advice.check());
        advice.recompute()
                .ifPresentOrElse(
                        command -> renderCommand("trust.revoked.recompute", command),
                        () -> html.element("div", words.translate("trust.revoked.start")));
        html.close("div");
    }

    private void renderCommand(String purpose, String command) {
        html.open("div")
                .text(words.translate(purpose) + " ")
                .element("code", command, "class", "command")
                .close("div");
    }

    private void renderActions() {
        JobState state = job.state();
        if (state == JobState.QUEUED || (state.active() && state != JobState.STOPPING)) {
            Action.post(path() + "/stop", null, words.translate("action.stop"), words.translate("action.stop.sure"))
                    .render(html, permissions.toControl(job));
            if (job.trains()) {
                numericAction(
                        "scale",
                        "workers",
                        words.translate("action.scale"),
                        words.translate("col.workers"),
                        job.workers());
            }
            numericAction(
                    "priority",
                    "priority",
                    words.translate("action.priority"),
                    words.translate("col.priority"),
                    job.priority());
        }
        boolean resumable = state == JobState.STOPPED || state == JobState.FAILED || Action.canRepair(job);
        if (resumable) {
            Action.resume(job, words).render(html, permissions.toControl(job));
        }
        if ((job.trains() && resumable && !Action.needsTime(job))
                || job.cause().arguments().stream().anyMatch(part -> part.is(ReasonCode.CHAPTER_MOVES))) {
            Action.post(
                            path() + "/resume",
                            "{\"new_chapter\":true}",
                            words.translate("action.chapter"),
                            words.translate("action.chapter.sure"))
                    .render(html, permissions.toControl(job));
        }
        if (state.ended()) {
            new Action(
                            "DELETE",
                            path(),
                            null,
                            words.translate("action.delete"),
                            words.translate("action.delete.sure", job.id().value()),
                            null,
                            0)
                    .render(html, permissions.toControl(job));
        }
    }

    private void numericAction(String verb, String name, String label, String field, int value) {
        new Action(
                        "POST",
                        path() + "/" + verb,
                        "{\"" + name + "\":%}",
                        label,
                        null,
                        field,
                        name.equals("workers") ? Math.max(1, value) : value)
                .render(html, permissions.toControl(job));
    }

    private String path() {
        return "/api/v1/jobs/" + job.id();
    }

    private void renderTiles(StepMetrics last) {
        String leading = MetricNames.leading(last::has);
        double leadingValue = leading.equals(MetricNames.LOSS) && job.loss() != null ? job.loss() : last.value(leading);
        double tokensPerSecond =
                Objects.requireNonNullElse(job.tokensPerSecond(), last.value(MetricNames.TOKENS_PER_SECOND));
        List<RunEvent> recoveries =
                events.stream().filter(event -> event.recoverySeconds() != null).toList();
        html.open("section", "id", "tiles", "data-section", "");
        html.element("h2", words.translate("overview.now"), "class", "quiet").open("dl", "class", "tiles");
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

    private void preprocessingTiles() {
        JobView.Cleaning progress = job.cleaning();
        html.open("section", "id", "tiles", "data-section", "");
        html.element("h2", words.translate("overview.now"), "class", "quiet").open("dl", "class", "tiles");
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

    private void operators(List<OperatorCounts.Count> operators) {
        sections.open("operators", words.translate("operators.title"));
        Table table = new Table(
                html,
                words.translate("operators.caption"),
                List.of(
                        words.translate("col.operator"),
                        "#" + words.translate("operators.in"),
                        "#" + words.translate("operators.out"),
                        "#" + words.translate("operators.dropped"),
                        "#" + words.translate("operators.changed"),
                        "#" + words.translate("operators.rate")),
                words.translate("operators.none"));
        for (OperatorCounts.Count count : operators) {
            boolean isReader = count.name().equals(OperatorCounts.READ);
            table.row(
                    count.name(),
                    isReader ? words.translate("operators.read") : Sections.text(count.name()),
                    "#" + Words.count(count.in()),
                    "#" + Words.count(count.out()),
                    "#" + Words.count(count.in() - count.out()),
                    "#" + Words.count(count.changed()),
                    "#" + (count.seconds() <= 0 ? "–" : Words.count(Math.round(count.in() / count.seconds()))));
        }
        table.end();
        html.close("section");
    }

    private static String megabytes(long bytes) {
        return Words.number(bytes / 1e6, 1) + " MB";
    }

    private void renderCharts(ChartPanels.Run curves) {
        List<Long> recoveries = events.stream()
                .filter(event -> event.recoverySeconds() != null && event.step() != null)
                .map(RunEvent::step)
                .toList();
        new ChartPanels(html, words, permissions).render(List.of(curves.with("", recoveries)));
    }

    private void renderRecipe(ShownRecipe recipe) {
        sections.open("recipe", words.translate("recipe.title"));
        Problem problem = recipe.problem();
        if (problem != null) {
            String cause = Redaction.redact(problem.detail());
            html.element("p", words.translate("recipe.failed", job.id(), cause), "class", "reason bad");
            html.element("p", problem.hint());
            if (recipe.requestId() != null) {
                html.element("p", words.translate("problem.id", problem.code(), recipe.requestId()), "class", "note");
            }
            html.close("section");
            return;
        }
        if (recipe.values().isEmpty()) {
            html.element("p", words.translate("recipe.none"), "class", "nothing")
                    .close("section");
            return;
        }
        html.open("details", "id", "recipe-keys")
                .element(
                        "summary",
                        words.translate("recipe.keys", recipe.values().size()));
        String lines = recipe.values().entrySet().stream()
                .map(key -> key.getKey() + ": " + Redaction.redact(key.getValue()))
                .collect(Collectors.joining("\n"));
        html.open("pre").raw(Html.escaped(lines)).close("pre").close("details").close("section");
    }

    /** Renders a timeline of generations and their causes, newest first. */
    private void renderTimeline() {
        sections.open("timeline", words.translate("timeline.title"));
        List<RunEvent> timelineEvents = events.stream()
                .filter(event -> TIMELINE_TYPES.contains(event.type()))
                .toList();
        if (timelineEvents.isEmpty()) {
            html.element("p", words.translate("timeline.none"), "class", "nothing");
        } else {
            html.open("ol", "class", "panel timeline");
            timelineEvents.stream().limit(MAX_TIMELINE_EVENTS).forEach(this::timelineEntry);
            html.close("ol");
        }
        html.close("section");
    }

    private void timelineEntry(RunEvent event) {
        html.open("li").raw(words.eventBadge(event.type()));
        if (event.generation() != null) {
            html.element("strong", words.translate("timeline.generation", event.generation()));
        }
        if (event.step() != null) {
            html.element("span", words.translate("timeline.step", Words.count(event.step())));
        }
        if (event.worker() != null) {
            html.element("span", event.worker());
        }
        if (event.recoverySeconds() != null) {
            html.element(
                    "span",
                    words.translate("events.recovered", Words.number(event.recoverySeconds(), 2)),
                    "class",
                    "fast");
        }
        html.open("span", "class", "when")
                .raw(words.age(event.timeMs()))
                .close("span")
                .close("li");
    }
}
