package org.steelworks.ops.run.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.Doubt;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.shard.ShardDamage;

/**
 * Tracks which of a run's steps are known to come from intact shards. It chooses the next shard for the background
 * check, protects a fallback checkpoint, and determines how far the run must roll back after damage. Confined to the
 * thread of {@link RunFiles}.
 */
public final class ShardTrust {
    public static final String FILE = "shard-checks.json";

    private static final Logger LOG = LoggerFactory.getLogger(ShardTrust.class);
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
    private DataRecord listed;
    private List<ShardEntry> shards;
    private String node;
    private int chapters;
    private boolean rolledBack;
    private boolean unsaved;
    private long savedMs;
    private volatile long reached;
    private volatile boolean inDoubt;
    private volatile List<Long> fallbacks = List.of();

    ShardTrust(RunFolder folder, Setup setup, Clock clock) {
        this.folder = folder;
        this.setup = setup;
        this.clock = clock;
    }

    /**
     * Loads the state file. If there is none, the newest checkpoint is trusted: the run is new, is a fork, or comes
     * from a release that hashed all shards at every start.
     */
    void open(FolderLock folderLock, long recorded, long newestCheckpoint) throws IOException {
        lock = folderLock;
        Path file = folder.dir().resolve(FILE);
        if (Files.exists(file)) {
            checks = ShardChecks.read(file);
        } else {
            checks = new ShardChecks();
            checks.fallback = Math.max(newestCheckpoint, folder.retention().forkStep());
            checks.fallbackChosenMs = clock.millis();
        }
        // A copied run folder may have fewer steps than this file records.
        forgetAfter(recorded);
        node = setup.node();
        noteRepairs(setup.repaired());
        save();
    }

    /** Validation shards come first, so that added shards change no index. */
    private List<ShardEntry> shards() {
        DataRecord record = folder.data().record();
        if (!record.equals(listed)) {
            listed = record;
            shards = new ArrayList<>(setup.validation());
            Stream.concat(record.first().stream(), record.additions().stream().map(Addition::shards))
                    .flatMap(List::stream)
                    .forEach(shard -> shards.add(shard.entry()));
            while (checks.checkedAfter.size() < shards.size()) {
                checks.checkedAfter.add(checks.fallback);
            }
        }
        return shards;
    }

    void reached(long step) {
        reached = step;
    }

    // ---- the background check

    public Check next() {
        int index = checks.next % shards().size();
        Set<String> nodes = checks.feeds.keySet().stream()
                .filter(name -> checks.feeds.get(name) >= checks.checkedAfter.get(index))
                .collect(Collectors.toSet());
        return new Check(index, shards.get(index).sha256(), reached, nodes, chapters);
    }

    /** Records that the shard is intact. Returns whether this completes a pass over all shards. */
    public boolean passed(Check check) {
        if (check.chapters() == chapters && !inDoubt) {
            checks.checkedAfter.set(check.index(), Math.max(check.after(), checks.checkedAfter.get(check.index())));
        }
        checks.next = (check.index() + 1) % shards().size();
        unsaved = true;
        if (checks.next == 0 || Math.abs(clock.millis() - savedMs) >= SAVE_INTERVAL_MS) {
            saveProgress();
        }
        return checks.next == 0;
    }

    // ---- checkpoints

    /**
     * Returns the steps that the run may have to roll back to. The newest checkpoint at or before each step must be
     * retained.
     */
    public static List<Long> rollbackSteps(Path dir) throws IOException {
        ShardChecks checks = storedChecks(dir);
        return Stream.of(checks.fallback, checks.nextFallback, checks.trusted)
                .filter(step -> step > 0)
                .toList();
    }

    /** Returns a warning if the run in a folder may have read a damaged shard by this step. */
    public static Optional<Reason> damageWarning(Path dir, long step) throws IOException {
        ShardChecks checks = storedChecks(dir);
        return checks.trusted == ShardChecks.NONE || step <= checks.trusted
                ? Optional.empty()
                : Optional.of(ReasonCode.SHARD_DOUBT.of(checks.trusted, checks.damagedFile));
    }

    private static ShardChecks storedChecks(Path dir) throws IOException {
        return Files.exists(dir.resolve(FILE)) ? ShardChecks.read(dir.resolve(FILE)) : new ShardChecks();
    }

    /** Whether retention must keep the checkpoint of a step. Thread-safe. */
    boolean protects(long step) {
        return inDoubt || (reached < setup.steps() && fallbacks.contains(step));
    }

