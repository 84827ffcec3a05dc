package org.steelworks.ops.jobs.verify;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.format.CheckpointFacts;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.policy.RecoveryRule;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.id.RunId;
import org.steelworks.core.ledger.ReplayRule;
import org.steelworks.core.ledger.StepRecord;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.run.RunAssignment;
import org.steelworks.core.run.machine.RunPlanSettings;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.data.plan.SampleRange;
import org.steelworks.gpu.kernel.DeviceFacts;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.train.RunDevice;
import org.steelworks.gpu.train.StepSpecs;
import org.steelworks.gpu.train.TrainStep;
import org.steelworks.ops.jobs.data.RunData;
import org.steelworks.ops.jobs.files.RunFolder;
import org.steelworks.ops.jobs.files.RunRecipes;
import org.steelworks.ops.jobs.files.StepRecords;
import org.steelworks.ops.jobs.finetune.AnswerJudge;
import org.steelworks.ops.jobs.finetune.TuningRun;

/**
 * Computes the steps of a run's folder again, on one device and without a cluster, and compares them with the run's
 * ledger. Changes nothing in the folder; the run may go on meanwhile.
 */
public final class LedgerReplay {
    /** Told on the device thread, or before it starts on the caller's. */
    public interface Listener {
        /** Something that a reader of the verdict must know. */
        void note(String sentence);

        /** {@code done} of the {@code total} steps to compute are computed. */
        void computed(long done, long total);
    }

    /**
     * What was found of steps of one chapter.
     *
     * @param from first step compared
     * @param to last step compared
     * @param base step whose state the replay began with
     * @param difference sentence with the first step in the range that differs, or null where all are equal
     */
    public record Verdict(long from, long to, long base, Reason difference) {}

    /**
     * What a device says before it computes steps of a run again.
     *
     * @param identity of the run's recipe and of what its ledger has of these steps, as {@link #identity} gives it
     * @param fingerprint what the bits depend on here
     */
    public record Sight(String identity, Fingerprint fingerprint) {}

    /**
     * Where the replay of a part begins.
     *
     * @param fingerprint of the part's chapter, or null where nothing says it
     */
    private record Start(ReplayPlan.Part part, Base base, Fingerprint fingerprint) {}

    private final RunSpec spec;
    private final Path dir;
    private final RunSetup setup;
    private final Listener listener;

    private LedgerReplay(RunSpec spec, Path dir, Path checkpoints, Listener listener) throws IOException {
        this.spec = spec;
        this.dir = dir;
        this.setup = RunAssignment.of(
                        new RunId("replay"),
                        spec,
                        (checkpoints == null ? RunFolder.checkpoints(dir, spec.checkpoint()) : checkpoints).toString(),
                        RunPlanSettings.WEIGHTS_DIGEST_EVERY,
                        step -> false,
                        0,
                        1,
                        0)
                .begunWith(TuningRun.firstArithmetic(spec, dir))
                .setup();
        this.listener = listener;
    }

    /**
     * Verifies steps. Chapters whose workers computed other bits than this machine are passed over with a note where the range
     * has others; so are steps that no kept checkpoint of their chapter leads to.
     *
     * @param dir folder of the run
     * @param from first step to compare
     * @param to last step to compare, or null for the newest in the ledger
     * @throws NoSuchFileException where folder, recipe or ledger is missing
     * @throws IllegalArgumentException where the ledger has no such range
     * @return what was found, in order; empty where nothing could be computed again, which a note explains
     */
    public static List<Verdict> verify(Path dir, long from, Long to, Listener listener) throws IOException {
        return verify(dir, null, from, to, listener);
    }

    /**
     * The same with the checkpoints of another folder.
     *
     * @param checkpoints null for those that the run itself keeps
     */
    public static List<Verdict> verify(Path dir, Path checkpoints, long from, Long to, Listener listener)
            throws IOException {
        Path folder = folder(dir);
        try (StepLedgerReader ledger = StepLedgerReader.open(new DirectoryStore(folder), "")) {
            long last = last(dir, from, to, ledger.lastStep());
            return new LedgerReplay(spec(folder), folder, checkpoints, listener).verify(ledger, from, last);
        }
    }

    /** The last step of a range whose end may be open; arguments and failures as of {@link #verify}. */
    public static long last(Path dir, long from, Long to) throws IOException {
        return last(dir, from, to, StepLedgerReader.lastStep(new DirectoryStore(folder(dir)), ""));
    }

