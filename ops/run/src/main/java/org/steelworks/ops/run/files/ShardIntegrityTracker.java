package org.steelworks.ops.run.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.PendingRollback;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.shard.ShardDamage;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * Tracks which of a run's steps are known to come from intact shards. It chooses the next shard for the background
 * check, protects a fallback checkpoint, and determines how far the run must roll back after damage. Confined to the
 * {@link RunIoThread}.
 */
public final class ShardIntegrityTracker {
    public static final String FILE = "shard-checks.json";

    private static final Logger LOG = LoggerFactory.getLogger(ShardIntegrityTracker.class);
    private static final long SAVE_INTERVAL_MS = 10_000;

    /**
     * The minimum interval between fallback checkpoints. Protecting less training time is not worth the extra disk
     * space.
     */
    private static final long FALLBACK_INTERVAL_MS = 600_000;

    /**
     * The settings that {@link RunFolder} does not provide.
     *
     * @param validation the shards of {@code data.validation}
     * @param node the node that feeds the run at its start
     * @param repaired all damage that this node has ever found in the run's shards
     */
    public record Setup(
            DataSpec.Order order,
            long seed,
            long steps,
            List<ShardEntry> validation,
            String node,
            List<ShardDamage> repaired) {}

    /**
     * A scheduled check of one shard.
     *
     * @param after the last step recorded before the check
     * @param nodes the nodes that have fed the run since the shard's last successful check
     * @param chapters the number of chapters begun since the files were opened
     */
    public record Check(int index, String sha256, long after, Set<String> nodes, int chapters) {}

    private final RunFolder folder;
    private final Setup setup;
    private final Clock clock;
    private FolderLock lock;
    private ShardChecks checks;
    private DataRecord cachedRecord;
    private List<ShardEntry> shards;
    private String node;
    private int chapters;
    private boolean rolledBack;
    private boolean dirty;
    private long savedMs;
    private volatile long reached;
    private volatile boolean rollbackPending;
    private volatile List<Long> fallbacks = List.of();

    ShardIntegrityTracker(RunFolder folder, Setup setup, Clock clock) {
        this.folder = folder;
        this.setup = setup;
        this.clock = clock;
    }

    /**
     * Loads the state file. If there is none, the newest checkpoint is trusted: the run is new, is a fork, or comes
     * from a release that hashed all shards at every start.
     */
    void open(FolderLock folderLock, long lastRecordedStep, long newestCheckpoint) throws IOException {
        lock = folderLock;
        Path file = folder.dir().resolve(FILE);
        if (Files.exists(file)) {
            checks = ShardChecks.read(file);
        } else {
            checks = new ShardChecks();
            checks.fallbackStep = Math.max(newestCheckpoint, folder.retention().forkStep());
            checks.fallbackChosenMs = clock.millis();
        }
        byte[] stored = checks.bytes();
        // A copied run folder may have fewer steps than this file records.
        resetTo(lastRecordedStep);
        node = setup.node();
        recordPastDamage(setup.repaired());
        if (checks.lastStepByFeedNode.containsKey(node) && Arrays.equals(stored, checks.bytes())) {
            // The file lacks only progress, so a full disk does not keep a coordinator from restarting.
            onStored();
            dirty = true;
            saveProgress();
        } else {
            save();
        }
    }

    /** Validation shards come first, so that added shards change no index. */
    private List<ShardEntry> shards() {
        DataRecord record = folder.data().record();
        if (!record.equals(cachedRecord)) {
            cachedRecord = record;
            shards = new ArrayList<>(setup.validation());
            Stream.concat(record.first().stream(), record.additions().stream().map(Addition::shards))
                    .flatMap(List::stream)
                    .forEach(shard -> shards.add(shard.entry()));
            while (checks.verifiedThroughStep.size() < shards.size()) {
                checks.verifiedThroughStep.add(checks.fallbackStep);
            }
        }
        return shards;
    }

    void reached(long step) {
        reached = step;
    }

    // ---- the background check

    public Check nextCheck() {
        return check(checks.nextShardIndex % shards().size());
    }