    void stored(long step) {
        long now = clock.millis();
        if (checks.nextFallback == ShardChecks.NONE
                && Math.abs(now - checks.fallbackChosenMs) >= FALLBACK_INTERVAL_MS) {
            checks.nextFallback = step;
            checks.fallbackChosenMs = now;
            fallbacks = Stream.concat(fallbacks.stream(), Stream.of(step)).toList();
            unsaved = true;
            saveProgress();
        }
    }

    // ---- damage

    /**
     * Records that the feed has moved to another node.
     *
     * @return the reason to stop, if the run may have read damaged data from that node earlier; otherwise empty
     */
    public Reason moved(String newNode, List<ShardDamage> repaired) throws IOException {
        checks.feeds.put(node, reached);
        node = newNode;
        List<ShardDamage> newDamage = noteRepairs(repaired);
        if (!newDamage.isEmpty()) {
            return damaged(newNode, newDamage.get(0));
        }
        unsaved = true;
        saveProgress();
        return Reason.NONE;
    }

    /**
     * Records past corruption on the current feed node, and returns the new incidents that affect this run. An incident
     * can be new because another run detected it, or because its report was lost in a crash.
     */
    private List<ShardDamage> noteRepairs(List<ShardDamage> repaired) {
        List<ShardDamage> newDamage = new ArrayList<>();
        for (ShardDamage damage : repaired) {
            if (checks.incidents.add(damage.id()) && checks.feeds.containsKey(node) && distrust(damage)) {
                newDamage.add(damage);
            }
        }
        return newDamage;
    }

    /** Records damage durably, and returns why the run must stop. */
    public Reason damaged(String foundBy, ShardDamage damage) throws IOException {
        checks.incidents.add(damage.id());
        distrust(damage);
        save();
        Reason reason = ReasonCode.SHARD_DAMAGED.of(damage.file(), foundBy, damage.sha256());
        return inDoubt ? reason.and(ReasonCode.RESUMES_BEFORE.of(checks.trusted + 1)) : reason;
    }

    /**
     * Marks the steps that may have read the corrupt shard as untrusted. Returns false for a validation shard, which
     * never affects the weights.
     */
    private boolean distrust(ShardDamage damage) {
        int index = shards().stream().map(ShardEntry::sha256).toList().lastIndexOf(damage.sha256());
        if (index < setup.validation().size()) {
            return false;
        }
        long after = checks.checkedAfter.get(index);
        // a pending data change may still alter the sample order
        long trusted = listed.hasPending()
                ? after
                : FirstRead.stepBefore(
                        damage.sha256(),
                        after,
                        folder.data().ledger(),
                        setup.order(),
                        setup.seed(),
                        folder.feed().globalBatch());
        if (checks.trusted == ShardChecks.NONE || trusted < checks.trusted) {
            checks.trusted = trusted;
            checks.damagedFile = damage.file();
        }
        inDoubt = true;
        rolledBack = false;
        return true;
    }

    /** Null unless the run must roll back. */
    Doubt doubt() {
        return inDoubt
                ? new Doubt(checks.trusted, ReasonCode.SHARD_DOUBT.of(checks.trusted, checks.damagedFile), List.of())
                : null;
    }

    /**
     * Called when a chapter starts after this step. Later steps read their data again, so their verification state is
     * reset.
     */
    void chapter(long step) throws IOException {
        chapters++;
        rolledBack = inDoubt;
        forgetAfter(step);
        save();
    }

    /**
     * Completes a rollback once a generation is journalled. Before that, a new coordinator could wrongly trust the
     * workers' state.
     */
    void generation() throws IOException {
        if (rolledBack) {
            rolledBack = false;
            checks.trusted = ShardChecks.NONE;
            save();
        }
    }

    private void forgetAfter(long step) {
        reached = step;
        checks.checkedAfter.replaceAll(after -> Math.min(after, step));
        checks.fallback = Math.min(checks.fallback, step);
        checks.nextFallback = checks.nextFallback > step ? ShardChecks.NONE : checks.nextFallback;
    }

    // ---- the file

    /** Saves pending changes, and only logs a failure. A stale file merely causes some shards to be verified again. */
    void saveProgress() {
        try {
            if (unsaved) {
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
        List<Long> checked = checks.checkedAfter;
        int count = shards().size();
        if (checks.nextFallback != ShardChecks.NONE
                && checks.nextFallback <= Collections.min(checked.subList(0, count))) {
            checks.fallback = checks.nextFallback;
            checks.nextFallback = ShardChecks.NONE;
        }
        checks.feeds.merge(node, reached, Math::max);
        savedMs = clock.millis();
        lock.check();
        new AtomicPublish(new DirectoryStore(folder.dir())).file("", FILE, checks.bytes());
        unsaved = false;
        fallbacks = List.of(checks.fallback, checks.nextFallback);
        inDoubt = checks.trusted != ShardChecks.NONE;
    }
}
