package org.steelworks.gpu.worker;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.step.LeafSums;
import org.steelworks.core.step.StepMachine;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.gpu.reduce.BucketReducer;
import org.steelworks.gpu.state.UnusedPages;
import org.steelworks.gpu.train.RootListener;
import org.steelworks.gpu.train.RunDevice;

/**
 * Runs a step's computations on the device thread and posts their results to the {@link StepMachine} on the agent thread. Called from
 * the agent thread only.
 */
final class DeviceTasks {
    private final RunSetup setup;
    private final DeviceThread device;
    private final RunDevice runDevice;
    private final BlockMemory blocks;
    private final StepMachine machine;
    private final Consumer<Runnable> agent;
    private final Consumer<StepNotice> report;
    private final Consumer<Throwable> fatal;
    private final List<List<Bucket>> sections;
    private final AtomicLong computeTicket = new AtomicLong();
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

    /** Written by the device thread. */
    private volatile Activity activity = Activity.IDLE;

    DeviceTasks(
            RunSetup setup,
            DeviceThread device,
            RunDevice runDevice,
            BlockMemory blocks,
            StepMachine machine,
            Consumer<Runnable> agent,
            Consumer<StepNotice> report,
            Consumer<Throwable> fatal) {
        this.setup = setup;
        this.device = device;
        this.runDevice = runDevice;
        this.blocks = blocks;
        this.machine = machine;
        this.agent = agent;
        this.report = report;
        this.fatal = fatal;
        this.sections =
                runDevice.memory().buckets().bySection(runDevice.memory().table());
    }

    /** @param arrived the number of items and item fragments received so far */
    Progress progress(long arrived) {
        Activity current = activity;
        if (runDevice.pins().isWaiting()) {
            current = Activity.SAVING;
        } else if (weightGate != null && weightGate.isWaiting()) {
            current = Activity.IDLE;
        } else if (current == Activity.IDLE && validation != null) {
            current = Activity.WAITING_FOR_DATA;
        }
        return new Progress(current, device.progress().done(), device.progress().cpuNs(), arrived);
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
        var unused = device.submit(name, () -> tracked(taskActivity, body)).whenComplete((result, error) -> {
            if (error == null) {
                agent.accept(() -> callback.accept(result));
            } else if (error instanceof RewardFailed) {
                agent.accept(() -> report.accept(new StepNotice.Failed(machine.generation(), error.getMessage())));
            } else if (!(error instanceof ComputeCancelled)) {
                fatal.accept(error);
            }
        });
    }

    void compute(long generation, long step, LeafRange leaves, BitSet awaited) {
        long ticket = computeTicket.incrementAndGet();
        WeightGate gate = new WeightGate(sections, awaited);
        weightGate = gate;
        SumWindow sums = new SumWindow(sumThread);
        // Overlapping is useless for a single CPU worker, which has no communication to hide and no idle core.
        window = machine.plan().generation().members().size() > 1
                        || setup.train().device() != TrainSpec.Device.CPU
                ? sums
                : null;
        RootListener listener = new RootListener() {
            @Override
            public void onRoot(LeafTree.Node root, int section) {
                sums.open();
                agent.accept(() -> rootReady(generation, step, root, section));
            }

            @Override
            public void beforeForward(int section) {
                gate.await(section);
            }
        };
        onDevice(
                Activity.COMPUTING,
                "gradients of step " + step,
                () -> {
                    try {
                        LeafSums done = runDevice.compute(
                                step,
                                leaves,
                                leaf -> tokens(ticket, step, leaf),
                                () -> computeTicket.get() != ticket,
                                listener);
                        // Report before the remaining gradient sums run, so that they are not included in this member's
                        // compute time.
                        agent.accept(() -> machine.onLeavesDone(generation, step, done, System.nanoTime()));
                        return done;
                    } finally {
                        sums.close();
                    }
                },
                done -> {});
    }

    /** Runs a gradient sum concurrently with the backward pass if possible, and otherwise on the device thread. */
    private <T> void scheduleSum(String name, Supplier<T> sum, Consumer<T> callback) {
        Runnable early = () -> {
            try {
                T result = sum.get();
                agent.accept(() -> callback.accept(result));
            } catch (RuntimeException | Error e) {
                fatal.accept(e);
            }
        };
        if (window == null || !window.offer(early)) {
            onDevice(Activity.UPDATING, name, sum::get, callback);
        }
    }

    void weightsArrived(int bucket) {
        if (weightGate != null) {
            weightGate.arrived(bucket);
        }
    }

    /**
     * Returns a leaf's tokens. A new generation may have dropped them while this thread was still computing, which
     * counts as cancellation.
     */
    private int[] tokens(long ticket, long step, int leaf) {
        int[] tokens = blocks.find(step, leaf);
        if (computeTicket.get() != ticket) {
            throw new ComputeCancelled("leaf " + leaf + " of step " + step);
        }
        if (tokens == null) {
            throw new IllegalStateException("the tokens of step " + step + ", leaf " + leaf + " are not in memory");
        }
        return tokens;
    }

    private void rootReady(long generation, long step, LeafTree.Node root, int section) {
        for (Bucket bucket : sections.get(section)) {
            machine.onRootReady(generation, step, bucket.ordinal(), root);
        }
    }

    void cancelCompute() {
        computeTicket.incrementAndGet();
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
        long ticket = computeTicket.incrementAndGet();
        ValidationRun run = new ValidationRun(
                batches,
                setup.train().microBatch() * setup.sampleLength(),
                requestBatches,
                (batch, tokens) -> onDevice(
                        Activity.VALIDATING,
                        "validation batch " + batch + " after step " + step,
                        () -> runDevice.validationLoss(tokens, () -> computeTicket.get() != ticket),
                        loss -> onValidationLoss(ticket, generation, step, batch, loss)));
        validation = run;
        run.poll(System.nanoTime());
    }

    private void onValidationLoss(long ticket, long generation, long step, int batch, double loss) {
        if (computeTicket.get() == ticket) {
            validation.onComputed(batch, System.nanoTime());
            if (validation.ended()) {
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

    void apply(Decision decision, int[] buckets) {
        onDevice(
                Activity.UPDATING,
                "apply step " + decision.step(),
                () -> runDevice.apply(
                        decision, buckets, bucket -> agent.accept(() -> machine.onUpdated(decision.step(), bucket))),
                (BitSet lost) -> machine.onApplied(decision.step(), buckets, lost, System.nanoTime()));
    }

    void digestWeights(long generation, long step, int[] buckets) {
        onDevice(
                Activity.UPDATING,
                "digest weights of step " + step,
                () -> runDevice.digestWeights(buckets),
                digests -> machine.onDigested(generation, step, digests, System.nanoTime()));
    }

    /**
     * Marks the device's copy of the weights as stale. A new generation can change the host weights without a local
     * load or optimizer update.
     */
    void invalidateWeights() {
        onDevice(Activity.LOADING, "invalidate weights", Executors.callable(runDevice::invalidateWeights), done -> {});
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

    void load(long generation, Base base, List<Integer> states, List<Integer> weights) {
        runDevice.pins().abandon();
        for (int bucket : states) {
            load(base, bucket, true);
        }
        for (int bucket : weights) {
            load(base, bucket, false);
        }
    }

    private void load(Base base, int bucket, boolean state) {
        onDevice(
                Activity.LOADING,
                "load bucket " + bucket,
                () -> {
                    runDevice.load(base, bucket, state);
                    return bucket;
                },
                done -> machine.onLoaded(done, state, System.nanoTime()));
    }
}