    /** Returns the check of a training shard that the run may have read since its last check, if there is one. */
    public Optional<Check> nextUnchecked() {
        int count = shards().size();
        int first = checks.nextShardIndex;
        return IntStream.range(first, first + count)
                .map(index -> index % count)
                .filter(index -> !rollbackPending
                        && index >= setup.validation().size()
                        && checks.verifiedThroughStep.get(index) < reached)
                .mapToObj(this::check)
                .findFirst();
    }

    private Check check(int index) {
        Set<String> nodes = checks.lastStepByFeedNode.keySet().stream()
                .filter(name -> checks.lastStepByFeedNode.get(name) >= checks.verifiedThroughStep.get(index))
                .collect(Collectors.toSet());
        return new Check(index, shards.get(index).sha256(), reached, nodes, chapters);
    }

    /** Records that the shard is intact. Returns whether this completes a pass over all shards. */
    public boolean markVerified(Check check) {
        if (check.chapters() == chapters && !rollbackPending) {
            checks.verifiedThroughStep.set(
                    check.index(), Math.max(check.after(), checks.verifiedThroughStep.get(check.index())));
        }
        checks.nextShardIndex = (check.index() + 1) % shards().size();
        dirty = true;
        if (checks.nextShardIndex == 0 || Math.abs(clock.millis() - savedMs) >= SAVE_INTERVAL_MS) {
            saveProgress();
        }
        return checks.nextShardIndex == 0;
    }

    // ---- checkpoints

    /**
     * Returns the steps that the run may have to roll back to. The newest checkpoint at or before each step must be
     * retained.
     */
    public static List<Long> rollbackSteps(Path dir) throws IOException {
        ShardChecks checks = storedChecks(dir);
        return Stream.of(checks.fallbackStep, checks.nextFallbackStep, checks.lastTrustedStep)
                .filter(step -> step > 0)
                .toList();
    }

    /** Returns a warning if the run in a folder may have read a damaged shard by this step. */
    public static Optional<Reason> damageWarning(Path dir, long step) throws IOException {
        ShardChecks checks = storedChecks(dir);
        return checks.lastTrustedStep == ShardChecks.NONE || step <= checks.lastTrustedStep
                ? Optional.empty()
                : Optional.of(ReasonCode.SHARD_DOUBT.of(checks.lastTrustedStep, checks.damagedFile));
    }

    private static ShardChecks storedChecks(Path dir) throws IOException {
        return Files.exists(dir.resolve(FILE)) ? ShardChecks.read(dir.resolve(FILE)) : new ShardChecks();
    }

    /** How many checkpoints a run of this duration keeps for a rollback: at most the current fallback and the next. */
    public static long maxFallbackCheckpoints(double runMinutes) {
        return (long) Math.min(2, runMinutes * 60_000 / FALLBACK_INTERVAL_MS);
    }

    /** Whether retention must keep the checkpoint of a step. Thread-safe. */
    boolean protects(long step) {
        return rollbackPending || (reached < setup.steps() && fallbacks.contains(step));
    }

    void onCheckpointStored(long step) {
        long now = clock.millis();
        if (checks.nextFallbackStep == ShardChecks.NONE
                && Math.abs(now - checks.fallbackChosenMs) >= FALLBACK_INTERVAL_MS) {
            checks.nextFallbackStep = step;
            checks.fallbackChosenMs = now;
            fallbacks = Stream.concat(fallbacks.stream(), Stream.of(step)).toList();
            dirty = true;
            saveProgress();
        }
    }

    // ---- damage

    /**
     * Records that the feed has moved to another node.
     *
     * @return the reason to stop, if the run may have read damaged data from that node earlier; otherwise empty
     */
    public Reason onFeedMoved(String newNode, List<ShardDamage> repaired) throws IOException {
        checks.lastStepByFeedNode.put(node, reached);
        node = newNode;
        List<ShardDamage> newDamage = recordPastDamage(repaired);
        if (!newDamage.isEmpty()) {
            return recordDamage(newNode, newDamage.get(0));
        }
        dirty = true;
        saveProgress();
        return Reason.NONE;
    }

    /**
     * Records past corruption on the current feed node, and returns the new incidents that affect this run. An incident
     * can be new because another run detected it, or because its report was lost in a crash.
     */
    private List<ShardDamage> recordPastDamage(List<ShardDamage> repaired) {
        List<ShardDamage> newDamage = new ArrayList<>();
        for (ShardDamage damage : repaired) {
            if (checks.incidents.add(damage.id())
                    && checks.lastStepByFeedNode.containsKey(node)
                    && markUntrusted(damage)) {
                newDamage.add(damage);
            }
        }
        return newDamage;
    }

