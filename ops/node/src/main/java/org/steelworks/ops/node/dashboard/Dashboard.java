package org.steelworks.ops.node.dashboard;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpCharsets;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.io.Resources;
import org.steelworks.core.job.JobView;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.jobs.eval.EvalScores;
import org.steelworks.ops.jobs.eval.VerifyFolder;
import org.steelworks.ops.node.dashboard.cluster.ClusterPage;
import org.steelworks.ops.node.dashboard.evaluation.ComparisonCache;
import org.steelworks.ops.node.dashboard.evaluation.ComparisonOptions;
import org.steelworks.ops.node.dashboard.evaluation.ComparisonPage;
import org.steelworks.ops.node.dashboard.experiment.ChartPanels;
import org.steelworks.ops.node.dashboard.experiment.ForkCache;
import org.steelworks.ops.node.dashboard.experiment.GroupPage;
import org.steelworks.ops.node.dashboard.experiment.RunComparisonPage;
import org.steelworks.ops.node.dashboard.experiment.SamplesPage;
import org.steelworks.ops.node.dashboard.job.CompletionsSection;
import org.steelworks.ops.node.dashboard.job.ReportSection;
import org.steelworks.ops.node.dashboard.job.RunEvents;
import org.steelworks.ops.node.dashboard.job.RunPage;
import org.steelworks.ops.node.dashboard.overview.OverviewPage;
import org.steelworks.ops.node.dashboard.page.JobFolder;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.http.Call;
import org.steelworks.ops.node.http.Endpoint;
import org.steelworks.ops.node.http.ErrorCode;
import org.steelworks.ops.node.http.HistoryRoutes;
import org.steelworks.ops.node.http.Problem;
import org.steelworks.ops.node.http.Role;
import org.steelworks.ops.node.http.Router;
import org.steelworks.ops.node.http.RunCurves;
import org.steelworks.ops.node.http.ShownRecipe;
import org.steelworks.ops.node.http.Tokens;
import org.steelworks.ops.node.http.Visibility;
import org.steelworks.ops.node.metrics.OperatorTables;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.ClusterStateSource;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.platform.http.Responses;
import org.steelworks.ops.run.curves.LineChart;
import org.steelworks.ops.run.files.Completions;
import org.steelworks.ops.run.replay.VerifiedPart;
import org.steelworks.ops.run.report.RunReport;

/**
 * The dashboard's routes. Pages are rendered on the server from the same state as the API, and load no external
 * resources. A page refetches itself when the event stream reports a change.
 *
 * <p>Pages require the cookie that is set by signing in with a token. Buttons call the API with the token itself.
 */
public final class Dashboard {

    private static final String CONTENT_SECURITY_POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
                    + " connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

    private static final ContentType CSS = MediaTypes.TEXT_CSS.toContentType(HttpCharsets.UTF_8);
    private static final ContentType SCRIPT = MediaTypes.applicationWithFixedCharset(
                    "javascript", HttpCharsets.UTF_8, "js")
            .toContentType();

    /** The page that signing in may lead to. Its query keeps a shared view. */
    private static final Pattern NEXT_PAGE = Pattern.compile("/(ui/[a-z0-9/-]{1,100})?(\\?[\\w=&%.,+$/-]{1,2000})?");

    private final ClusterStateSource state;
    private final RunCurves curves;
    private final HistoryRoutes history;
    private final ForkCache families = new ForkCache();
    private final Tokens tokens;
    private final boolean tls;
    private final Executor blockingExecutor;
    private final ComparisonCache comparisons = new ComparisonCache();
    private final OperatorTables operators = new OperatorTables();
    private final RunEvents runEvents = new RunEvents();

    /**
     * Creates a node's dashboard.
     *
     * @param curves the metrics cache shared with the API
     * @param tls whether to restrict cookies to TLS
     */
    public Dashboard(
            ActorSystem<?> system,
            ClusterStateSource state,
            RunCurves curves,
            HistoryRoutes history,
            Tokens tokens,
            boolean tls) {
        this.history = history;
        this.state = state;
        this.curves = curves;
        this.tokens = tokens;
        this.tls = tls;
        this.blockingExecutor = system.dispatchers().lookup(DispatcherSelector.blocking());
    }

