package org.steelworks.data.pack;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.io.Disk;
import org.steelworks.core.io.OrderedTasks;
import org.steelworks.data.shard.ShardFolder;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.data.shard.ShardWriter;

/**
 * Records the finished shards of a packing job, each with the point from which the job can resume. Not thread-safe.
 *
 * <p>Shards are synced and hashed in the background before their line is appended. A lost or torn line only repeats
 * work, so the journal itself is not synced. Its lock keeps a second job out of the folder.
 */
final class PackJournal implements Closeable {
    private static final int SEALING_THREADS = 4;
    /** Increment this if the same token files would give other shards. Shards of text stay valid. */
    private static final int CONVERSION_VERSION = 1;

    /**
     * One line of the journal.
     *
     * @param options a digest of all settings that affect the output, excluding the input files
     * @param inputs the digest of the input files, from {@link InputDigests}
     * @param outputs a digest of the sizes and modification times of the shards' files
     * @param shards the shards completed since the previous line
     * @param remainder a note on how the leftover tokens were handled if the packing process has ended, otherwise empty
     * @param conversionVersion the rules by which token ids were converted. It is 0 in the journals of earlier releases
     */
    record Entry(
            String options,
            String inputs,
            String outputs,
            List<ShardIndex.Shard> shards,
            ResumePoint point,
            String remainder,
            int conversionVersion) {}

    private final Path folder;
    private final FileChannel file;
    private final String options;
    private final PackPlan plan;
    private final InputDigests inputs;
    private final List<Entry> entries = new ArrayList<>();
    private final OrderedTasks<Entry> sealing = new OrderedTasks<>("pack-seal", SEALING_THREADS);
    /** After a failure nothing more is appended, because the lines must have no gap. */
    private boolean failed;

