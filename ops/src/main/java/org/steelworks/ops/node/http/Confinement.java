package org.steelworks.ops.node.http;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobOwner;
import org.steelworks.ops.node.access.Access;
import org.steelworks.ops.node.access.AccessRefused;
import org.steelworks.ops.node.access.TokenAccess;

/** Applies {@link Access} to requests of tokens below the role admin, and turns its refusals into problems. */
record Confinement(Access access, JobClient jobs, Executor blocking) {

    /**
     * Runs a check of the caller's access on a thread that may block.
     *
     * @param forAdmin gives the result for an administrator, who is not checked
     */
    <T> CompletionStage<T> check(Call call, Supplier<T> forAdmin, Function<TokenAccess, T> check) {
        JobOwner token = call.principal().owner();
        if (!token.confined()) {
            return CompletableFuture.supplyAsync(forAdmin, blocking);
        }
        return jobs.all()
                .thenApplyAsync(
                        all -> {
                            try {
                                return check.apply(access.of(token, all));
                            } catch (AccessRefused e) {
                                throw problem(e);
                            }
                        },
                        blocking);
    }

    void requirePriority(Call call, int priority) {
        try {
            if (call.principal().owner().confined()) {
                access.requirePriority(call.principal().owner(), priority);
            }
        } catch (AccessRefused e) {
            throw problem(e);
        }
    }

    private static ProblemException problem(AccessRefused refused) {
        Problem problem =
                switch (refused.kind()) {
                    case FORBIDDEN -> ErrorCode.FORBIDDEN.problem(refused.getMessage(), refused.hint());
                    case MISSING -> ErrorCode.FILES_MISSING.problem(refused.getMessage(), refused.hint());
                    case UNAVAILABLE -> ErrorCode.UNAVAILABLE.problem(refused.getMessage(), refused.hint());
                    case INVALID ->
                        Problem.of(new JobAnswer.Refused(
                                JobAnswer.Cause.INVALID_RECIPE, refused.getMessage(), refused.hint()));
                };
        return problem.exception();
    }
}