    /** The folder in which a run keeps its checkpoints, which may not be there yet. */
    public static Path checkpoints(Path dir) throws IOException {
        return RunFolder.checkpoints(folder(dir), spec(folder(dir)).checkpoint());
    }

    /**
     * A range cut into parts that can be verified apart from each other.
     *
     * @param checkpoints folder of those that are kept, or null for the run's own
     */
    public static List<ReplayPlan.Part> parts(Path dir, Path checkpoints, long from, long to) throws IOException {
        Path place = checkpoints == null ? checkpoints(dir) : checkpoints;
        List<ReplayPlan.Kept> kept =
                Files.isDirectory(place) ? kept(new CheckpointCatalog(new DirectoryStore(place)).list()) : List.of();
        try (StepLedgerReader ledger = StepLedgerReader.open(new DirectoryStore(folder(dir)), "")) {
            return ReplayPlan.cut(ReplayPlan.chapters(ledger.chapters(), from, to), kept);
        }
    }

    private static List<ReplayPlan.Kept> kept(List<CheckpointCatalog.Listing> listings) {
        return listings.stream()
                .filter(CheckpointCatalog.Listing::complete)
                .map(listing -> listing.checkpoint().manifest().facts())
                .map(facts -> new ReplayPlan.Kept(facts.step(), facts.fingerprint()))
                .toList();
    }

    /** A digest of the run's recipe and of what the ledger says of these steps: whoever sees the same files has the same. */
    public static String identity(Path dir, long from, long to) throws IOException {
        Path folder = folder(dir);
        DigestStream all = new DigestStream();
        all.put(ByteBuffer.wrap(Files.readAllBytes(folder.resolve(RunFolder.RECIPE))));
        try (StepLedgerReader ledger = StepLedgerReader.open(new DirectoryStore(folder), "")) {
            long last = last(dir, from, to, ledger.lastStep());
            for (long step = from; step <= last; step++) {
                all.put(ByteBuffer.wrap(ledger.read(step).toString().getBytes(StandardCharsets.UTF_8)));
            }
        }
        return all.digest().hex();
    }

    /**
     * What a device here would compute these steps with. Opens data and kernels, so that it fails where {@link #verify} would.
     */
    public static Sight look(Path dir, Path checkpoints, long from, long to) throws IOException {
        String identity = identity(dir, from, to);
        Path folder = folder(dir);
        LedgerReplay replay = new LedgerReplay(spec(folder), folder, checkpoints, null);
        if (checkpoints != null && !Files.isDirectory(checkpoints)) {
            throw new NoSuchFileException(
                    checkpoints + ": there is no such folder; it is beside the run's own checkpoints, so this machine"
                            + " needs access to the whole run folder");
        }
        List<ReplayPlan.Part> parts = parts(dir, checkpoints, from, to);
        Chapter last = parts.get(parts.size() - 1).chapter();
        try (RunData data = RunData.open(replay.spec, folder);
                DeviceThread device = DeviceThread.start(new DeviceSettings(replay.threads(last), 1))) {
            return new Sight(identity, device.call("look", () -> {
                try (KernelLibrary host = KernelLibrary.open()) {
                    return RunDevice.fingerprint(host, replay.setup.matching(last.fingerprint()));
                }
            }));
        }
    }

    private static Path folder(Path dir) throws NoSuchFileException {
        Path folder = dir.toAbsolutePath().normalize();
        if (!Files.isDirectory(folder)) {
            throw new NoSuchFileException(dir + ": there is no such folder; specify the folder of a run");
        }
        return folder;
    }

    private static long last(Path dir, long from, Long to, long recorded) throws NoSuchFileException {
        if (recorded == 0) {
            throw new NoSuchFileException(dir + ": its ledger has no step yet; wait until the run has completed one");
        }
        long last = to == null ? recorded : to;
        if (from < 1 || from > last || last > recorded) {
            throw new IllegalArgumentException("steps " + from + " to " + last + " of " + dir
                    + ": the ledger has the steps 1 to " + recorded + "; choose --from and --to among them, in order");
        }
        return last;
    }