    /** Records damage durably, and returns why the run must stop. */
    public Reason recordDamage(String foundBy, ShardDamage damage) throws IOException {
        checks.incidents.add(damage.id());
        markUntrusted(damage);
        save();
        Reason reason = ReasonCode.SHARD_DAMAGED.of(damage.file(), foundBy, damage.sha256());
        return rollbackPending ? reason.and(ReasonCode.RESUMES_BEFORE.of(checks.lastTrustedStep + 1)) : reason;
    }

    /**
     * Marks the steps that may have read the corrupt shard as untrusted. Returns false for a validation shard, which
     * never affects the weights.
     */
    private boolean markUntrusted(ShardDamage damage) {
        int index = shards().stream().map(ShardEntry::sha256).toList().lastIndexOf(damage.sha256());
        if (index < setup.validation().size()) {
            return false;
        }
        long afterStep = checks.verifiedThroughStep.get(index);
        // a pending data change may still alter the sample order
        long lastTrustedStep = cachedRecord.hasPending()
                ? afterStep
                : FirstShardRead.stepBefore(
                        damage.sha256(),
                        afterStep,
                        folder.data().ledger(),
                        setup.order(),
                        setup.seed(),
                        folder.feed().globalBatch());
        if (checks.lastTrustedStep == ShardChecks.NONE || lastTrustedStep < checks.lastTrustedStep) {
            checks.lastTrustedStep = lastTrustedStep;
            checks.damagedFile = damage.file();
        }
        rollbackPending = true;
        rolledBack = false;
        return true;
    }

    /** Null unless the run must roll back. */
    PendingRollback pendingRollback() {
        return rollbackPending
                ? new PendingRollback(
                        checks.lastTrustedStep,
                        ReasonCode.SHARD_DOUBT.of(checks.lastTrustedStep, checks.damagedFile),
                        List.of())
                : null;
    }

    /**
     * Called when a chapter starts after this step. Later steps read their data again, so their verification state is
     * reset.
     */
    void onChapterStarted(long step) throws IOException {
        chapters++;
        rolledBack = rollbackPending;
        resetTo(step);
        save();
    }

    /**
     * Completes a rollback once a generation is journalled. Before that, a new coordinator could wrongly trust the
     * workers' state.
     */
    void onGenerationJournalled() throws IOException {
        if (rolledBack) {
            rolledBack = false;
            checks.lastTrustedStep = ShardChecks.NONE;
            save();
        }
    }

    private void resetTo(long step) {
        reached = step;
        checks.verifiedThroughStep.replaceAll(afterStep -> Math.min(afterStep, step));
        checks.fallbackStep = Math.min(checks.fallbackStep, step);
        checks.nextFallbackStep = checks.nextFallbackStep > step ? ShardChecks.NONE : checks.nextFallbackStep;
    }

    // ---- the file

    /** Saves pending changes, and only logs a failure. A stale file merely causes some shards to be verified again. */
    void saveProgress() {
        try {
            if (dirty) {
                save();
            }
        } catch (IOException e) {
            LOG.warn(
                    "{} cannot be written, and will be tried again: {}",
                    folder.dir().resolve(FILE),
                    e.toString());
        }
    }

    private void save() throws IOException {
        List<Long> checked = checks.verifiedThroughStep;
        int count = shards().size();
        if (checks.nextFallbackStep != ShardChecks.NONE
                && checks.nextFallbackStep <= Collections.min(checked.subList(0, count))) {
            checks.fallbackStep = checks.nextFallbackStep;
            checks.nextFallbackStep = ShardChecks.NONE;
        }
        checks.lastStepByFeedNode.merge(node, reached, Math::max);
        savedMs = clock.millis();
        lock.checkNotFenced();
        new AtomicPublish(new DirectoryStore(folder.dir())).file("", FILE, checks.bytes());
        dirty = false;
        onStored();
    }

    private void onStored() {
        fallbacks = List.of(checks.fallbackStep, checks.nextFallbackStep);
        rollbackPending = checks.lastTrustedStep != ShardChecks.NONE;
    }
}
