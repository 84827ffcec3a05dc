package org.steelworks.gpu.worker;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.step.AuditTask;
import org.steelworks.core.step.LeafSums;
import org.steelworks.core.step.StepMachine;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.gpu.reduce.BucketReducer;
import org.steelworks.gpu.state.MachineWeights;
import org.steelworks.gpu.state.UnusedPages;
import org.steelworks.gpu.train.RootListener;
import org.steelworks.gpu.train.RunDevice;

/**
 * Runs a step's computations on the device thread and posts their results to the {@link StepMachine} on the agent thread. Called from
 * the agent thread only.
 *
 * <p>With an {@link UpdateThread}, the next step's forward pass follows the update section by section. The first backward
 * pass that writes to host memory and all other device tasks wait until the update has ended, so they see the same order
 * as without that thread.
 */
final class DeviceTasks {
    private final RunSetup setup;
    private final DeviceThread device;
    /** Null if updates run on the device thread. */
    private final UpdateThread updates;

    private final RunDevice runDevice;
    private final BlockMemory blocks;
    private final StepMachine machine;
    private final Consumer<Runnable> agentExecutor;

    private final Consumer<Throwable> onFatalError;
    private final List<List<Bucket>> bucketsBySection;
    private final AtomicLong currentComputeId = new AtomicLong();
    /**
     * Runs the gradient sums that overlap the backward pass. Its queue holds at most one step's sums. The thread exits
     * after a minute of idleness.
     */
    private final Executor sumThread =
            new ThreadPoolExecutor(0, 1, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(), task -> {
                Thread thread = new Thread(task, "steel-reduce-early");
                thread.setDaemon(true);
                return thread;
            });

    /** The current computation's window for overlapped sums, or null if sums run on the device thread. */
    private SumWindow window;

    private ValidationRun validation;
    private WeightGate weightGate;

    /** Completes once the newest overlapped update has posted its result. Device thread only. */
    private CompletableFuture<?> updateEnded = CompletableFuture.completedFuture(null);

    /** Written by the device thread. */
    private volatile Activity activity = Activity.IDLE;

    DeviceTasks(
            RunSetup setup,
            DeviceThread device,
            UpdateThread updates,
            RunDevice runDevice,
            BlockMemory blocks,
            StepMachine machine,
            Consumer<Runnable> agentExecutor,
            Consumer<Throwable> onFatalError) {
        this.setup = setup;
        this.device = device;
        this.updates = updates;
        this.runDevice = runDevice;
        this.blocks = blocks;
        this.machine = machine;
        this.agentExecutor = agentExecutor;

        this.onFatalError = onFatalError;
        this.bucketsBySection =
                runDevice.memory().buckets().bySection(runDevice.memory().table());
    }

    /** @param receivedCount the number of items and item fragments received so far */
    Progress progress(long receivedCount) {
        long units = device.progress().completedUnits();
        long cpuNs = device.progress().cpuNs();
        if (updates != null) {
            units += updates.progress().completedUnits();
            cpuNs += updates.progress().cpuNs();
        }
        return new Progress(currentActivity(), units, cpuNs, receivedCount);
    }

    private Activity currentActivity() {
        if (runDevice.pins().isWaiting()) {
            return Activity.SAVING;
        }
        if (updates != null && updates.isBusy()) {
            return Activity.UPDATING;
        }
        if (weightGate != null && weightGate.isWaiting()) {
            return Activity.IDLE;
        }
        Activity current = activity;
        return current == Activity.IDLE && validation != null ? Activity.WAITING_FOR_DATA : current;
    }

    private <T> T tracked(Activity taskActivity, Callable<T> body) throws Exception {
        DeviceProgress.advance();
        activity = taskActivity;
        try {
            return body.call();
        } finally {
            activity = Activity.IDLE;
        }
    }

    private <T> void onDevice(Activity taskActivity, String name, Callable<T> body, Consumer<T> callback) {
        Callable<T> task = () -> {
            if (taskActivity != Activity.COMPUTING) {
                updateEnded.join();
            }
            return tracked(taskActivity, body);
        };
        var _ = deliver(device.submit(name, task), callback);
    }

    /** Posts a task's outcome to the agent thread. The returned future completes after that. */
    private <T> CompletableFuture<?> deliver(CompletableFuture<T> task, Consumer<T> callback) {
        return task.handle((result, error) -> {
            if (error == null) {
                agentExecutor.accept(() -> callback.accept(result));
            } else if (error instanceof RewardFailed) {
                agentExecutor.accept(() -> machine.onFailed(error.getMessage()));
            } else if (!(error instanceof ComputeCancelled)) {
                onFatalError.accept(error);
            }
            return null;
        });
    }

