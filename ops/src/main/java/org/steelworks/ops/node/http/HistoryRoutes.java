package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.job.JobView;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.ops.jobs.history.ForkRequest;
import org.steelworks.ops.jobs.history.Sample;
import org.steelworks.ops.jobs.history.StepSamples;
import org.steelworks.ops.jobs.verify.RecordedRun;

/** Forks of a training job, and the samples of its steps. */
public final class HistoryRoutes {

    /** Samples of one answer. Each may be in another shard, which is read in full. */
    public static final int PAGE = 16;

    private static final Set<String> FIELDS = Set.of("at", "set", "skip", "cooldown", "dir", "name", "priority");

    private final JobClient jobs;
    private final SubmitRoute submit;
    private final Confinement confinement;
    private final Executor blocking;

    /**
     * Some samples of a step.
     *
     * @param offset of the first one in the step
     * @param total samples of the step
     * @param lastStep of the run's ledger
     */
    public record Samples(JobView job, long step, int offset, int total, long lastStep, List<Sample> samples) {}

    private interface Reading<T> {
        T of(RecordedRun run) throws IOException;
    }

    HistoryRoutes(JobClient jobs, SubmitRoute submit, Confinement confinement, Executor blocking) {
        this.jobs = jobs;
        this.submit = submit;
        this.confinement = confinement;
        this.blocking = blocking;
    }

    List<Endpoint> endpoints() {
        return List.of(
                Endpoint.post("/api/v1/jobs/{id}/fork", Role.SUBMITTER, this::fork),
                Endpoint.get("/api/v1/jobs/{id}/samples", Role.SUBMITTER, call -> samples(call)
                        .thenApply(HistoryRoutes::json)));
    }

    private CompletionStage<HttpResponse> fork(Call call) {
        JsonBody body = JsonBody.of(call).only(FIELDS);
        ForkRequest request = request(body);
        return jobs.job(call.job())
                .thenCompose(job -> confinement.check(call, () -> job, access -> {
                    access.requireRun("job " + job.id(), folder(job));
                    return job;
                }))
                .thenApplyAsync(
                        job -> new SubmitRoute.Request(
                                call.header("Idempotency-Key").orElse(null),
                                read(job, run -> request.recipe(run).resolvedYaml()),
                                "the fork's recipe",
                                Path.of(job.dir()),
                                body.text("dir"),
                                Objects.requireNonNullElse(body.text("name"), job.id() + "@" + request.step()),
                                body.integer("priority", 0),
                                call.principal().owner()),
                        blocking)
                .thenCompose(asked -> submit.submit(call, asked));
    }

    private static ForkRequest request(JsonBody body) {
        List<String> sets = list(body, "set", JsonNode::isTextual, "[\"train.optimizer.lr=1e-4\"]").stream()
                .map(JsonNode::textValue)
                .toList();
        List<Long> skip =
                list(body, "skip", node -> node.isIntegralNumber() && node.canConvertToLong(), "[17, 18]").stream()
                        .map(JsonNode::longValue)
                        .toList();
        try {
            return new ForkRequest(body.integer("at"), sets, skip, body.integer("cooldown", 0));
        } catch (IllegalArgumentException e) {
            throw ErrorCode.HISTORY_REFUSED.exception(e.getMessage(), "Nothing was submitted");
        }
    }

    private static List<JsonNode> list(JsonBody body, String field, Predicate<JsonNode> valid, String example) {
        JsonNode value = body.path(field);
        List<JsonNode> elements = new ArrayList<>();
        value.forEach(elements::add);
        if (!(value.isArray() || value.isMissingNode() || value.isNull())
                || !elements.stream().allMatch(valid)) {
            throw JsonBody.malformed(
                    "the field " + field + " is not a list of the right type", "Send for example " + example);
        }
        return elements;
    }

    /** The samples that the query's {@code step} and {@code offset} name, if the caller may read the run's data. */
    public CompletionStage<Samples> samples(Call call) {
        long step = call.number("step", 1, 1, Long.MAX_VALUE);
        int offset = (int) call.number("offset", 0, 0, Integer.MAX_VALUE);
        return jobs.job(call.job())
                .thenCompose(job -> confinement.check(call, () -> job, access -> {
                    read(job, StepSamples::paths)
                            .forEach(path -> access.reads().require("the data of job " + job.id(), path));
                    return job;
                }))
                .thenApplyAsync(job -> read(job, run -> samples(job, run, step, offset)), blocking);
    }

    private static Samples samples(JobView job, RecordedRun run, long step, int offset) throws IOException {
        try (StepSamples texts = new StepSamples(run)) {
            List<Long> numbers = texts.numbers(step);
            List<Sample> samples = new ArrayList<>();
            for (long number : numbers.stream().skip(offset).limit(PAGE).toList()) {
                samples.add(texts.sample(number));
            }
            return new Samples(job, step, offset, numbers.size(), run.ledger().lastStep(), samples);
        }
    }

    private static HttpResponse json(Samples found) {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        body.put("job", found.job().id().value()).put("step", found.step()).put("total", found.total());
        ArrayNode list = body.putArray("samples");
        found.samples().forEach(sample -> list.add(sample.json()));
        return Answers.json(200, body);
    }

    private static Path folder(JobView job) {
        if (!job.trains()) {
            throw ErrorCode.HISTORY_REFUSED.exception(
                    "job " + job.id() + " is of kind " + job.kind() + " and has no steps", "Name a job that trains");
        }
        return Path.of(job.dir());
    }

    private static <T> T read(JobView job, Reading<T> reading) {
        try (RecordedRun run = RecordedRun.open(folder(job))) {
            return reading.of(run);
        } catch (IOException | IllegalArgumentException | RecipeException | FormatException e) {
            throw ErrorCode.HISTORY_REFUSED.exception(e.getMessage(), "Nothing was changed");
        }
    }
}
