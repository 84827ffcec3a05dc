package org.steelworks.ops.run.replay;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.policy.RecoveryRule;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.ledger.ReplayRule;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.train.RunDevice;
import org.steelworks.ops.run.data.RunData;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.UncorrectedSteps;

/**
 * Recomputes a run's steps on one device, without a cluster, and compares them with the run's ledger. It does not
 * modify the run folder, so the run may keep training.
 */
public final class LedgerReplay {

    /**
     * The verification result for steps of one chapter.
     *
     * @param from the first step compared
     * @param to the last step compared
     * @param base the step from whose state the replay started
     * @param difference describes the first mismatch in the range, or null if all steps match
     */
    public record Verdict(long from, long to, long base, Reason difference) {}

    /**
     * The identity and fingerprint that a process reports before it replays steps.
     *
     * @param identity the digest of the run's recipe and these steps' ledger records; see {@link #identity}
     * @param fingerprint this machine's fingerprint
     */
    public record Inspection(String identity, Fingerprint fingerprint) {}

    /**
     * The starting point of a part's replay.
     *
     * @param fingerprint the fingerprint of the part's chapter, or null if unknown
     */
    private record Start(ReplayPlan.Part part, Base base, Fingerprint fingerprint) {}

    private final RecordedRun run;
    private final Replay.Listener listener;

    private LedgerReplay(RecordedRun run, Replay.Listener listener) {
        this.run = run;
        this.listener = listener;
    }

    /**
     * Verifies a range of steps. Chapters with a different fingerprint from this machine's are skipped with a note,
     * unless that applies to all of them. Steps that cannot be reached from a retained checkpoint of their chapter are
     * skipped too.
     *
     * @param dir the run folder
     * @param from the first step to compare
     * @param to the last step to compare, or null for the newest in the ledger
     * @return the verdicts in step order; empty if nothing could be recomputed, which a note explains
     * @throws NoSuchFileException if the folder, recipe or ledger is missing
     * @throws IllegalArgumentException if the ledger has no such range
     */
    public static List<Verdict> verify(Path dir, long from, Long to, Replay.Listener listener) throws IOException {
        return verify(dir, null, from, to, listener);
    }

    /**
     * Verifies a range of steps with checkpoints from another folder.
     *
     * @param checkpoints null for the run's own checkpoint folder
     */
    public static List<Verdict> verify(Path dir, Path checkpoints, long from, Long to, Replay.Listener listener)
            throws IOException {
        try (RecordedRun run = RecordedRun.open(dir, checkpoints, false)) {
            return new LedgerReplay(run, listener)
                    .verify(from, last(dir, from, to, run.ledger().lastStep()));
        }
    }

    /** Resolves the last step of a possibly open-ended range. Arguments and exceptions are as for {@link #verify}. */
    public static long last(Path dir, long from, Long to) throws IOException {
        return last(dir, from, to, StepLedgerReader.lastStep(new DirectoryStore(RecordedRun.folder(dir)), ""));
    }

    /** Returns a run's checkpoint folder, which may not exist yet. */
    public static Path checkpoints(Path dir) throws IOException {
        try (RecordedRun run = RecordedRun.open(dir)) {
            return run.checkpoints();
        }
    }

    /**
     * Splits a range into parts that can be verified independently.
     *
     * @param checkpoints the checkpoint folder, or null for the run's own
     */
    public static List<ReplayPlan.Part> parts(Path dir, Path checkpoints, long from, long to) throws IOException {
        try (RecordedRun run = RecordedRun.open(dir, checkpoints, false)) {
            return parts(run, from, to);
        }
    }

    private static List<ReplayPlan.Part> parts(RecordedRun run, long from, long to) throws IOException {
        return ReplayPlan.splitAtCheckpoints(
                ReplayPlan.chapters(run.ledger().replayChapters(), from, to), run.retainedCheckpoints());
    }

    /**
     * A digest of the run's recipe and these steps' ledger records. It is equal on all machines that see the same
     * files.
     */
    public static String identity(Path dir, long from, long to) throws IOException {
        Path folder = RecordedRun.folder(dir);
        DigestStream digest = new DigestStream();
        digest.put(ByteBuffer.wrap(Files.readAllBytes(folder.resolve(RunFolder.RECIPE))));
        try (StepLedgerReader ledger = StepLedgerReader.open(new DirectoryStore(folder), "")) {
            long last = last(dir, from, to, ledger.lastStep());
            for (long step = from; step <= last; step++) {
                digest.put(ByteBuffer.wrap(ledger.read(step).toString().getBytes(StandardCharsets.UTF_8)));
            }
        }
        return digest.digest().hex();
    }

