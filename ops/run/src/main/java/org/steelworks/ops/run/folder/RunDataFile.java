package org.steelworks.ops.run.folder;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.run.RunStorage.DataChangeSummary;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.DataChange;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.growth.InvalidMixture;
import org.steelworks.data.growth.MixtureChange;
import org.steelworks.data.shard.format.InvalidShard;

/**
 * A run's {@code data.json}: its initial shards and all later data changes. A change is durable when the call returns.
 *
 * <p>A writer must hold the {@link FolderLock}. The writers are the thread of {@code RunFiles}, {@link #addToStopped}
 * and {@link #changeMixtureOfStopped}. Any thread may call {@link #ledger} and {@link #record}.
 */
public final class RunDataFile {
    public static final String FILE = "data.json";

    private final Path dir;
    private final List<Double> initialWeights;
    private final int globalBatch;
    private volatile DataRecord record;
    private volatile DataLedger ledger;

    private RunDataFile(Path dir, List<Double> initialWeights, int globalBatch, DataRecord record) {
        this.dir = dir;
        this.initialWeights = List.copyOf(initialWeights);
        this.globalBatch = globalBatch;
        this.record = record;
        this.ledger = record.ledger(initialWeights, globalBatch);
    }

    /** Reads the record in a run folder, or returns null if the run has none yet. */
    public static @Nullable DataRecord read(Path dir) throws IOException {
        Path file = dir.resolve(FILE);
        return Files.isRegularFile(file) ? DataRecordText.read(Files.readString(file), file) : null;
    }

    /** Returns the local files and folders of a run's additions, including the pending ones. */
    public static List<Path> addedPaths(Path dir) throws IOException {
        return Stream.ofNullable(read(dir))
                .flatMap(record -> record.additions().stream())
                .flatMap(addition -> addition.paths().stream())
                .map(Path::of)
                .filter(Path::isAbsolute)
                .toList();
    }

    /**
     * Wraps a record without writing anything.
     *
     * @param initialWeights the recipe's mixture weights
     * @param globalBatch the number of samples per step
     * @throws InvalidShard if the record does not form a valid data ledger
     */
    public static RunDataFile of(Path dir, List<Double> initialWeights, int globalBatch, DataRecord record)
            throws InvalidShard {
        try {
            return new RunDataFile(dir, initialWeights, globalBatch, record);
        } catch (IllegalArgumentException e) {
            throw new InvalidShard(dir.resolve(FILE) + ": " + e.getMessage(), e);
        }
    }

    /** Returns the run's initial shards and all data changes, including pending ones. */
    public DataRecord record() {
        return record;
    }

    /** Returns the data ledger, excluding changes that have not been scheduled for a step yet. */
    public DataLedger ledger() {
        return ledger;
    }

    /** The run's initial data ledger. */
    public DataLedger initialLedger() {
        return record.initialLedger(initialWeights);
    }

    /** Returns why the shards cannot be added, or null if they can. */
    public String validationError(Addition addition) {
        return record.validationError(addition, initialWeights, globalBatch);
    }

    /**
     * Writes the record of a new run. For an existing run, checks that the file is unchanged since it was read.
     *
     * @throws IOException if the data changed in the meantime, or the write fails
     */
    public void begin() throws IOException {
        DataRecord stored = read(dir);
        if (stored == null) {
            write(record);
        } else if (!stored.equals(record)) {
            throw new IOException("the data were changed in " + dir.resolve(FILE)
                    + " while the run was starting; no step was trained without that change: resume the run");
        }
    }

    /** Stores added shards as a pending change, which {@link #schedulePending} later schedules for a step. */
    public void add(Addition addition) throws IOException {
        String validationError = validationError(addition);
        if (validationError != null) {
            throw new InvalidShard(validationError);
        }
        append(addition);
    }

    /**
     * Stores new mixture weights as a pending change, which {@link #schedulePending} later schedules for a step.
     *
     * @param newWeights the weights by dataset index; omitted datasets keep their latest weights
     * @throws InvalidMixture if the weights are invalid for the run
     */
    public MixtureChange changeMixture(Map<Integer, Double> newWeights) throws IOException {
        try {
            MixtureChange change = record.changeWeights(newWeights, initialWeights);
            String validationError = record.validationError(change, initialWeights, globalBatch);
            if (validationError != null) {
                throw new InvalidMixture(validationError);
            }
            append(change);
            return change;
        } catch (IllegalArgumentException e) {
            throw new InvalidMixture(e.getMessage(), e);
        }
    }

    private void append(DataChange change) throws IOException {
        DataRecord updated = record.with(change);
        write(updated);
        record = updated;
    }

    /**
     * Schedules the pending changes by choosing the step after which they take effect.
     *
     * @param earliest the earliest allowed point, which may follow steps that are not in the ledger yet
     * @param lastRecordedStep the last step in the step ledger
     * @return a description of the changes to the data ledger
     */
    public DataChangeSummary schedulePending(DataPlace earliest, long lastRecordedStep) throws IOException {
        if (!record.hasPending()) {
            return new DataChangeSummary("", "");
        }
        long step = Math.max(
                Math.max(earliest.step(), lastRecordedStep), record.place().step());
        DataPlace assigned = new DataPlace(step, earliest.generation());
        List<DataRecord.Effect> effects = record.effects(assigned, initialWeights, globalBatch);
        DataRecord scheduled = record.scheduledAt(assigned);
        DataLedger updated = scheduled.ledger(initialWeights, globalBatch);
        write(scheduled);
        record = scheduled;
        ledger = updated;
        return new DataChangeSummary(
                describe(effects, Addition.class, step), describe(effects, MixtureChange.class, step));
    }

    private static String describe(List<DataRecord.Effect> effects, Class<? extends DataChange> kind, long step) {
        String description = effects.stream()
                .filter(effect -> kind.isInstance(effect.change()))
                .map(DataRecord.Effect::description)
                .collect(Collectors.joining("; "));
        return description.isEmpty() ? "" : "from step " + (step + 1) + " on: " + description;
    }

    /**
     * Adds shards to a stopped run. They take effect when it resumes.
     *
     * @throws InvalidShard if a shard cannot be added; the message names it
     * @throws IOException if a run is using the folder, or the write fails
     */
    public void addToStopped(Addition addition) throws IOException {
        try (FolderLock lock = FolderLock.acquireUnfenced(dir)) {
            reload();
            add(addition);
        }
    }

    /**
     * Changes a stopped run's mixture weights, like {@link #changeMixture}. They take effect when it resumes.
     *
     * @throws InvalidMixture if the weights are invalid for the run
     * @throws IOException if a run is using the folder, or the write fails
     */
    public MixtureChange changeMixtureOfStopped(Map<Integer, Double> newWeights) throws IOException {
        try (FolderLock lock = FolderLock.acquireUnfenced(dir)) {
            reload();
            return changeMixture(newWeights);
        }
    }

    private void reload() throws IOException {
        DataRecord stored = read(dir);
        if (stored != null) {
            record = stored;
            ledger = stored.ledger(initialWeights, globalBatch);
        }
    }

    private void write(DataRecord data) throws IOException {
        write(dir, data);
    }

    /** Writes the record into the folder of a run that has not started yet. */
    public static void write(Path dir, DataRecord data) throws IOException {
        byte[] text = DataRecordText.write(data).getBytes(StandardCharsets.UTF_8);
        new AtomicPublish(new DirectoryStore(dir)).file("", FILE, text);
    }
}