    void compute(long generation, long step, LeafRange leaves, BitSet pendingWeightBuckets, AuditTask audit) {
        long computeId = currentComputeId.incrementAndGet();
        WeightGate gate = new WeightGate(bucketsBySection, pendingWeightBuckets);
        weightGate = gate;
        SumWindow sumWindow = new SumWindow(sumThread);
        // Overlapping is useless for a single CPU worker, which has no communication to hide and no idle core.
        window = machine.plan().generation().members().size() > 1
                        || setup.train().device() != TrainSpec.Device.CPU
                ? sumWindow
                : null;
        boolean inspects = machine.plan().inspectStep() == step;
        boolean shared = machine.usesSharedWeights();
        BitSet held = machine.heldBuckets();
        AtomicBoolean nonFinite = new AtomicBoolean();
        RootListener listener = new RootListener() {
            @Override
            public void onRoot(LeafTree.Node root, int section) {
                if (inspects && !isFinite(root, section)) {
                    nonFinite.set(true);
                }
                sumWindow.open();
                agentExecutor.accept(() -> rootReady(generation, step, root, section));
            }

            @Override
            public void beforeForward(int section) {
                gate.await(section);
            }

            @Override
            public void beforeHostGradients() {
                updateEnded.join();
            }
        };
        onDevice(
                Activity.COMPUTING,
                "gradients of step " + step,
                () -> {
                    try {
                        runDevice.useSharedWeights(shared);
                        EffortMeter meter = new EffortMeter(device.progress(), setup);
                        long rewardsBeforeNs = runDevice.rewardNs();
                        IntFunction<int[]> tokens = leaf -> meter.count(tokens(computeId, step, leaf));
                        BooleanSupplier cancelled = () -> currentComputeId.get() != computeId;
                        LeafSums computed = audit.step() == step
                                ? runDevice.computeAudited(
                                        audit,
                                        held,
                                        leaves,
                                        tokens,
                                        cancelled,
                                        listener,
                                        digests -> agentExecutor.accept(
                                                () -> machine.onAuditComputed(generation, step, digests)))
                                : runDevice.compute(step, leaves, tokens, cancelled, listener);
                        runDevice.finishRewards(step);
                        LeafSums leafSums = nonFinite.get() ? computed.markedNonFinite() : computed;
                        long rewardNs = runDevice.rewardNs() - rewardsBeforeNs;
                        LeafEffort effort = meter.finish(gate.waitedNs() + rewardNs);
                        agentExecutor.accept(() ->
                                machine.onLeavesDone(generation, step, leafSums, effort, rewardNs, System.nanoTime()));
                        return leafSums;
                    } finally {
                        sumWindow.close();
                    }
                },
                leafSums -> {});
    }

    /** Runs a gradient sum concurrently with the backward pass if possible, and otherwise on the device thread. */
    private <T> void scheduleSum(String name, Supplier<T> sum, Consumer<T> callback) {
        Runnable overlappedTask = () -> {
            try {
                T result = sum.get();
                agentExecutor.accept(() -> callback.accept(result));
            } catch (RuntimeException | Error e) {
                onFatalError.accept(e);
            }
        };
        if (window == null || !window.offer(overlappedTask)) {
            onDevice(Activity.UPDATING, name, sum::get, callback);
        }
    }

    void weightsArrived(int bucket) {
        if (weightGate != null) {
            weightGate.markArrived(bucket);
        }
    }

    /**
     * Returns a leaf's tokens. A new generation may have dropped them while this thread was still computing, which
     * counts as cancellation.
     */
    private int[] tokens(long computeId, long step, int leaf) {
        int[] tokens = blocks.find(step, leaf);
        if (currentComputeId.get() != computeId) {
            throw new ComputeCancelled("leaf " + leaf + " of step " + step);
        }
        if (tokens == null) {
            throw new IllegalStateException("the tokens of step " + step + ", leaf " + leaf + " are not in memory");
        }
        return tokens;
    }

    private boolean isFinite(LeafTree.Node root, int section) {
        for (Bucket bucket : bucketsBySection.get(section)) {
            DeviceProgress.advance();
            if (!runDevice.roots().isFinite(bucket.ordinal(), root)) {
                return false;
            }
        }
        return true;
    }

    private void rootReady(long generation, long step, LeafTree.Node root, int section) {
        for (Bucket bucket : bucketsBySection.get(section)) {
            machine.onRootReady(generation, step, bucket.ordinal(), root);
        }
    }

    void cancelCompute() {
        currentComputeId.incrementAndGet();
        if (weightGate != null) {
            weightGate.cancel();
        }
        validation = null;
        window = null;
    }

    /** The validation in progress, or null. */
    ValidationRun validation() {
        return validation;
    }

    void validate(long generation, long step, LeafRange batches, Consumer<LeafRange> requestBatches) {
        long computeId = currentComputeId.incrementAndGet();
        boolean shared = machine.usesSharedWeights();
        ValidationRun run = new ValidationRun(
                batches,
                setup.train().microBatch() * setup.sampleLength(),
                requestBatches,
                (batch, tokens) -> onDevice(
                        Activity.VALIDATING,
                        "validation batch " + batch + " after step " + step,
                        () -> {
                            runDevice.useSharedWeights(shared);
                            return runDevice.validationLoss(
                                    step, batch, tokens, () -> currentComputeId.get() != computeId);
                        },
                        loss -> onValidationLoss(computeId, generation, step, batch, loss)));
        validation = run;
        run.poll(System.nanoTime());
    }

