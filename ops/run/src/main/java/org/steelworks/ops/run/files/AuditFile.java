package org.steelworks.ops.run.files;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.run.machine.AuditRecord;

/** A run's {@code audits.json}. Only the thread of {@link RunFiles} changes it. */
public final class AuditFile {
    public static final String FILE = "audits.json";

    private static final Logger LOG = LoggerFactory.getLogger(AuditFile.class);
    private static final ObjectMapper MAPPER = new ObjectMapper()
            .setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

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
            if (record == null) {
                throw damaged(file, null);
            }
            return record;
        } catch (NoSuchFileException absent) {
            return AuditRecord.EMPTY;
        } catch (JsonProcessingException | CharConversionException e) {
            throw damaged(file, e);
        }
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
            new AtomicPublish(new DirectoryStore(dir))
                    .file("", FILE, MAPPER.writerWithDefaultPrettyPrinter().writeValueAsBytes(current));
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
