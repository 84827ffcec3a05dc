package org.steelworks.ops.run.replay;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.steelworks.checkpoint.bucket.BucketGroup;
import org.steelworks.checkpoint.bucket.BucketGroupWriter;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.ledger.ReplayRule;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.state.RunMemory;
import org.steelworks.gpu.state.StateSource;
import org.steelworks.gpu.train.RunDevice;
import org.steelworks.gpu.train.StepSpecs;
import org.steelworks.gpu.train.TrainStep;
import org.steelworks.ops.run.data.RunData;
import org.steelworks.ops.run.files.StepRecords;
import org.steelworks.ops.run.finetune.CompletionScorer;
import org.steelworks.ops.run.recipe.UncorrectedSteps;

/**
 * Replays a run step by step on one device. At a fork point, it switches to the fork's settings. Device thread only.
 */
public final class Replay implements AutoCloseable {

    /** Called on the device thread, or on the caller's thread before the device starts. */
    public interface Listener {
        /** Receives a remark that is needed to interpret the result. */
        void note(String message);

        default void warn(String message) {
            note("warning: " + message);
        }

        /** Reports that {@code done} of {@code total} steps are computed. */
        void onProgress(long done, long total);
    }

    private final KernelLibrary library;
    private final RecordedRun run;
    private final RunData data;
    private final Fingerprint fingerprint;
    private final long baseStep;
    private final ReplayedReplies replies;
    private List<String> overrides;
    private RunSetup setup;
    private RunDevice device;
    private long step;
    private long appliedSteps;

    /** @param fingerprint the chapter's fingerprint, which selects the arithmetic; null if unknown */
    Replay(KernelLibrary library, RecordedRun run, RunData data, Base base, Fingerprint fingerprint)
            throws IOException {
        this.library = library;
        this.run = run;
        this.data = data;
        this.fingerprint = fingerprint;
        this.baseStep = base.step();
        this.replies = new ReplayedReplies(run.dir());
        this.step = base.step();
        this.appliedSteps = base.appliedSteps();
        open(base, RunStateSource::new);
    }

    private void open(Base base, Function<RunSetup, StateSource> source) throws IOException {
        RunSetup next = run.setupOf(step + 1).withArithmeticOf(fingerprint);
        RunDevice opened =
                RunDevice.open(library, next, source.apply(next), BufferSource.PRIVATE, CompletionScorer.of(next));
        opened.setReplyRecord(replies);
        try {
            for (int bucket = 0; bucket < opened.memory().buckets().size(); bucket++) {
                opened.load(base, bucket, true);
            }
        } catch (IOException | RuntimeException e) {
            opened.close();
            throw e;
        }
        if (device != null) {
            device.close();
        }
        device = opened;
        setup = next;
        overrides = run.overridesAt(step + 1);
    }

    /** Returns the device, after reopening it if a fork changed the settings for the next step. */
    public RunDevice device() throws IOException {
        if (!overrides.equals(run.overridesAt(step + 1))) {
            RunMemory memory = device.memory();
            open(
                    Base.checkpoint(step, appliedSteps, "replay"),
                    next -> new InMemoryState(memory, new RunStateSource(next)));
        }
        return device;
    }

    /**
     * Supplies the previous device's weights and optimizer state when the device is reopened at a fork. The initial
     * weights are still read from files.
     */
    private record InMemoryState(RunMemory memory, StateSource files) implements StateSource {

        @Override
        public void read(Base base, Bucket bucket, ByteBuffer weights, ByteBuffer firstMoment, ByteBuffer secondMoment)
                throws IOException {
            if (base.source() == Base.Source.INITIAL) {
                files.read(base, bucket, weights, firstMoment, secondMoment);
                return;
            }
            weights.duplicate().put(memory.weight(bucket.ordinal()).duplicate());
            firstMoment.duplicate().put(memory.firstMoment(bucket.ordinal()).duplicate());
            secondMoment.duplicate().put(memory.secondMoment(bucket.ordinal()).duplicate());
        }

        @Override
        public String initialWeightsId() throws IOException {
            return files.initialWeightsId();
        }

        @Override
        public StateSource frozenBaseSource() throws IOException {
            return files.frozenBaseSource();
        }

        @Override
        public StateSource teacherSource() throws IOException {
            return files.teacherSource();
        }
    }

    /** Returns the last completed step. */
    public long step() {
        return step;
    }

    public RunData data() {
        return data;
    }

    /** This device's fingerprint. */
    public Fingerprint fingerprint() {
        return device.fingerprint();
    }

    /** Returns the steps of an earlier release that explain why this replay differs from the ledger, if any do. */
    Optional<UncorrectedSteps> uncorrectedSteps() throws IOException {
        return UncorrectedSteps.inReplay(run.dir(), baseStep, Optional.ofNullable(fingerprint), fingerprint());
    }

    /**
     * Computes the next step and compares it with the ledger. If no recorded replies fit the step, it differs and stays
     * incomplete.
     */
    public ReplayRule.Decision next() throws IOException, InterruptedException {
        RunDevice current = device();
        long stepNumber = step + 1;
        Decision decision;
        try {
            decision = new TrainStep(
                            current, StepSpecs.of(setup, current.memory().buckets()))
                    .run(stepNumber, appliedSteps, leaf -> tokens(stepNumber, leaf));
        } catch (RewardFailed e) {
            return replies.misfit(stepNumber).orElseThrow(() -> e);
        }
        step = stepNumber;
        appliedSteps = decision.appliedSteps();
        return ReplayRule.decide(run.ledger().read(stepNumber), StepRecords.of(decision, data.feed(), setup.traits()));
    }

    private int[] tokens(long stepNumber, int leaf) {
        try {
            return data.read(data.feed().leaf(stepNumber, leaf));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Publishes the state as a checkpoint in a folder of checkpoints. */
    public void save(Path checkpoints) throws IOException {
        DirectoryStore store = new DirectoryStore(Files.createDirectories(checkpoints));
        RunMemory memory = device.memory();
        BucketGroup group = new BucketGroupWriter(store)
                .write(
                        step,
                        "replay",
                        memory.buckets().buckets(),
                        (bucket, use) -> use.accept(
                                memory.weight(bucket.ordinal()),
                                memory.firstMoment(bucket.ordinal()),
                                memory.secondMoment(bucket.ordinal())));
        new CheckpointPublisher(store, 1, earlier -> true)
                .publish(
                        data.checkpointMetadata(
                                step,
                                appliedSteps,
                                setup.model(),
                                setup.train().optimizer().name(),
                                fingerprint()),
                        List.of(group));
    }

    @Override
    public void close() {
        device.close();
    }
}