    PackJournal(ShardFolder out, String options, PackPlan plan, InputDigests inputs) throws IOException {
        this.folder = out.staging();
        this.options = options;
        this.plan = plan;
        this.inputs = inputs;
        this.file = FileChannel.open(
                out.journal(), StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            if (!lock()) {
                throw new FileAlreadyExistsException(folder.getParent()
                        + ": another steel pack is writing to this folder; wait for it, or choose another with --out");
            }
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    /** Whether a folder has the journal of a job with these options. */
    static boolean beganWith(ShardFolder out, String options) throws IOException {
        if (!Files.isRegularFile(out.journal())) {
            return false;
        }
        try (InputStream in = Files.newInputStream(out.journal());
                JsonParser first = JSON.createParser(in)) {
            return first.nextToken() == JsonToken.START_OBJECT
                    && options.equals(JSON.readValue(first, Entry.class).options());
        } catch (JsonProcessingException damaged) {
            return false;
        }
    }

    private boolean lock() throws IOException {
        try {
            return file.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }

    /** Loads the valid prefix of the journal and truncates the rest. Returns the reason if an entry was invalid. */
    Optional<String> recover() throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(file.size()));
        Disk.read(file, bytes, 0);
        Optional<String> problem = Optional.empty();
        int validBytes = 0;
        for (int end = 0; end < bytes.position() && problem.isEmpty(); end++) {
            if (bytes.get(end) == '\n') {
                try {
                    Entry entry = JSON.readValue(
                            new String(bytes.array(), validBytes, end - validBytes, StandardCharsets.UTF_8),
                            Entry.class);
                    problem = problem(entry);
                    if (problem.isEmpty()) {
                        entries.add(entry);
                        validBytes = end + 1;
                    }
                } catch (JsonProcessingException e) {
                    problem = Optional.of("its journal is damaged");
                }
            }
        }
        file.truncate(validBytes).position(validBytes);
        return problem;
    }

    private Optional<String> problem(Entry entry) throws IOException {
        if (!options.equals(entry.options())) {
            return Optional.of("the options, the tokenizer or the release have changed");
        }
        if (!inputs.upTo(entry.point()).equals(entry.inputs())) {
            return Optional.of("input files were changed, added or removed");
        }
        if (entry.conversionVersion() != CONVERSION_VERSION && plan.hasConverted(entry.point())) {
            return Optional.of("another release converted its token ids by other rules");
        }
        if (!outputDigest(entry.shards()).equals(entry.outputs())
                || folder.resolve(ShardFolder.QUARANTINE).toFile().length()
                        < entry.point().quarantineBytes()) {
            return Optional.of("files in " + folder + " were changed or removed");
        }
        return Optional.empty();
    }

    private String outputDigest(List<ShardIndex.Shard> shards) throws IOException {
        StringBuilder metadata = new StringBuilder();
        for (Path path : files(shards)) {
            metadata.append(Files.size(path)).append(' ').append(Files.getLastModifiedTime(path));
        }
        return Sha256.of(metadata.toString());
    }

    /** Returns the shards' existing files. A padding-only shard has no source file. */
    private List<Path> files(List<ShardIndex.Shard> shards) {
        return shards.stream()
                .flatMap(shard -> ShardFolder.files(folder, shard).stream())
                .filter(Files::exists)
                .toList();
    }

    /**
     * Hashes and syncs finished shards in the background, and queues their journal entry. Their source files must be
     * closed, and the quarantine file flushed.
     */
    void add(List<ShardWriter.Sealed> sealed, ResumePoint point, String remainder) throws IOException {
        sealing.submit(() -> {
            List<ShardIndex.Shard> shards = new ArrayList<>();
            for (ShardWriter.Sealed shard : sealed) {
                shards.add(shard.toIndexEntry());
            }
            for (Path path : files(shards)) {
                Disk.sync(path);
            }
            if (point.quarantineBytes() > 0) {
                Disk.sync(folder.resolve(ShardFolder.QUARANTINE));
            }
            Disk.sync(folder);
            return new Entry(
                    options, inputs.upTo(point), outputDigest(shards), shards, point, remainder, CONVERSION_VERSION);
        });
        appendReady();
    }

    /** Appends the entries whose background work has finished. Blocks only if the queue is full. */
    void appendReady() throws IOException {
        while (sealing.hasResult() || sealing.isFull()) {
            appendNext();
        }
    }

    /** Waits until all shards are recorded. */
    void flush() throws IOException {
        while (!failed && !sealing.isEmpty()) {
            appendNext();
        }
    }

    private void appendNext() throws IOException {
        failed = true;
        try {
            Entry entry = sealing.take();
            Disk.write(file, StandardCharsets.UTF_8.encode(JSON.writeValueAsString(entry) + "\n"));
            entries.add(entry);
        } catch (IOException e) {
            throw ShardWriter.fileWriteError(folder, e);
        }
        failed = false;
    }

    void clear() throws IOException {
        entries.clear();
        file.truncate(0);
    }

    boolean isEmpty() throws IOException {
        return file.size() == 0;
    }

    ResumePoint point() {
        return entries.isEmpty()
                ? ResumePoint.START
                : entries.get(entries.size() - 1).point();
    }

    List<ShardIndex.Shard> shards() {
        return entries.stream().flatMap(entry -> entry.shards().stream()).toList();
    }

    int shardCount(int process) {
        return entries.stream()
                .filter(entry -> entry.point().process() == process)
                .mapToInt(entry -> entry.shards().size())
                .sum();
    }

    /** Returns the note on leftover tokens of each finished packing process. */
    List<String> remainderNotes() {
        return entries.stream()
                .map(Entry::remainder)
                .filter(note -> !note.isEmpty())
                .toList();
    }

    /** Returns the output files that the journal's entries cover. */
    Set<Path> files() {
        Set<Path> files = new HashSet<>(files(shards()));
        if (point().rejected() > 0) {
            files.add(folder.resolve(ShardFolder.QUARANTINE));
        }
        return files;
    }

    @Override
    public void close() throws IOException {
        sealing.close();
        file.close();
    }
}