    public List<Endpoint> endpoints() {
        return List.of(
                Endpoint.get("/", Role.VIEWER, this::overview),
                Endpoint.get("/ui/cluster", Role.VIEWER, this::cluster),
                Endpoint.get("/ui/runs/{id}", Role.VIEWER, this::run),
                Endpoint.get("/ui/runs/{id}/compare", Role.VIEWER, this::compare),
                Endpoint.get("/ui/runs/{id}/group", Role.VIEWER, this::group),
                Endpoint.get(
                        "/ui/runs/{id}/samples",
                        Role.SUBMITTER,
                        call -> history.samples(call)
                                .thenApply(samples -> page(call, 200, SamplesPage.render(Language.of(call), samples)))),
                Endpoint.get("/ui/login", null, call -> completed(loginPage(call, 200, "/", false))),
                Endpoint.post("/ui/login", null, call -> completed(signIn(call))),
                asset("steel.css", "steel.css", CSS),
                asset("steel.js", "steel.js", SCRIPT),
                asset("charts.js", "charts.js", SCRIPT),
                asset("uplot.css", uplot("uPlot.min.css"), CSS),
                asset("uplot.js", uplot("uPlot.iife.min.js"), SCRIPT),
                asset("icon.svg", "icon.svg", MediaTypes.IMAGE_SVG_XML.toContentType()));
    }

    /** Returns the resource name of a file of the chart library. */
    private static String uplot(String file) {
        String version = Resources.properties(Dashboard.class, "/META-INF/maven/org.webjars.npm/uplot/pom.properties")
                .getProperty("version");
        return "/META-INF/resources/webjars/uplot/" + version + "/dist/" + file;
    }

    private static Endpoint asset(String name, String resource, ContentType type) {
        byte[] bytes = Resources.bytes(Dashboard.class, resource);
        HttpResponse response = Responses.bytes(200, type, bytes)
                .removeHeader("Cache-Control")
                .addHeader(RawHeader.create("Cache-Control", "max-age=86400"));
        return Endpoint.get("/ui/" + name, null, call -> completed(response));
    }

    private static CompletionStage<HttpResponse> completed(HttpResponse response) {
        return CompletableFuture.completedFuture(response);
    }

    /**
     * Returns the HTML response for a failed page request: the sign-in page for status 401, and otherwise an error
     * page. Returns empty for other requests.
     */
    public Optional<HttpResponse> problemPage(HttpRequest request, Problem problem, String requestId) {
        String path = request.getUri().path();
        if (!request.method().value().equals("GET") || (!path.equals("/") && !path.startsWith("/ui/"))) {
            return Optional.empty();
        }
        Map<String, String> query = request.getUri().query().toMap();
        Call call = new Call(request, Map.of(), query, null, requestId, new byte[0]);
        HttpResponse page = problem.status() == 401
                ? loginPage(
                        call,
                        401,
                        path
                                + request.getUri()
                                        .rawQueryString()
                                        .map(text -> "?" + text)
                                        .orElse(""),
                        false)
                : page(call, problem.status(), ProblemPage.render(Language.of(call), path, problem, requestId));
        return Optional.of(page);
    }

    private HttpResponse loginPage(Call call, int status, String next, boolean tokenRejected) {
        return page(call, status, LoginPage.render(Language.of(call), tokens.tokenFile(), next, tokenRejected));
    }

    private HttpResponse signIn(Call call) {
        Map<String, String> form = form(call.body());
        String token = form.getOrDefault("token", "").strip();
        String next = form.getOrDefault("next", "/");
        String redirectPath = NEXT_PAGE.matcher(next).matches() ? next : "/";
        if (tokens.byToken(token).isEmpty()) {
            return loginPage(call, 401, redirectPath, true);
        }
        String cookie = Router.COOKIE + "=" + tokens.cookieFor(token) + "; Path=/; HttpOnly; SameSite=Strict"
                + (tls ? "; Secure" : "");
        return HttpResponse.create()
                .withStatus(303)
                .addHeader(RawHeader.create("Location", redirectPath))
                .addHeader(RawHeader.create("Set-Cookie", cookie));
    }

    private static Map<String, String> form(byte[] body) {
        Map<String, String> fields = new HashMap<>();
        for (String pair : new String(body, StandardCharsets.UTF_8).split("&")) {
            int separator = pair.indexOf('=');
            if (separator > 0) {
                try {
                    fields.put(
                            URLDecoder.decode(pair.substring(0, separator), StandardCharsets.UTF_8),
                            URLDecoder.decode(pair.substring(separator + 1), StandardCharsets.UTF_8));
                } catch (IllegalArgumentException e) {
                    throw ErrorCode.MALFORMED.exception(
                            "the form is malformed: " + e.getMessage(), "Use the sign-in page");
                }
            }
        }
        return fields;
    }

