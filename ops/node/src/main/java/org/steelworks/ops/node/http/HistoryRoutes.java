package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Futures;
import org.steelworks.core.io.LruMap;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobView;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.http.Responses;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.history.ForkRequest;
import org.steelworks.ops.run.history.RecipeColumns;
import org.steelworks.ops.run.history.RunQuery;
import org.steelworks.ops.run.history.Sample;
import org.steelworks.ops.run.report.RunReport;

/** Routes that fork a training job and list the samples of its steps. */
public final class HistoryRoutes {

    /** The number of samples per response. Each may be in a different shard, which is read in full. */
    public static final int PAGE_SIZE = 16;

    private static final Set<String> FORK_FIELDS =
            Set.of("at", "set", "skip", "cooldown", "dir", "name", "priority", JsonBody.TIME_LIMIT);

    private static final long INPUT_CHECK_WAIT_MS = 500;
    private static final Duration INPUT_CHECK_LIFETIME = Duration.ofMinutes(2);
    private static final Logger LOG = LoggerFactory.getLogger(HistoryRoutes.class);

    private final JobClient jobs;
    private final SubmitRoute submit;
    private final AccessGuard accessGuard;
    private final Executor blocking;
    private final ChildTasks tasks;
    private final Map<JobId, Map<String, String>> recipeValues = Collections.synchronizedMap(new LruMap<>(1024));
    private final Map<Reader, InputChecks> inputChecks = Collections.synchronizedMap(new LruMap<>(1024));

    private record Reader(JobOwner token, JobId job) {}

    /**
     * @param refused the paths of the requests that the API would refuse. It never fails
     * @param previous what counts as refused until then
     */
    private record InputChecks(CompletableFuture<Set<String>> refused, Set<String> previous, long startedNs) {
        boolean isStale() {
            return refused.isDone() && System.nanoTime() - startedNs > INPUT_CHECK_LIFETIME.toNanos();
        }
    }

    /**
     * One page of a step's samples.
     *
     * @param offset the index of the first sample within the step
     * @param total the number of samples in the step
     * @param lastStep the last step in the run's ledger
     */
    public record Samples(JobView job, long step, int offset, int total, long lastStep, List<Sample> samples) {}

    HistoryRoutes(JobClient jobs, SubmitRoute submit, AccessGuard accessGuard, Executor blocking) {
        this.jobs = jobs;
        this.submit = submit;
        this.accessGuard = accessGuard;
        this.blocking = blocking;
        this.tasks = ChildTasks.of(jobs.system());
    }

    List<Endpoint> endpoints() {
        return List.of(
                Endpoint.post("/api/v1/jobs/{id}/fork", Role.SUBMITTER, this::fork),
                Endpoint.get("/api/v1/jobs/{id}/report", Role.SUBMITTER, this::report),
                Endpoint.get(
                        "/api/v1/jobs/{id}/samples",
                        Role.SUBMITTER,
                        call -> samples(call).thenApply(HistoryRoutes::json)));
    }

    private CompletionStage<HttpResponse> fork(Call call) {
        JsonBody body = JsonBody.of(call).rejectUnknownFields(FORK_FIELDS);
        ForkRequest request = request(body);
        long timeLimit = body.seconds(JsonBody.TIME_LIMIT);
        return jobs.job(call.job())
                .thenCompose(job -> requireForkAccess(call, job, request.modelOverrides()))
                .thenCompose(job -> read(new RunQuery.ForkRecipe(folder(job), request))
                        .thenApply(recipe -> new SubmitRoute.Request(
                                call.header("Idempotency-Key").orElse(null),
                                recipe,
                                "the fork's recipe",
                                Path.of(job.dir()),
                                body.text("dir"),
                                Objects.requireNonNullElse(body.text("name"), job.id() + "@" + request.step()),
                                body.integer("priority", 0),
                                call.principal().owner(),
                                null,
                                0,
                                timeLimit,
                                null)))
                .thenComposeAsync(submission -> submit.submit(call, submission), blocking);
    }

    public static String forkPath(JobView job) {
        return "/api/v1/jobs/" + job.id() + "/fork";
    }

    public static String samplesPath(JobView job) {
        return "/ui/runs/" + job.id() + "/samples";
    }

