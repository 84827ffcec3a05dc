package org.steelworks.data.clean.flow;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.stream.ActorAttributes;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitStore;
import org.steelworks.data.read.unit.UnitTally;

/**
 * Streams one unit: reads batches of records, cleans them in parallel, and writes them in input order. At most
 * {@code parallelism} + 3 batches are in memory, each of 256 KiB or one record. The output depends only on the unit and
 * the rules.
 */
public final class PrepareFlow {
    private static final String BLOCKING_DISPATCHER = "pekko.actor.default-blocking-io-dispatcher";

    private final PreparePlan plan;
    private final UnitFolder folder;
    private final UnitStore store;
    private final Executor executor;
    private final LongSupplier nanoClock;
    private final SharedKillSwitch killSwitch = KillSwitches.shared("prepare");

    /** @param executor runs the operators. Its thread count limits CPU use. */
    public PrepareFlow(
            PreparePlan plan, UnitFolder folder, UnitStore store, Executor executor, LongSupplier nanoClock) {
        this.plan = plan;
        this.folder = folder;
        this.store = store;
        this.executor = executor;
        this.nanoClock = nanoClock;
    }

    /**
     * Starts cleaning a unit and returns immediately. On success, the unit's files have their final names.
     *
     * <p>The result fails with the first error in reading, cleaning or writing, or with a {@link PrepareFailure} if a
     * model file has changed. The partial output is then deleted.
     *
     * @param attempt names the temporary files, and must be unique across nodes
     * @param bytesRead receives each batch's size on disk, on a stream thread
     */
    public CompletionStage<UnitTally> run(Unit unit, String attempt, ActorSystem<?> system, LongConsumer bytesRead) {
        TraceSample sample = new TraceSample(plan.spec().traceDocuments());
        BatchCleaner cleaner = new BatchCleaner(plan, unit, sample, nanoClock);
        Executor blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
        return CompletableFuture.supplyAsync(() -> open(unit, attempt, sample), blocking)
                .thenCompose(output -> stream(unit, cleaner)
                        .toMat(
                                Sink.foreach(batch -> {
                                    output.append(batch);
                                    bytesRead.accept(batch.bytes());
                                }),
                                Keep.right())
                        .addAttributes(ActorAttributes.dispatcher(BLOCKING_DISPATCHER))
                        .run(system)
                        .handleAsync((done, failure) -> finish(unit, output, failure), blocking));
    }

    /** Fails all units that are running or begin later; each ends when its files are closed. */
    public void abort() {
        killSwitch.abort(new CancellationException("cleaning was stopped"));
    }

    private Source<CleanedBatch, ?> stream(Unit unit, BatchCleaner cleaner) {
        return Source.unfoldResource(
                        () -> catchStackOverflow(() -> UnitReader.open(
                                plan.spec(),
                                unit,
                                plan.set(unit).textField(),
                                plan.set(unit).maxDocumentChars())),
                        reader -> catchStackOverflow(reader::next),
                        UnitReader::close)
                .mapAsync(
                        // Queue one extra batch, so that a thread that finishes does not wait.
                        plan.spec().parallelism() + 1,
                        batch -> CompletableFuture.supplyAsync(() -> cleaner.clean(batch), executor))
                .takeWhile(batch -> !batch.aborted(), true)
                .via(killSwitch.flow());
    }

    /** Pekko exits the JVM if a stream overflows its stack, so the error becomes a failure of the unit. */
    private static <T> T catchStackOverflow(Callable<T> reading) throws Exception {
        try {
            return reading.call();
        } catch (StackOverflowError e) {
            throw new UnitFailure(e);
        }
    }

    private UnitOutput open(Unit unit, String attempt, TraceSample sample) {
        requireUnchangedModels(unit);
        try {
            return UnitOutput.open(
                    folder,
                    store,
                    unit.number(),
                    attempt,
                    plan.set(unit).recipe(),
                    plan.spec().trace(),
                    sample);
        } catch (IOException e) {
            throw new UnitFailure(e);
        }
    }

    private UnitTally finish(Unit unit, UnitOutput output, Throwable failure) {
        try {
            if (failure != null) {
                output.discard();
                throw new UnitFailure(failure);
            }
            Optional<String> modelChangeMessage = plan.set(unit).recipe().changedModel();
            if (modelChangeMessage.isPresent()) {
                output.discard();
                throw new PrepareFailure(modelChangeMessage.get());
            }
            return output.publish();
        } catch (IOException e) {
            throw new UnitFailure(e);
        }
    }

    private void requireUnchangedModels(Unit unit) {
        plan.set(unit).recipe().changedModel().ifPresent(modelChangeMessage -> {
            throw new PrepareFailure(modelChangeMessage);
        });
    }
}