    private CompletionStage<ClusterSnapshot> snapshot(Call call) {
        return state.snapshot().thenApply(Visibility.of(call)::shown);
    }

    private CompletionStage<HttpResponse> overview(Call call) {
        return snapshot(call)
                .thenApply(snapshot ->
                        page(call, 200, OverviewPage.render(Language.of(call), snapshot, PageRequest.of(call))));
    }

    private CompletionStage<HttpResponse> cluster(Call call) {
        return snapshot(call)
                .thenApply(snapshot ->
                        page(call, 200, ClusterPage.render(Language.of(call), snapshot, PageRequest.of(call))));
    }

    private CompletionStage<HttpResponse> run(Call call) {
        return snapshot(call).thenCompose(snapshot -> {
            JobView job = findJob(snapshot, call);
            return history.withInputAccess(call, job)
                    .thenComposeAsync(checked -> run(checked, snapshot, job), blockingExecutor);
        });
    }

    private CompletionStage<HttpResponse> run(Call call, ClusterSnapshot snapshot, JobView job) {
        CompletionStage<ShownRecipe> shownRecipe =
                ShownRecipe.await(history.recipeValues(job), job.id(), call.requestId());
        CompletionStage<Completions> shownCompletions = visibleCompletions(call, job);
        return visibleReport(call, job)
                .thenCompose(report -> shownCompletions.thenCombineAsync(
                        shownRecipe,
                        (completions, recipe) ->
                                page(call, 200, runPage(call, snapshot, job, completions, report, recipe)),
                        blockingExecutor));
    }

    /** Completes with null if the run has completions that the caller may not read. They contain its prompts. */
    private CompletionStage<Completions> visibleCompletions(Call call, JobView job) {
        Completions completions = completions(job, CompletionsSection.Options.of(call.query()));
        return completions.step() == 0
                ? CompletableFuture.completedFuture(completions)
                : history.mayReadCompletions(call, job).thenApply(allowed -> allowed ? completions : null);
    }

    private CompletionStage<Optional<ReportSection.Shown>> visibleReport(Call call, JobView job) {
        Optional<RunReport> report =
                job.trains() ? JobFolder.read(job, Optional.empty(), RunReport::read) : Optional.empty();
        return report.isEmpty()
                ? CompletableFuture.completedFuture(Optional.empty())
                : history.mayReadCompletions(call, job)
                        .thenApply(allowed -> Optional.of(new ReportSection.Shown(report.get(), allowed)));
    }

    private String runPage(
            Call call,
            ClusterSnapshot snapshot,
            JobView job,
            Completions completions,
            Optional<ReportSection.Shown> report,
            ShownRecipe recipe) {
        Language language = Language.of(call);
        List<RunEvent> events = Visibility.of(call).isOpen(job)
                ? runEvents.of(job, snapshot)
                : runEvents.withoutFreeText(job, snapshot);
        PageRequest request = PageRequest.of(call);
        return switch (RunKind.ofJob(job.kind())) {
            case EVAL -> RunPage.renderEvaluation(language, job, snapshot, events, scores(job), request);
            case VERIFY -> RunPage.renderVerification(language, job, snapshot, events, verdicts(job), request);
            case PREPARE, PRETRAIN, SFT, DPO, GRPO, PIPELINE ->
                RunPage.render(
                        language,
                        job,
                        snapshot,
                        ChartPanels.Run.of(job, curves),
                        events,
                        job.trains() ? List.of() : operators.of(job.id(), Path.of(job.dir())),
                        recipe,
                        request,
                        completions,
                        report,
                        families.tree(job, snapshot));
        };
    }

    private CompletionStage<HttpResponse> compare(Call call) {
        return snapshot(call)
                .thenCompose(snapshot -> requireQuestions(call, snapshot))
                .thenApplyAsync(
                        snapshot -> {
                            JobView job = findJob(snapshot, call);
                            if (job.trains()) {
                                return page(call, 200, renderRunComparison(call, job, snapshot));
                            }
                            if (!ComparisonPage.isEvaluation(job)) {
                                throw ErrorCode.NO_SUCH_ROUTE.exception(
                                        "the job " + job.id() + " neither trains nor evaluates a model",
                                        "Compare training jobs, or jobs of kind eval");
                            }
                            ComparisonOptions options = ComparisonOptions.of(call.query());
                            return page(
                                    call,
                                    200,
                                    ComparisonPage.render(Language.of(call), job, snapshot, options, comparisons));
                        },
                        blockingExecutor);
    }

