package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobView;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.jobs.eval.EvalScores;
import org.steelworks.ops.jobs.eval.VerifyFolder;
import org.steelworks.ops.platform.http.Responses;
import org.steelworks.ops.run.replay.VerifiedPart;

/** Routes that submit, list, get, stop, resume, scale, reprioritize and delete jobs. */
record JobRoutes(JobClient jobs, SubmitRoute submit, AccessGuard accessGuard, Executor blocking) {
    private static final Logger LOG = LoggerFactory.getLogger(JobRoutes.class);
    private static final String JOBS = "/api/v1/jobs";

    List<Endpoint> endpoints() {
        return List.of(
                Endpoint.get(JOBS, Role.VIEWER, new JobList(jobs)::list),
                Endpoint.post(JOBS, Role.SUBMITTER, submit::submit),
                Endpoint.post("/api/v1/access/check", Role.SUBMITTER, submit::checkAccess),
                Endpoint.get(JOBS + "/{id}", Role.VIEWER, this::get),
                Endpoint.delete(JOBS + "/{id}", Role.SUBMITTER, this::delete),
                Endpoint.post(JOBS + "/{id}/stop", Role.SUBMITTER, this::stop),
                Endpoint.post(JOBS + "/{id}/resume", Role.SUBMITTER, this::resume),
                Endpoint.post(JOBS + "/{id}/priority", Role.OPERATOR, this::priority),
                Endpoint.post(JOBS + "/{id}/exempt", Role.OPERATOR, this::exempt),
                Endpoint.post(JOBS + "/{id}/scale", Role.SUBMITTER, this::scale));
    }

    private CompletionStage<HttpResponse> get(Call call) {
        return jobs.job(call.job())
                .thenApplyAsync(
                        job -> Responses.json(
                                200,
                                withVerdicts(
                                        job,
                                        withScores(
                                                job,
                                                StatusJson.job(
                                                        Visibility.of(call).shown(job))))),
                        blocking);
    }

    /** Adds an evaluation's scores, if any. Results that are still being written appear in a later response. */
    private static ObjectNode withScores(JobView job, ObjectNode json) {
        if (RunKind.ofJob(job.kind()) == RunKind.EVAL) {
            try {
                ObjectNode scores = json.putObject("scores");
                EvalScores.read(Path.of(job.dir()))
                        .forEach((task, metrics) -> metrics.forEach(scores.putObject(task)::put));
            } catch (IOException e) {
                LOG.warn("the scores of job {} cannot be read", job.id(), e);
            }
        }
        return json;
    }

    /** Adds the results that a ledger verification job has produced so far. */
    private static ObjectNode withVerdicts(JobView job, ObjectNode json) {
        if (RunKind.ofJob(job.kind()) == RunKind.VERIFY) {
            ArrayNode verdicts = json.putArray("verdicts");
            try {
                for (VerifiedPart part : VerifyFolder.read(Path.of(job.dir()))) {
                    ObjectNode verdict = verdicts.addObject()
                            .put("from", part.from())
                            .put("to", part.to())
                            .put("base", part.base())
                            .put("difference", part.difference())
                            .put("verdict", part.summary().english());
                    part.notes().forEach(verdict.putArray("notes")::add);
                }
            } catch (IOException e) {
                LOG.warn("the verdicts of job {} cannot be read", job.id(), e);
            }
        }
        return json;
    }

    private CompletionStage<HttpResponse> delete(Call call) {
        boolean files = call.flagQueryParameter("files");
        call.setTimeout(JobClient.WALK_TIMEOUT.plusSeconds(5));
        return ownJob(call)
                .thenComposeAsync(
                        job -> {
                            if (files
                                    && call.principal().owner().confined()
                                    && !accessGuard.access().mayDelete(Path.of(job.dir()))) {
                                throw ErrorCode.FORBIDDEN.exception(
                                        "the token '" + call.principal().name() + "' may not delete " + job.dir()
                                                + ", which is outside the write roots or is reached through a link",
                                        "Ask an administrator, or delete the job without its files");
                            }
                            Function<ActorRef<JobAnswer>, JobScheduler.Command> delete =
                                    replyTo -> new JobScheduler.Delete(call.job(), files, replyTo);
                            return (files ? jobs.ask(delete, JobClient.WALK_TIMEOUT) : jobs.ask(delete))
                                    .thenApply(answer -> Responses.json(
                                            200,
                                            StatusJson.job(Visibility.of(call).shown(job))));
                        },
                        blocking);
    }

    private CompletionStage<JobView> ownJob(Call call) {
        return jobs.job(call.job()).thenApply(job -> AccessGuard.requireOwnerOrOperator(job, call.principal()));
    }

    /** Null for an operator. */
    private static JobOwner limits(Call call) {
        return call.principal().role().includes(Role.OPERATOR)
                ? null
                : call.principal().owner();
    }

    private CompletionStage<HttpResponse> changeOwn(
            Call call, Function<ActorRef<JobAnswer>, JobScheduler.Command> command) {
        return limits(call) == null ? change(call, command) : ownJob(call).thenCompose(job -> change(call, command));
    }

    private CompletionStage<HttpResponse> exempt(Call call) {
        boolean exempt = JsonBody.of(call).flag("exempt", null);
        return change(call, replyTo -> new JobScheduler.Exempt(call.job(), exempt, replyTo));
    }

    private CompletionStage<HttpResponse> stop(Call call) {
        return changeOwn(call, replyTo -> new JobScheduler.Stop(call.job(), replyTo));
    }

    private CompletionStage<HttpResponse> resume(Call call) {
        JsonBody body = JsonBody.orEmpty(call);
        boolean newChapter = body.flag("new_chapter", false);
        long timeLimit = body.seconds(JsonBody.TIME_LIMIT);
        return changeOwn(
                call, replyTo -> new JobScheduler.Resume(call.job(), newChapter, limits(call), timeLimit, replyTo));
    }

    private CompletionStage<HttpResponse> priority(Call call) {
        int priority = JsonBody.of(call).integer("priority");
        accessGuard.requirePriority(call, priority);
        return change(call, replyTo -> new JobScheduler.SetPriority(call.job(), priority, replyTo));
    }

    private CompletionStage<HttpResponse> scale(Call call) {
        int workers = JsonBody.of(call).integer("workers");
        return changeOwn(call, replyTo -> new JobScheduler.Scale(call.job(), workers, limits(call), replyTo));
    }

    private CompletionStage<HttpResponse> change(
            Call call, Function<ActorRef<JobAnswer>, JobScheduler.Command> command) {
        return jobs.ask(command)
                .thenApply(answer -> Responses.json(
                        202, StatusJson.job(Visibility.of(call).shown(((JobAnswer.Accepted) answer).job()))));
    }
}
