package org.steelworks.data.clean.actor;

import java.io.IOException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.OperatorFailure;
import org.steelworks.data.clean.flow.FailureText;
import org.steelworks.data.clean.flow.PrepareFlow;
import org.steelworks.data.read.unit.DurableStore;
import org.steelworks.data.read.unit.UnitTally;

/** One attempt at a unit or a search task, in a form that can be copied to a child process. */
public final class UnitWork {
    /** A child keeps one recipe between units, so that the models of other jobs do not count against its memory limit. */
    private static final RecipeCache RECIPES = new RecipeCache(1);

    private final UnitOrder order;
    private final int threads;

    /**
     * The statistics of the finished unit, the reason why this node cannot process it, or the message of an {@link OperatorFailure}. The other fields are null.
     */
    public record Result(UnitTally tally, String rejectionReason, String operatorFailure) {
        UnitReport report(String attempt) {
            if (operatorFailure != null) {
                return new UnitReport.Failed(attempt, operatorFailure, true);
            }
            return rejectionReason == null
                    ? new UnitReport.Done(attempt, tally)
                    : new UnitReport.Returned(attempt, UnitReport.Why.UNFIT, rejectionReason);
        }
    }

    UnitWork(UnitOrder order, int threads) {
        this.order = order;
        this.threads = threads;
    }

    /** Describes the work for error messages. */
    public String activity() {
        return order.search() == null
                ? "cleaning " + order.piece().path()
                : "searching for duplicates in " + order.folder();
    }

    /**
     * Runs the work and blocks until its output files are complete.
     *
     * @param bytesRead receives the cumulative number of bytes read
     */
    public Result run(ActorSystem<?> system, LongConsumer bytesRead) throws IOException {
        RecipeCache.CheckResult check = RECIPES.check(order);
        if (check.rejectionReason() != null) {
            return new Result(null, check.rejectionReason(), null);
        }
        if (order.search() != null) {
            order.searchWork(check.recipe(), 1).run();
            return new Result(UnitTally.NONE, null, null);
        }
        ExecutorService executor = CleaningThreads.start(threads);
        try {
            PrepareFlow flow = new PrepareFlow(
                    order.plan(check.recipe(), threads),
                    order.unitFolder(),
                    new DurableStore(),
                    executor,
                    System::nanoTime);
            AtomicLong totalBytesRead = new AtomicLong();
            UnitTally tally = flow.run(
                            order.unit(),
                            order.attempt(),
                            system,
                            bytes -> bytesRead.accept(totalBytesRead.addAndGet(bytes)))
                    .toCompletableFuture()
                    .join();
            return new Result(tally, null, null);
        } catch (CompletionException e) {
            if (!OperatorFailure.isCauseOf(e)) {
                throw e;
            }
            executor.shutdownNow();
            check.recipe().operators().forEach(Operator::release);
            return new Result(null, null, FailureText.of(e));
        } finally {
            executor.shutdown();
        }
    }
}
