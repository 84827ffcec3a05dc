package org.steelworks.ops.run.files;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.cfg.EnumFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.device.Finding;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.job.RunLauncher;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.ops.run.folder.FolderLock;

/** A run's {@code audits.json}. While the run is active, only its {@link RunIoThread} changes it. */
public final class AuditFile {
    public static final String FILE = "audits.json";

    private static final Logger LOG = LoggerFactory.getLogger(AuditFile.class);
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .enable(EnumFeature.WRITE_ENUMS_TO_LOWERCASE)
            .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private final Path dir;
    private final long lastStep;
    private FolderLock lock;
    private volatile AuditRecord written = AuditRecord.EMPTY;
    private volatile AuditRecord current = AuditRecord.EMPTY;
    private volatile boolean finished;
    private boolean dirty;
    private boolean failing;

    AuditFile(Path dir, long lastStep) {
        this.dir = dir;
        this.lastStep = lastStep;
    }

    /** Returns an empty record if the run has never had audits. */
    public static AuditRecord read(Path dir) throws IOException {
        Path file = dir.resolve(FILE);
        try {
            AuditRecord record = MAPPER.readValue(Files.readAllBytes(file), AuditRecord.class);
            if (record == null || !hasValidWorkers(record)) {
                throw damaged(file, null);
            }
            return record;
        } catch (NoSuchFileException absent) {
            return AuditRecord.EMPTY;
        } catch (JsonProcessingException | CharConversionException e) {
            throw damaged(file, e);
        }
    }

    /** A submitter may have written the file, and the run turns these names into workers. */
    private static boolean hasValidWorkers(AuditRecord record) {
        Stream<String> ofSpans = Stream.of(record.unchecked(), record.unverified(), record.disputed())
                .flatMap(List::stream)
                .map(AuditRecord.Span::worker);
        try {
            return Stream.concat(record.faulty().stream(), ofSpans)
                    .allMatch(name -> WorkerId.parse(name).toString().equals(name));
        } catch (IllegalArgumentException malformed) {
            return false;
        }
    }

    /**
     * Applies findings to the folder of a run that is not active. Thread-safe.
     *
     * @return empty if the folder has no record
     */
    public static Optional<RunLauncher.Review> review(Path dir, List<Finding> findings) throws IOException {
        if (!Files.exists(dir.resolve(FILE))) {
            return Optional.empty();
        }
        AuditRecord before = read(dir);
        AuditRecord marked = before.withDevices(before.devices().withFindings(findings));
        return Optional.of(new RunLauncher.Review(
                marked.trustAt(Long.MAX_VALUE), marked.equals(before) || tryReplace(dir, before, marked)));
    }

    /** Like {@link #review}, but writes nothing. */
    public static Optional<Trust> assess(Path dir, List<Finding> findings) throws IOException {
        if (!Files.exists(dir.resolve(FILE))) {
            return Optional.empty();
        }
        AuditRecord record = read(dir);
        return Optional.of(
                record.withDevices(record.devices().withFindings(findings)).trustAt(Long.MAX_VALUE));
    }

    private static boolean tryReplace(Path dir, AuditRecord expected, AuditRecord next) {
        try (FolderLock lock = FolderLock.acquireUnfenced(dir)) {
            boolean unchanged = read(dir).equals(expected);
            if (unchanged) {
                write(dir, next);
            }
            return unchanged;
        } catch (IOException e) {
            LOG.debug("{} cannot be replaced", dir.resolve(FILE), e);
            return false;
        }
    }

    /** Makes a run that has not started inherit the state of a step of the run in {@code parent}. */
    public static void inherit(Path parent, long step, Path dir) throws IOException {
        write(Disk.createFolders(dir), read(parent).asStartOf(parent.toString(), step, System.currentTimeMillis()));
    }

    /** Gives a run that has not started a start for which no run has a record. */
    public static void inherit(DeviceHistory.Start start, Path dir) throws IOException {
        write(Disk.createFolders(dir), AuditRecord.EMPTY.withDevices(new DeviceHistory(List.of(), start)));
    }

    /** Returns the work that led to a step of the run in {@code source}, which messages call {@code name}. */
    public static DeviceHistory.Start startFrom(Path source, String name, long step) throws IOException {
        return read(source)
                .asStartOf(name, step, System.currentTimeMillis())
                .devices()
                .start();
    }

    /** Makes a run that has not started depend on one more model. */
    public static void addStart(DeviceHistory.Start start, Path dir) throws IOException {
        AuditRecord record = read(dir);
        write(Disk.createFolders(dir), record.withDevices(record.devices().withAnotherStart(start)));
    }

    private static void write(Path dir, AuditRecord record) throws IOException {
        new AtomicPublish(new DirectoryStore(dir))
                .file("", FILE, MAPPER.writerWithDefaultPrettyPrinter().writeValueAsBytes(record));
    }

    private static IOException damaged(Path file, IOException cause) {
        String line = cause instanceof JsonProcessingException json && json.getLocation() != null
                ? " at line " + json.getLocation().getLineNr()
                : "";
        return new IOException(
                file + " is damaged" + line + ": restore it, or delete it to trust the run's newest checkpoint", cause);
    }

    AuditRecord open(FolderLock folderLock) throws IOException {
        lock = folderLock;
        written = read(dir);
        current = written;
        return current;
    }

    /** Writes the record, or keeps it for a later attempt. A full disk must not stop training. */
    void store(AuditRecord record) {
        current = record;
        dirty = true;
        tryWrite();
    }

    void onDurable(long step) {
        finished = step >= lastStep;
        tryWrite();
    }

    private void tryWrite() {
        try {
            write();
        } catch (IOException e) {
            if (!failing) {
                LOG.warn("{} cannot be written, and will be tried again: {}", dir.resolve(FILE), e.toString());
            }
            failing = true;
        }
    }

    void write() throws IOException {
        if (dirty) {
            lock.checkNotFenced();
            write(dir, current);
            written = current;
            dirty = false;
            failing = false;
        }
    }

    /** Returns the steps that this coordinator or its successor may return to. Thread-safe. */
    List<Long> rollbackSteps() {
        return Stream.of(written, current)
                .flatMap(record -> record.rollbackSteps(finished).stream())
                .toList();
    }
}