    private static RunSpec spec(Path folder) throws IOException {
        Path recipe = folder.resolve(RunFolder.RECIPE);
        if (!Files.isRegularFile(recipe)) {
            throw new NoSuchFileException(
                    recipe + ": there is no such file; a run writes it when it starts, so check that this"
                            + " is a run's folder");
        }
        RunSpec asked = RunRecipes.reader()
                .read(recipe, new Overrides(List.of(), Map.of()))
                .spec();
        return TuningRun.read(asked, folder);
    }

    private List<Verdict> verify(StepLedgerReader ledger, long from, long to) throws IOException {
        List<ReplayPlan.Part> parts = ReplayPlan.chapters(ledger.chapters(), from, to);
        try (RunData data = RunData.open(spec, dir);
                DeviceThread device = DeviceThread.start(
                        new DeviceSettings(threads(parts.get(parts.size() - 1).chapter()), 1))) {
            List<Start> starts = new ArrayList<>();
            for (ReplayPlan.Part part : parts) {
                Start start = start(part, data.recipeDigest());
                if (start != null) {
                    starts.add(start);
                }
            }
            return device.call("replay", () -> {
                try {
                    return replay(data, ledger, starts);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }

    private int threads(Chapter chapter) {
        String said = chapter.fingerprint() == null
                ? null
                : chapter.fingerprint().items().get(DeviceFacts.THREADS);
        return said == null ? spec.cluster().threadsPerWorker() : Integer.parseInt(said);
    }

    private List<Verdict> replay(RunData data, StepLedgerReader ledger, List<Start> starts)
            throws IOException, InterruptedException {
        Map<Arithmetic, List<Start>> versions = new EnumMap<>(Arithmetic.class);
        starts.forEach(start -> versions.computeIfAbsent(
                        setup.matching(start.fingerprint()).arithmetic(), version -> new ArrayList<>())
                .add(start));
        try (KernelLibrary library = KernelLibrary.open()) {
            boolean some = versions.entrySet().stream().anyMatch(version -> {
                Fingerprint here = RunDevice.fingerprint(library, setup.with(version.getKey()));
                return version.getValue().stream()
                        .anyMatch(start -> foreign(start, here).isEmpty());
            });
            List<Verdict> verdicts = new ArrayList<>();
            // a run never returns to an older arithmetic, so the verdicts stay in order
            for (Map.Entry<Arithmetic, List<Start>> version : versions.entrySet()) {
                RunSetup own = setup.with(version.getKey());
                try (RunDevice work = RunDevice.open(
                        library, own, new RunStateSource(own), BufferSource.PRIVATE, AnswerJudge.of(own))) {
                    for (Start start : version.getValue()) {
                        replay(work, data, ledger, start, some).ifPresent(verdicts::add);
                    }
                }
            }
            return verdicts;
        }
    }

    /** @param skipsForeign whether a part with another fingerprint than this machine's is skipped */
    private Optional<Verdict> replay(
            RunDevice work, RunData data, StepLedgerReader ledger, Start start, boolean skipsForeign)
            throws IOException, InterruptedException {
        ReplayPlan.Part part = start.part();
        Optional<String> foreign = foreign(start, work.fingerprint());
        if (foreign.isPresent() && skipsForeign) {
            listener.note("steps " + part.from() + " to " + part.to() + " are of chapter "
                    + part.chapter().number() + " and were skipped: " + foreign.get());
            return Optional.empty();
        }
        foreign.ifPresent(listener::note);
        TrainStep step =
                new TrainStep(work, StepSpecs.of(setup, work.memory().buckets().size()));
        step.load(start.base());
        ReplayRule.Differs differs = firstDifference(step, data, ledger, start.base(), part.from(), part.to());
        String note = foreign.map(why -> ". Note: " + why).orElse("");
        Reason difference = differs == null ? null : ReasonCode.STEP_DIFFERS.of(differs.step(), differs.what() + note);
        return Optional.of(new Verdict(part.from(), part.to(), start.base().step(), difference));
    }

    /**
     * The newest usable checkpoint of the chapter before the part, or the run's beginning. Where a later chapter has let the
     * checkpoint go that it began with, the part begins behind the oldest one that is kept; null where there is none.
     */
    private Start start(ReplayPlan.Part part, String recipeDigest) throws IOException {
        Path checkpoints = Path.of(setup.checkpoints());
        CheckpointCatalog catalog = new CheckpointCatalog(new DirectoryStore(checkpoints));
        Chapter chapter = part.chapter();
        if (!Files.isDirectory(checkpoints)) {
            if (chapter.step() > 0) {
                return later(part, List.of());
            }
            listener.note(
                    checkpoints + " holds no checkpoint: the replay begins with step 1, from the initial weights");
            return new Start(part, Base.initial(), chapter.fingerprint());
        }
        RecoveryRule.Wanted wanted =
                new RecoveryRule.Wanted(recipeDigest, chapter.fingerprint(), chapter.step(), false);
        CheckpointCatalog.Recovery found = catalog.recover(wanted, part.from() - 1);
        if (found.lost()) {
            return later(part, catalog.list());
        }
        if (found.checkpoint() == null) {
            listener.note(
                    part.from() == 1
                            ? "the replay begins with step 1, from the initial weights"
                            : "no usable checkpoint of step " + (part.from() - 1)
                                    + " or before is kept: the replay begins with"
                                    + " step 1, from the initial weights (" + found.reason() + ")");
            return new Start(part, Base.initial(), ReplayPlan.fingerprint(part, kept(catalog.list())));
        }
        CheckpointFacts facts = found.checkpoint().manifest().facts();
        listener.note("the replay begins with the checkpoint of step " + facts.step() + ": " + found.reason());
        Fingerprint own = chapter.fingerprint() == null ? facts.fingerprint() : chapter.fingerprint();
        return new Start(part, Base.checkpoint(facts.step(), facts.appliedSteps(), facts.folder()), own);
    }

    private Start later(ReplayPlan.Part part, List<CheckpointCatalog.Listing> kept) {
        for (CheckpointCatalog.Listing listing : kept) {
            boolean inside = listing.complete() && listing.step() >= part.from() && listing.step() < part.to();
            if (inside && CheckpointCatalog.fault(listing.checkpoint()) == null) {
                CheckpointFacts facts = listing.checkpoint().manifest().facts();
                if (facts.fingerprint().equals(part.chapter().fingerprint())) {
                    listener.note(passedOver(part.chapter(), part.from(), facts.step()));
                    return new Start(
                            new ReplayPlan.Part(part.chapter(), facts.step() + 1, part.to(), part.end()),
                            Base.checkpoint(facts.step(), facts.appliedSteps(), facts.folder()),
                            facts.fingerprint());
                }
            }
        }
        listener.note(passedOver(part.chapter(), part.from(), part.to()));
        return null;
    }

    private static String passedOver(Chapter chapter, long from, long to) {
        return "steps " + from + " to " + to + " are skipped: the checkpoint of step " + chapter.step()
                + " that chapter " + chapter.number() + " began with is no longer kept";
    }

    private static Optional<String> foreign(Start start, Fingerprint here) {
        if (start.fingerprint() == null) {
            return Optional.empty();
        }
        return start.fingerprint()
                .difference(here)
                .map(item -> "on this machine " + item
                        + ", so the bits may differ although the run is correct: verify on a machine with the"
                        + " run's fingerprint");
    }

    /** The first difference in the range, or null. Steps before the range are computed, and noted where they differ. */
    private ReplayRule.Differs firstDifference(
            TrainStep step, RunData data, StepLedgerReader ledger, Base base, long from, long to)
            throws IOException, InterruptedException {
        long applied = base.appliedSteps();
        boolean noted = false;
        for (long s = base.step() + 1; s <= to; s++) {
            long number = s;
            StepRecord recorded = ledger.read(s);
            Decision decision = step.run(s, applied, leaf -> tokens(data, number, leaf));
            applied = decision.appliedSteps();
            ReplayRule.Decision compared =
                    ReplayRule.decide(recorded, StepRecords.of(decision, data.feed(), setup.objective()));
            if (compared instanceof ReplayRule.Differs differs && s >= from) {
                return differs;
            }
            if (compared instanceof ReplayRule.Differs && !noted) {
                noted = true;
                listener.note("before the range: " + compared.reason());
            }
            listener.computed(s - base.step(), to - base.step());
        }
        return null;
    }

    private int[] tokens(RunData data, long step, int leaf) {
        SampleRange samples = data.feed().leaf(step, leaf);
        int block = data.blocks().blockLength();
        int[] ids = new int[samples.count() * block];
        try {
            for (int i = 0; i < samples.count(); i++) {
                data.blocks().read(samples.first() + i, ids, i * block);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ids;
    }
}
