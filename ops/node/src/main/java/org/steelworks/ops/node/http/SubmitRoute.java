package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.slf4j.LoggerFactory;
import org.steelworks.core.halving.SweepPoint;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.reward.EnvironmentUrl;
import org.steelworks.ops.node.access.AllowedRecipe;
import org.steelworks.ops.platform.http.Responses;

/**
 * Submits a recipe as a job, after checking that the caller's token may use its files and that they exist.
 *
 * @param nodeDir the folder against which relative paths of inline recipes are resolved
 */
record SubmitRoute(
        JobClient jobs, Path nodeDir, RecipeCheck check, AccessGuard confinement, Executor blockingExecutor) {
    private static final Set<String> FIELDS =
            Set.of("recipe", "folder", "dir", "name", "priority", "group", "trial", "halving", JsonBody.TIME_LIMIT);
    private static final List<String> POINT_FIELDS =
            List.of("sweep", "factor", "index", "points", "setting", "settings");
    private static final int MAX_TRIAL_JOBS = 10_000;

    /** A submit may wait for several child processes. Clients wait for 60 s. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(55);

    /** A submission as the caller sent it, with the recipe's text. */
    record Request(
            String key,
            String text,
            String recipeName,
            Path folder,
            String dir,
            String name,
            int priority,
            JobOwner owner,
            String group,
            int trialJobs,
            long timeLimitSeconds,
            SweepPoint halving) {
        AllowedRecipe unrestricted() {
            return new AllowedRecipe(folder, null);
        }

        JobScheduler.Submit submit(AllowedRecipe allowed, ActorRef<JobAnswer> replyTo) {
            return new JobScheduler.Submit(
                    key,
                    text,
                    recipeName,
                    allowed.folder().toString(),
                    dir,
                    name,
                    priority,
                    owner,
                    allowed.inputs(),
                    group,
                    trialJobs,
                    timeLimitSeconds,
                    halving,
                    replyTo);
        }
    }

    CompletionStage<HttpResponse> submit(Call call) {
        JsonBody body = JsonBody.of(call).rejectUnknownFields(FIELDS);
        String recipe = body.text("recipe");
        if (recipe == null || recipe.isBlank()) {
            throw JsonBody.malformed(
                    "the field recipe is missing", "Give a recipe's text, or the absolute path of one");
        }
        boolean isText = recipe.indexOf('\n') >= 0;
        Path file = isText ? null : JsonBody.absolute(recipe);
        String folder = body.text("folder");
        Path base = folder != null ? JsonBody.absolute(folder) : isText ? nodeDir : parent(file);
        String key = call.header("Idempotency-Key").orElse(null);
        String recipeName = isText ? "recipe" : file.toString();
        String dir = body.text("dir");
        String name = body.text("name");
        int priority = body.integer("priority", 0);
        JobOwner owner = call.principal().owner();
        String group = body.text("group");
        int trialJobs = body.integer("trial", 0);
        long timeLimit = body.seconds(JsonBody.TIME_LIMIT);
        if (trialJobs < 0 || trialJobs > MAX_TRIAL_JOBS) {
            throw JsonBody.malformed(
                    "the field trial is " + trialJobs, "Give a number of jobs from 0 to " + MAX_TRIAL_JOBS);
        }
        SweepPoint halving = sweepPoint(body.path("halving"));
        CompletionStage<String> text = isText
                ? CompletableFuture.completedFuture(recipe)
                : confinement.check(call, () -> recipeText(file), access -> access.recipeText(file));
        return text.thenCompose(recipeText -> submit(
                call,
                new Request(
                        key,
                        recipeText,
                        recipeName,
                        base,
                        dir,
                        name,
                        priority,
                        owner,
                        group,
                        trialJobs,
                        timeLimit,
                        halving)));
    }

    /** Tells a client whether a submission could use a reward command and an environment. It grants nothing. */
    CompletionStage<HttpResponse> checkAccess(Call call) {
        JsonBody body = JsonBody.of(call).rejectUnknownFields(Set.of("reward_command", "environment"));
        List<String> command = body.texts("reward_command");
        Optional<String> environment =
                Optional.ofNullable(body.text("environment")).map(SubmitRoute::environmentUrl);
        HttpResponse allowed = HttpResponse.create().withStatus(204);
        return confinement.check(call, () -> allowed, access -> {
            access.requireListed(command, environment);
            return allowed;
        });
    }

    private static String environmentUrl(String text) {
        try {
            return EnvironmentUrl.parse(text);
        } catch (IllegalArgumentException e) {
            throw JsonBody.malformed("the field environment " + e.getMessage(), "Correct the URL");
        }
    }

    /** Returns null if the field is absent. The scheduler checks the values. */
    private static SweepPoint sweepPoint(JsonNode field) {
        if (field.isMissingNode() || field.isNull()) {
            return null;
        }
        if (!field.path("sweep").isTextual()) {
            throw JsonBody.malformed(
                    "the field halving is not an object with the string sweep", "Give all of " + POINT_FIELDS);
        }
        JsonBody point = new JsonBody(field).rejectUnknownFields(Set.copyOf(POINT_FIELDS));
        return new SweepPoint(
                point.text("sweep"),
                point.integer("factor"),
                point.integer("index"),
                point.integer("points"),
                point.integer("setting"),
                point.integer("settings"));
    }

    /**
     * Submits a job. A repeated submission returns the existing job, even if its files are gone or the token may no
     * longer read them.
     */
    CompletionStage<HttpResponse> submit(Call call, Request request) {
        call.setTimeout(RESPONSE_TIMEOUT);
        return jobs.findByIdempotencyKey(request.key(), replyTo -> request.submit(request.unrestricted(), replyTo))
                .thenCompose(priorSubmission -> {
                    if (priorSubmission.orElse(null) instanceof JobAnswer.Accepted existing) {
                        return CompletableFuture.completedFuture(
                                accepted(existing, new RecipeCheck.Result(List.of(), List.of())));
                    }
                    return authorize(call, request)
                            .exceptionally(refusal -> {
                                throw priorSubmission.isPresent() && !isTemporary(refusal)
                                        ? Problem.of((JobAnswer.Refused) priorSubmission.get())
                                                .exception()
                                        : new CompletionException(Futures.cause(refusal));
                            })
                            .thenComposeAsync(
                                    allowed -> send(request, allowed, priorSubmission.isPresent()), blockingExecutor);
                });
    }

    /**
     * Checks that the caller's token may use everything that the recipe refers to. None of those resources is opened
     * before this check passes.
     */
    private CompletionStage<AllowedRecipe> authorize(Call call, Request request) {
        return confinement.check(call, request::unrestricted, access -> {
            confinement.requirePriority(call, request.priority());
            return access.requireRecipe(
                    request.text(), request.recipeName(), request.folder(), jobFolder(request.dir()));
        });
    }

    private static boolean isTemporary(Throwable failure) {
        return Futures.cause(failure) instanceof ProblemException refused
                && refused.problem().status() == 503;
    }

    private static Path jobFolder(String dir) {
        if (dir != null && !dir.startsWith("/")) {
            throw JsonBody.malformed("dir '" + dir + "' is relative", "Give an absolute path");
        }
        return dir == null ? null : JsonBody.absolute(dir);
    }

    /**
     * @param knownKey whether a job already has the idempotency key. If so, the scheduler only compares the resolved
     *     recipes.
     */
    private CompletionStage<HttpResponse> send(Request request, AllowedRecipe allowed, boolean knownKey) {
        RecipeCheck.Result checkResult = checkFiles(request, allowed.folder());
        if (!checkResult.missing().isEmpty() && !knownKey) {
            throw ErrorCode.FILES_MISSING.exception(String.join("\n", checkResult.missing()), "Nothing was submitted");
        }
        return jobs.ask(replyTo -> request.submit(allowed, replyTo))
                .thenApply(answer -> answer instanceof JobAnswer.Accepted job
                        ? accepted(job, checkResult)
                        : HttpResponse.create().withStatus(204));
    }

    private RecipeCheck.Result checkFiles(Request request, Path folder) {
        try {
            return check.check(
                    request.text(),
                    request.recipeName(),
                    folder,
                    jobFolder(request.dir()),
                    request.owner().confined());
        } catch (IOException e) {
            throw invalid(Futures.message(e));
        } catch (RuntimeException e) {
            LoggerFactory.getLogger(SubmitRoute.class).warn("{} cannot be read", request.recipeName(), e);
            throw invalid(request.recipeName() + " cannot be read: " + Futures.message(e));
        }
    }

    private static ProblemException invalid(String reason) {
        return Problem.of(new JobAnswer.Refused(JobAnswer.Cause.INVALID_RECIPE, reason, "Nothing was submitted"))
                .exception();
    }

    private static HttpResponse accepted(JobAnswer.Accepted accepted, RecipeCheck.Result checkResult) {
        ObjectNode body = StatusJson.job(accepted.job());
        if (accepted.created() && !checkResult.unchecked().isEmpty()) {
            checkResult.unchecked().forEach(body.putArray("unchecked")::add);
        }
        if (accepted.created() && !checkResult.examples().isEmpty()) {
            body.putArray("examples").addAll(checkResult.examples());
        }
        return Responses.json(accepted.created() ? 202 : 200, body)
                .addHeader(RawHeader.create(
                        "Location", "/api/v1/jobs/" + accepted.job().id()));
    }

    private static Path parent(Path file) {
        return file.getParent() == null ? file.getRoot() : file.getParent();
    }

    private static String recipeText(Path file) {
        try {
            if (!Files.isRegularFile(file) || Files.size(file) > RecipeReader.MAX_BYTES) {
                throw JsonBody.malformed(
                        file + " is not a file of at most " + RecipeReader.MAX_BYTES + " bytes", "Check the path");
            }
            return Files.readString(file);
        } catch (IOException e) {
            throw JsonBody.malformed(
                    file + " cannot be read: " + e.getMessage(), "It must be UTF-8 text that this node may read");
        }
    }
}
