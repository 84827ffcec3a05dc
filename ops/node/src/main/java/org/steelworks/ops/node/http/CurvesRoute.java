package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.platform.http.Responses;
import org.steelworks.ops.run.curves.CurveAxis;
import org.steelworks.ops.run.curves.CurvePoint;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.MetricsIndex;
import org.steelworks.ops.run.history.RecipeColumns;
import org.steelworks.ops.run.scores.ScoreCurve;
import org.steelworks.ops.run.scores.ScoresFile;

/** Serves a range of a run's curves, at a resolution that fits a chart. */
public final class CurvesRoute {
    /** A curve with this prefix has the scores of a task. */
    public static final String SCORE_PREFIX = "eval-";

    private static final int DEFAULT_INTERVALS = 500;
    private static final int MAX_INTERVALS = 2_000;
    private static final int MAX_NAMES = 300;

    /** Seven digits are more than a chart shows, and halve the size of a response. */
    private static final MathContext DIGITS = new MathContext(7);

    private final JobClient jobs;
    private final RunCurves curves;
    private final Executor blocking;

    CurvesRoute(JobClient jobs, RunCurves curves, Executor blocking) {
        this.jobs = jobs;
        this.curves = curves;
        this.blocking = blocking;
    }

    Endpoint endpoint() {
        return Endpoint.get("/api/v1/jobs/{id}/curves", Role.VIEWER, this::get);
    }

    private CompletionStage<HttpResponse> get(Call call) {
        MetricsIndex.Window window = new MetricsIndex.Window(
                axis(call),
                bound(call, "from", Double.NEGATIVE_INFINITY),
                bound(call, "to", Double.POSITIVE_INFINITY),
                (int) call.longQueryParameter("intervals", DEFAULT_INTERVALS, 1, MAX_INTERVALS));
        List<String> names = Stream.of(call.query().getOrDefault("names", "").split(","))
                .filter(name -> !name.isEmpty())
                .distinct()
                .toList();
        if (window.from() > window.to()) {
            throw JsonBody.malformed("the query parameter from is greater than to", "Swap them");
        } else if (names.size() > MAX_NAMES) {
            throw JsonBody.malformed("the query parameter names has too many metrics", "Give at most " + MAX_NAMES);
        }
        return jobs.job(call.job())
                .thenCompose(job -> Futures.supply(blocking, () -> Responses.json(200, body(job, window, names))));
    }

    private static CurveAxis axis(Call call) {
        return Stream.of(CurveAxis.values())
                .filter(axis -> axis.key().equals(call.query().getOrDefault("x", CurveAxis.STEP.key())))
                .findFirst()
                .orElseThrow(
                        () -> JsonBody.malformed("the query parameter x is invalid", "Give step, tokens or seconds"));
    }

    private static double bound(Call call, String name, double fallback) {
        double bound = call.query().containsKey(name)
                ? RecipeColumns.number(call.query().get(name))
                : fallback;
        if (Double.isNaN(bound)) {
            throw JsonBody.malformed(
                    "the query parameter " + name + " is not a number", "Give a position on the x axis");
        }
        return bound;
    }

    private ObjectNode body(JobView job, MetricsIndex.Window window, List<String> names) throws IOException {
        MetricsIndex index = curves.index(job);
        MetricsIndex.Curves found =
                index.curves(window, names.isEmpty() ? MetricNames.of(List.of(index.latest())) : names);
        ObjectNode body =
                JsonNodeFactory.instance.objectNode().put("job", job.id().value());
        body.put("x", window.axis().key()).put("steps_per_interval", found.stepsPerInterval());
        index.omitted().forEach(body.putArray("omitted_metrics")::add);
        ObjectNode all = body.putObject("curves");
        found.points().forEach((name, points) -> put(all.putObject(name), points));
        if (names.isEmpty() || names.stream().anyMatch(name -> name.startsWith(SCORE_PREFIX))) {
            for (ScoreCurve scores : scores(job)) {
                List<CurvePoint> points = scores.points().stream()
                        .map(score -> new CurvePoint(
                                score.step(),
                                index.position(window.axis(), score.step()),
                                score.value(),
                                score.value()))
                        .filter(point -> point.x() >= window.from() && point.x() <= window.to())
                        .toList();
                if (names.isEmpty() || names.contains(SCORE_PREFIX + scores.task())) {
                    put(all.putObject(SCORE_PREFIX + scores.task()), points);
                }
            }
        }
        return body;
    }

    /** Blocks on disk I/O. A link counts as a missing file. */
    public static List<ScoreCurve> scores(JobView job) throws IOException {
        Path dir = Path.of(job.dir());
        return Files.isSymbolicLink(dir.resolve(ScoresFile.FILE)) ? List.of() : ScoreCurve.of(ScoresFile.inForce(dir));
    }

    private static void put(ObjectNode curve, List<CurvePoint> points) {
        ArrayNode steps = curve.putArray("step");
        ArrayNode positions = curve.putArray("x");
        ArrayNode values = curve.putArray("value");
        ArrayNode means = curve.putArray("mean");
        for (CurvePoint point : points) {
            steps.add(point.step());
            positions.add(Math.rint(point.x() * 1e4) / 1e4);
            values.add(rounded(point.value()));
            means.add(rounded(point.mean()));
        }
    }

    private static @Nullable Double rounded(double value) {
        if (value == Math.rint(value) || Double.isNaN(value)) {
            return Double.isFinite(value) ? (Double) value : null;
        }
        return new BigDecimal(value, DIGITS).doubleValue();
    }
}