    /**
     * Returns the identity and this machine's fingerprint for these steps. Opens the data and kernels, so it fails
     * early if {@link #verify} could not.
     */
    public static Inspection inspect(Path dir, Path checkpoints, long from, long to) throws IOException {
        String identity = identity(dir, from, to);
        if (checkpoints != null && !Files.isDirectory(checkpoints)) {
            throw new NoSuchFileException(
                    checkpoints + ": there is no such folder; it is beside the run's own checkpoints, so this machine"
                            + " needs access to the whole run folder");
        }
        try (RecordedRun run = RecordedRun.open(dir, checkpoints, false);
                RunData data = run.openData(note -> {})) {
            List<ReplayPlan.Part> parts = parts(run, from, to);
            Fingerprint lastFingerprint = parts.get(parts.size() - 1).chapter().fingerprint();
            RunSetup setup = run.setupOf(to).withArithmeticOf(lastFingerprint);
            try (DeviceThread device = DeviceThread.start(
                    Placement.of(run.spec().train().device()), new DeviceSettings(run.threads(lastFingerprint), 1))) {
                return new Inspection(identity, device.call("look", () -> {
                    try (KernelLibrary host = KernelLibrary.open()) {
                        return RunDevice.fingerprint(host, setup);
                    }
                }));
            }
        }
    }

    private static long last(Path dir, long from, Long to, long lastRecordedStep) throws NoSuchFileException {
        if (lastRecordedStep == 0) {
            throw new NoSuchFileException(dir + ": its ledger has no step yet; wait until the run has completed one");
        }
        long last = to == null ? lastRecordedStep : to;
        if (from < 1 || from > last || last > lastRecordedStep) {
            throw new IllegalArgumentException(
                    "steps " + from + " to " + last + " of " + dir + ": the ledger has the steps 1 to "
                            + lastRecordedStep + "; choose --from and --to among them, in order");
        }
        return last;
    }