    /** A comparison of two evaluations shows their questions and answers. */
    private CompletionStage<ClusterSnapshot> requireQuestions(Call call, ClusterSnapshot snapshot) {
        JobView job = findJob(snapshot, call);
        String otherId = ComparisonPage.isEvaluation(job)
                ? ComparisonOptions.of(call.query()).otherJobId()
                : "";
        return snapshot.jobs().stream()
                .filter(other -> other.id().value().equals(otherId))
                .findFirst()
                .map(other -> history.requireReadable(call, job)
                        .thenCompose(_ -> history.requireReadable(call, other))
                        .thenApply(_ -> snapshot))
                .orElse(CompletableFuture.completedFuture(snapshot));
    }

    private CompletionStage<HttpResponse> group(Call call) {
        return snapshot(call).thenCompose(snapshot -> {
            String group = findJob(snapshot, call).group();
            if (group == null) {
                throw ErrorCode.NO_SUCH_ROUTE.exception(
                        "job " + call.job() + " belongs to no group", "steel submit --sweep makes one");
            }
            List<JobView> jobs = snapshot.jobs().stream()
                    .filter(job -> group.equals(job.group()))
                    .toList();
            List<CompletableFuture<Map<String, String>>> recipes = jobs.stream()
                    .map(job -> history.recipeValues(job).toCompletableFuture())
                    .toList();
            return CompletableFuture.allOf(recipes.toArray(CompletableFuture<?>[]::new))
                    .thenApplyAsync(
                            done -> page(
                                    call,
                                    200,
                                    GroupPage.render(
                                            Language.of(call),
                                            jobs,
                                            recipes.stream()
                                                    .map(CompletableFuture::join)
                                                    .toList(),
                                            curves,
                                            PageRequest.of(call))),
                            blockingExecutor);
        });
    }

    private String renderRunComparison(Call call, JobView job, ClusterSnapshot snapshot) {
        List<JobView> jobs = new ArrayList<>(List.of(job));
        String[] ids =
                call.query().getOrDefault(RunComparisonPage.WITH_PARAMETER, "").split(",", -1);
        if (ids.length >= LineChart.MAX_CURVES) {
            throw ErrorCode.MALFORMED.exception(
                    "there are too many runs for one chart", "Compare at most " + LineChart.MAX_CURVES);
        }
        for (String id : ids) {
            jobs.add(snapshot.jobs().stream()
                    .filter(other -> other.trains() && other.id().value().equals(id))
                    .findFirst()
                    .orElseThrow(() -> ErrorCode.NO_SUCH_ROUTE.exception(
                            "there is no training job '" + id + "' to compare with", "Choose one on the run's page")));
        }
        try {
            return RunComparisonPage.render(
                    Language.of(call), jobs, curves, families.compare(jobs), families.tree(job, snapshot));
        } catch (IOException | RecipeException | FormatException e) {
            throw ErrorCode.HISTORY_REFUSED.exception(e.getMessage(), "Compare jobs that have started");
        }
    }

    private static Map<String, Map<String, Double>> scores(JobView job) {
        return JobFolder.read(job, Map.of(), EvalScores::read);
    }

    private static List<VerifiedPart> verdicts(JobView job) {
        return JobFolder.read(job, List.of(), VerifyFolder::read);
    }

    private static Completions completions(JobView job, CompletionsSection.Options options) {
        return job.trains()
                ? JobFolder.read(
                        job,
                        Completions.NONE,
                        dir -> Completions.read(
                                dir, options.step(), options.verdict(), CompletionsSection.MAX_COMPLETIONS))
                : Completions.NONE;
    }

    private static JobView findJob(ClusterSnapshot snapshot, Call call) {
        return snapshot.jobs().stream()
                .filter(job -> job.id().equals(call.job()))
                .findFirst()
                .orElseThrow(() -> ErrorCode.NO_SUCH_ROUTE.exception(
                        "there is no job " + call.job(), "The overview lists all jobs"));
    }

    private static HttpResponse page(Call call, int status, String html) {
        byte[] bytes = html.getBytes(StandardCharsets.UTF_8);
        HttpResponse response = Responses.bytes(status, ContentTypes.TEXT_HTML_UTF8, bytes)
                .addHeader(RawHeader.create("Content-Security-Policy", CONTENT_SECURITY_POLICY))
                .addHeader(RawHeader.create("X-Frame-Options", "DENY"));
        return call.query().containsKey("lang")
                ? response.addHeader(RawHeader.create(
                        "Set-Cookie",
                        Language.COOKIE + "=" + Language.of(call).tag()
                                + "; Path=/; SameSite=Strict; Max-Age=31536000"))
                : response;
    }
}