    private void onValidationLoss(long computeId, long generation, long step, int batch, ValidationLosses.Batch loss) {
        if (currentComputeId.get() == computeId) {
            validation.onComputed(batch, System.nanoTime());
            if (validation.isFinished()) {
                validation = null;
            }
            machine.onValidated(generation, step, batch, loss, System.nanoTime());
        }
    }

    void reduce(long generation, long step, int bucket, List<ExchangePlan.Root> roots) {
        int self = machine.index();
        scheduleSum(
                "reduce bucket " + bucket,
                () -> runDevice.reduce(bucket, roots, self),
                (Optional<BucketReducer.Reduced> result) -> result.ifPresentOrElse(
                        reduced -> machine.onReduced(
                                generation, step, bucket, reduced.sumOfSquares(), reduced.digest(), System.nanoTime()),
                        machine::onReductionLost));
    }

    void sum(long generation, long step, int bucket, ExchangePlan.Sum sum) {
        int self = machine.index();
        scheduleSum("sum a part of bucket " + bucket, () -> runDevice.sum(bucket, sum, self), (Boolean intact) -> {
            if (intact) {
                machine.onSummed(generation, step, bucket, sum.node());
            } else {
                machine.onReductionLost();
            }
        });
    }

    boolean overlapsUpdates() {
        return updates != null;
    }

    void apply(Decision decision, int[] buckets) {
        String name = "apply step " + decision.step();
        IntConsumer onUpdated = bucket -> agentExecutor.accept(() -> machine.onUpdated(decision.step(), bucket));
        Consumer<BitSet> onApplied = lost -> machine.onApplied(decision.step(), buckets, lost, System.nanoTime());
        if (updates == null) {
            onDevice(Activity.UPDATING, name, () -> runDevice.apply(decision, buckets, onUpdated), onApplied);
            return;
        }
        int[] awaited = IntStream.of(buckets).filter(machine::isUpdateAwaited).toArray();
        int[] replicas = IntStream.of(buckets)
                .filter(bucket -> !machine.isUpdateAwaited(bucket))
                .toArray();
        Runnable start = () -> {
            updateEnded = deliver(
                    updates.apply(decision, awaited, replicas, runDevice.beginUpdate(buckets), onUpdated), onApplied);
        };
        onDevice(Activity.UPDATING, name, Executors.callable(start), started -> {});
    }

    void digestWeights(long generation, long step, int[] buckets) {
        String name = "digest weights of step " + step;
        Callable<Digest128[]> digest = () -> runDevice.digestWeights(buckets);
        Consumer<Digest128[]> onDigested = digests -> machine.onDigested(generation, step, digests, System.nanoTime());
        if (updates == null) {
            onDevice(Activity.UPDATING, name, digest, onDigested);
        } else {
            var _ = deliver(updates.submit(name, digest), onDigested);
        }
    }

    /**
     * Marks the device's copy of the weights as stale. A new generation can change the host weights without a local
     * load or optimizer update.
     */
    void invalidateWeights() {
        onDevice(Activity.LOADING, "invalidate weights", Executors.callable(runDevice::invalidateWeights), done -> {});
    }

    /** Maps the machine's shared copy of the weights. The callback gets null if that failed. */
    void joinWeights(Supplier<Optional<MachineWeights>> join, Consumer<MachineWeights> callback) {
        Callable<MachineWeights> task = () -> {
            MachineWeights joined = join.get().orElse(null);
            runDevice.setMachineWeights(joined);
            return joined;
        };
        onDevice(Activity.LOADING, "join the shared weights", task, callback);
    }

    /** Unmaps the shared copy, once the computations that read it have ended. */
    void leaveWeights() {
        Runnable task = () -> runDevice.setMachineWeights(null);
        onDevice(Activity.LOADING, "leave the shared weights", Executors.callable(task), done -> {});
    }

    /** Returns memory to the system. That can take a second, which is too long for the agent thread. */
    void release(List<ByteBuffer> unused) {
        if (!unused.isEmpty()) {
            onDevice(
                    Activity.UPDATING,
                    "release memory",
                    Executors.callable(() -> UnusedPages.release(unused)),
                    done -> {});
        }
    }

    void load(long generation, Base base, List<Integer> stateBuckets, List<Integer> weightBuckets) {
        runDevice.pins().abandon();
        for (int bucket : stateBuckets) {
            load(base, bucket, true);
        }
        for (int bucket : weightBuckets) {
            load(base, bucket, false);
        }
    }

    private void load(Base base, int bucket, boolean withOptimizerState) {
        onDevice(
                Activity.LOADING,
                "load bucket " + bucket,
                () -> {
                    runDevice.load(base, bucket, withOptimizerState);
                    return bucket;
                },
                loadedBucket -> machine.onLoaded(loadedBucket, withOptimizerState, System.nanoTime()));
    }
}