    /**
     * Returns the call without the permissions to fork a job and to list its samples, as far as the caller may not read
     * its inputs. The checks take child processes, so a page waits only briefly and then uses their previous result.
     * The token that submitted the job has already passed them.
     */
    public CompletionStage<Call> withInputAccess(Call call, JobView job) {
        JobOwner caller = call.principal().owner();
        if (!caller.confined()
                || caller.owns(job)
                || !job.trains()
                || !call.permissions().allows("POST", forkPath(job))) {
            return CompletableFuture.completedFuture(call);
        }
        InputChecks checks = inputChecks.compute(new Reader(caller, job.id()), (reader, last) -> {
            if (last == null) {
                return checkInputs(call, job, Set.of(forkPath(job), samplesPath(job)));
            }
            return last.isStale() ? checkInputs(call, job, last.refused().join()) : last;
        });
        return checks.refused()
                .copy()
                .completeOnTimeout(checks.previous(), INPUT_CHECK_WAIT_MS, TimeUnit.MILLISECONDS)
                .thenApply(refused -> call.with(call.permissions().without(refused)));
    }

    private InputChecks checkInputs(Call call, JobView job, Set<String> previous) {
        CompletionStage<Stream<String>> fork = refusal(forkPath(job), requireForkAccess(call, job, List.of()));
        CompletionStage<Stream<String>> samples = refusal(samplesPath(job), requireDataAccess(call, job));
        return new InputChecks(
                fork.thenCombine(samples, Stream::concat)
                        .thenApply(paths -> paths.collect(Collectors.toSet()))
                        .toCompletableFuture(),
                previous,
                System.nanoTime());
    }

    /** Completes with the path if its check fails. */
    private static CompletionStage<Stream<String>> refusal(String path, CompletionStage<JobView> check) {
        return check.thenApply(allowed -> Stream.<String>empty()).exceptionally(failure -> {
            LOG.debug("A page does not offer {}", path, failure);
            return Stream.of(path);
        });
    }

    private CompletionStage<JobView> requireForkAccess(Call call, JobView job, List<String> modelOverrides) {
        return accessGuard.check(call, () -> job, access -> {
            access.requireRun("job " + job.id(), folder(job));
            if (!modelOverrides.isEmpty()) {
                access.requireOptions(modelOverrides, folder(job));
            }
            return job;
        });
    }