    private List<Verdict> verify(long from, long to) throws IOException {
        List<ReplayPlan.Part> parts = ReplayPlan.chapters(run.ledger().replayChapters(), from, to);

        try (RunData data = run.openData(listener::note);
                DeviceThread device =
                        DeviceThread.start(Placement.of(run.spec().train().device()), new DeviceSettings(1, 1))) {
            List<Start> starts = new ArrayList<>();
            for (ReplayPlan.Part part : parts) {
                Start start = start(part, data.recipeDigest());
                if (start != null) {
                    starts.add(start);
                }
            }
            return device.call("replay", () -> {
                try {
                    return replay(data, starts);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }

    /** Skips parts whose fingerprint differs from this machine's, unless all of them differ. */
    private List<Verdict> replay(RunData data, List<Start> starts) throws IOException, InterruptedException {
        try (KernelLibrary library = KernelLibrary.open()) {
            List<Optional<String>> fingerprintMismatch = new ArrayList<>();
            for (Start start : starts) {
                RunSetup setup = run.setupOf(start.part().from()).withArithmeticOf(start.fingerprint());
                DeviceThread.setNumThreads(run.threads(start.fingerprint()));
                fingerprintMismatch.add(fingerprintMismatch(start, RunDevice.fingerprint(library, setup)));
            }
            List<Verdict> verdicts = new ArrayList<>();
            for (int i = 0; i < starts.size(); i++) {
                ReplayPlan.Part part = starts.get(i).part();
                if (fingerprintMismatch.get(i).isPresent() && fingerprintMismatch.contains(Optional.<String>empty())) {
                    listener.note("steps " + part.from() + " to " + part.to() + " are of chapter "
                            + part.chapter().number() + " and were skipped: "
                            + fingerprintMismatch.get(i).get());
                } else {
                    replay(library, data, starts.get(i), fingerprintMismatch.get(i))
                            .ifPresent(verdicts::add);
                }
            }
            return verdicts;
        }
    }

    /** Returns empty, after a note, for steps that differ because an earlier release computed them wrongly. */
    private Optional<Verdict> replay(
            KernelLibrary library, RunData data, Start start, Optional<String> fingerprintMismatch)
            throws IOException, InterruptedException {
        ReplayPlan.Part part = start.part();
        fingerprintMismatch.ifPresent(listener::note);
        DeviceThread.setNumThreads(run.threads(start.fingerprint()));
        try (Replay replay = new Replay(library, run, data, start.base(), start.fingerprint())) {
            ReplayRule.Differs differs = firstDifference(replay, part.from(), part.to());
            Optional<UncorrectedSteps> uncorrected = differs == null ? Optional.empty() : replay.uncorrectedSteps();
            if (uncorrected.filter(UncorrectedSteps::certain).isPresent()) {
                listener.note("steps " + part.from() + " to " + part.to() + " were skipped: "
                        + uncorrected.get().explanation());
                return Optional.empty();
            }
            String note = fingerprintMismatch
                    .or(() -> uncorrected.map(UncorrectedSteps::explanation))
                    .map(cause -> ". Note: " + cause)
                    .orElse("");
            Reason difference =
                    differs == null ? null : ReasonCode.STEP_DIFFERS.of(differs.step(), differs.differences() + note);
            return Optional.of(new Verdict(part.from(), part.to(), start.base().step(), difference));
        }
    }

    /**
     * Starts from the chapter's newest usable checkpoint before the part, or from the initial weights. If a later
     * chapter's opening checkpoint was deleted, the part is shortened to start after its oldest retained checkpoint.
     * Returns null if there is none.
     */
    private Start start(ReplayPlan.Part part, String recipeDigest) throws IOException {
        Path checkpoints = run.checkpoints();
        CheckpointCatalog catalog = new CheckpointCatalog(new DirectoryStore(checkpoints));
        Chapter chapter = part.chapter();
        if (!Files.isDirectory(checkpoints)) {
            if (chapter.step() > 0) {
                return startFromLaterCheckpoint(part, List.of());
            }
            listener.note(
                    checkpoints + " holds no checkpoint: the replay begins with step 1, from the initial weights");
            return new Start(part, Base.initial(), chapter.fingerprint());
        }
        RecoveryRule.Requirements requirements =
                new RecoveryRule.Requirements(recipeDigest, chapter.fingerprint(), chapter.step(), false);
        CheckpointCatalog.Recovery recovery = catalog.recover(requirements, part.from() - 1);
        if (recovery.lost()) {
            return startFromLaterCheckpoint(part, catalog.list());
        }
        if (recovery.checkpoint() == null) {
            listener.note(
                    part.from() == 1
                            ? "the replay begins with step 1, from the initial weights"
                            : "no usable checkpoint of step " + (part.from() - 1)
                                    + " or before is kept: the replay begins with"
                                    + " step 1, from the initial weights (" + recovery.reason() + ")");
            return new Start(part, Base.initial(), ReplayPlan.fingerprint(part, run.retainedCheckpoints()));
        }
        CheckpointMetadata facts = recovery.checkpoint().manifest().facts();
        listener.note("the replay begins with the checkpoint of step " + facts.step() + ": " + recovery.reason());
        Fingerprint fingerprint = chapter.fingerprint() == null ? facts.fingerprint() : chapter.fingerprint();
        return new Start(part, Base.checkpoint(facts.step(), facts.appliedSteps(), facts.folder()), fingerprint);
    }

    private Start startFromLaterCheckpoint(ReplayPlan.Part part, List<CheckpointCatalog.Listing> retainedCheckpoints) {
        for (CheckpointCatalog.Listing listing : retainedCheckpoints) {
            boolean withinPart = listing.complete() && listing.step() >= part.from() && listing.step() < part.to();
            if (withinPart && CheckpointCatalog.fault(listing.checkpoint()) == null) {
                CheckpointMetadata facts = listing.checkpoint().manifest().facts();
                if (facts.fingerprint().equals(part.chapter().fingerprint())) {
                    listener.note(skipMessage(part.chapter(), part.from(), facts.step()));
                    return new Start(
                            new ReplayPlan.Part(part.chapter(), facts.step() + 1, part.to(), part.end()),
                            Base.checkpoint(facts.step(), facts.appliedSteps(), facts.folder()),
                            facts.fingerprint());
                }
            }
        }
        listener.note(skipMessage(part.chapter(), part.from(), part.to()));
        return null;
    }

    private static String skipMessage(Chapter chapter, long from, long to) {
        return "steps " + from + " to " + to + " are skipped: the checkpoint of step " + chapter.step()
                + " that chapter " + chapter.number() + " began with is no longer kept";
    }

    private static Optional<String> fingerprintMismatch(Start start, Fingerprint local) {
        if (start.fingerprint() == null) {
            return Optional.empty();
        }
        return start.fingerprint()
                .describeFirstDifference(local)
                .map(item -> "on this machine " + item
                        + ", so the bits may differ although the run is correct: verify on a machine with the"
                        + " run's fingerprint");
    }

    /**
     * Returns the first mismatch in the range, or null. A mismatch in the steps before the range only produces a note,
     * unless the replay cannot continue after it.
     */
    private ReplayRule.Differs firstDifference(Replay replay, long from, long to)
            throws IOException, InterruptedException {
        long base = replay.step();
        boolean noted = false;
        while (replay.step() < to) {
            ReplayRule.Decision comparison = replay.next();
            if (comparison instanceof ReplayRule.Differs differs
                    && (differs.step() >= from || replay.step() < differs.step())) {
                return differs;
            }
            if (comparison instanceof ReplayRule.Differs && !noted) {
                noted = true;
                listener.note("before the range: " + comparison.reason());
            }
            listener.onProgress(replay.step() - base, to - base);
        }
        return null;
    }
}