    private static ForkRequest request(JsonBody body) {
        List<String> overrides = list(body, "set", JsonNode::isTextual, "[\"train.optimizer.lr=1e-4\"]").stream()
                .map(JsonNode::textValue)
                .toList();
        List<Long> skip =
                list(body, "skip", node -> node.isIntegralNumber() && node.canConvertToLong(), "[17, 18]").stream()
                        .map(JsonNode::longValue)
                        .toList();
        try {
            return new ForkRequest(body.integer("at"), overrides, skip, body.integer("cooldown", 0));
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

    /**
     * Returns the page of samples selected by the {@code step} and {@code offset} query parameters. Fails unless the
     * caller may read the run's data.
     */
    public CompletionStage<Samples> samples(Call call) {
        long step = call.longQueryParameter("step", 1, 1, Long.MAX_VALUE);
        int offset = (int) call.longQueryParameter("offset", 0, 0, Integer.MAX_VALUE);
        return jobs.job(call.job())
                .thenCompose(job -> requireDataAccess(call, job))
                .thenCompose(job -> read(new RunQuery.SamplePage(folder(job), step, offset, PAGE_SIZE))
                        .thenApply(
                                page -> new Samples(job, step, offset, page.total(), page.lastStep(), page.samples())));
    }

    private CompletionStage<JobView> requireDataAccess(Call call, JobView job) {
        if (!call.principal().owner().confined()) {
            return CompletableFuture.completedFuture(job);
        }
        return read(new RunQuery.DataPaths(folder(job))).thenCompose(paths -> requireDataAccess(call, job, paths));
    }

    private CompletionStage<JobView> requireDataAccess(Call call, JobView job, List<Path> paths) {
        return accessGuard.check(call, () -> job, access -> {
            paths.forEach(path -> access.requireData("the data of job " + job.id(), path));
            return job;
        });
    }

    /** A report quotes held-out examples, so it has the readers of the run's completions. */
    private CompletionStage<HttpResponse> report(Call call) {
        return jobs.job(call.job())
                .thenCompose(job -> call.principal().owner().owns(job)
                        ? CompletableFuture.completedFuture(job)
                        : requireDataAccess(call, job, List.of(folder(job).resolve(TuningRun.FOLDER))))
                .thenCompose(job -> Futures.supply(
                        blocking,
                        () -> Responses.json(
                                200,
                                RunReport.read(folder(job))
                                        .orElseThrow(
                                                () -> ErrorCode.NO_SUCH_FILE.exception(
                                                        "job " + job.id() + " has no report",
                                                        "A job writes one after its last step, if its recipe sets report.minutes"))
                                        .json()
                                        .put("job", job.id().value()))));
    }

    /** Whether the caller submitted a run, or may read its {@link #samples}. False if the check fails. */
    public CompletionStage<Boolean> mayReadCompletions(Call call, JobView job) {
        Tokens.Principal caller = call.principal();
        if (!caller.role().includes(Role.SUBMITTER)) {
            return CompletableFuture.completedFuture(false);
        }
        if (!caller.owner().confined() || caller.owner().owns(job)) {
            return CompletableFuture.completedFuture(true);
        }
        return requireDataAccess(call, job, List.of(folder(job).resolve(TuningRun.FOLDER)))
                .thenApply(allowed -> true)
                .exceptionally(failure -> {
                    LOG.debug("The completions of job {} are hidden from '{}'", job.id(), caller.name(), failure);
                    return false;
                });
    }

    /** Whether the caller may read a job's log and events, which can quote its data. False if the check fails. */
    public CompletionStage<Boolean> mayReadData(Call call, JobView job) {
        if (Visibility.of(call).isOpen(job) || !call.principal().role().includes(Role.SUBMITTER)) {
            return CompletableFuture.completedFuture(Visibility.of(call).isOpen(job));
        }
        return requireDataAccess(call, job, List.of(Path.of(job.dir())))
                .exceptionallyCompose(failure -> RunKind.ofJob(job.kind()) == RunKind.PRETRAIN
                        ? requireDataAccess(call, job)
                        : CompletableFuture.failedFuture(failure))
                .handle((allowed, failure) -> failure == null);
    }

    /** Returns the job, and fails unless the caller {@link #mayReadData may read its data}. */
    public CompletionStage<JobView> requireReadable(Call call, JobView job) {
        return mayReadData(call, job).thenApply(isAllowed -> {
            if (!isAllowed) {
                throw ErrorCode.FORBIDDEN.exception(
                        "the token '" + call.principal().name() + "' may not read the data of job " + job.id()
                                + ", which its log, events and answers can quote",
                        "Use the token that submitted it, or an administrator's");
            }
            return job;
        });
    }

    /** Returns a job's {@link RecipeColumns#valuesOf recipe values}. They are cached, because a live page asks often. */
    public CompletionStage<Map<String, String>> recipeValues(JobView job) {
        Map<String, String> cached = recipeValues.get(job.id());
        return cached != null
                ? CompletableFuture.completedFuture(cached)
                : jobs.recipe(job.id())
                        .thenApplyAsync(
                                text -> {
                                    Map<String, String> values = RecipeColumns.valuesOf(text, Path.of(job.dir()));
                                    // A run decides some keys when it starts.
                                    if (job.step() > 0) {
                                        recipeValues.put(job.id(), values);
                                    }
                                    return values;
                                },
                                blocking);
    }

    private static HttpResponse json(Samples page) {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        body.put("job", page.job().id().value()).put("step", page.step()).put("total", page.total());
        ArrayNode list = body.putArray("samples");
        page.samples().forEach(sample -> list.add(sample.json()));
        return Responses.json(200, body);
    }

    private static Path folder(JobView job) {
        if (!job.trains()) {
            throw ErrorCode.HISTORY_REFUSED.exception(
                    "job " + job.id() + " is of kind " + job.kind() + " and has no steps", "Name a job that trains");
        }
        return Path.of(job.dir());
    }

    private <T> CompletionStage<T> read(RunQuery<T> query) {
        return tasks.start(query).exceptionally(failure -> {
            throw ErrorCode.HISTORY_REFUSED.exception(Futures.message(Futures.cause(failure)), "Nothing was changed");
        });
    }
}
