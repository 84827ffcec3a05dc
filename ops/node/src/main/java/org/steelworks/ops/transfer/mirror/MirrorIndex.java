package org.steelworks.ops.transfer.mirror;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.core.job.JobOwner;

/**
 * The content of {@code mirror.json}: the mirror's writer, and the objects that make up the run. The constructors
 * reject entries that are unsafe to restore.
 *
 * @param revision incremented with each write of the index
 * @param chapters the opening steps of the ledger's chapters
 * @param checkpoints oldest first
 * @param setAside superseded and damaged checkpoints, which are neither resumed from nor deleted
 * @param token the name of the API token that owns the mirror, empty if a local command created it, or null if the
 *     release that created it recorded no owner
 * @param tokenId that token's id, which unlike its name is never reused. Null if none was recorded
 */
@RecordBuilder
record MirrorIndex(
        int format,
        long revision,
        Writer writer,
        List<StoredFile> files,
        List<Long> chapters,
        List<StoredCheckpoint> checkpoints,
        List<StoredCheckpoint> setAside,
        String token,
        String tokenId)
        implements MirrorIndexBuilder.With {
    /** Format 1 lacks {@code setAside}, {@code token} and {@link StoredCheckpoint#permanent}. */
    static final int FORMAT = 2;

    private static final Pattern REVISION = Pattern.compile("r([0-9]{8,18})/");

    /**
     * Identifies the launch of a run that writes to the mirror.
     *
     * @param owner the run folder's id from its {@link MirrorOwnerMarker}
     * @param id unique to each launch
     * @param fence the fencing token of its scheduler
     * @param copy tells apart the copies of a folder that have one path on several machines. Null if it is unknown
     */
    record Writer(UUID owner, UUID id, long fence, String node, String dir, String copy) {
        /** Whether the other writer is the same node with another copy of the folder, as in a cloned cluster. */
        boolean isCloneOf(Writer other) {
            return node.equals(other.node) && copy != null && other.copy != null && !copy.equals(other.copy);
        }

        Writer {
            Stream.of(owner, id, node, dir).forEach(Objects::requireNonNull);
        }

        String location() {
            return (dir + (node.isEmpty() ? "" : " on node " + node)).replaceAll("\\p{Cc}", "?");
        }
    }

    /** An S3 object that stores one byte range of a file. */
    record Block(long revision, long bytes, String sha256) {}

    /** A mirrored file. Files in subfolders, except replies, consist of a single block. */
    record StoredFile(String name, long modifiedMs, List<Block> blocks) {
        StoredFile {
            blocks = List.copyOf(blocks);
            if (!MirrorNames.isAllowed(name)) {
                throw new IllegalArgumentException("it lists a file that does not belong in a run folder");
            }
        }

        static String key(String name, long revision, int block) {
            return folder(revision) + "/" + name + (block == 0 ? "" : "." + block);
        }

        String key(int block) {
            return key(name, blocks.get(block).revision(), block);
        }

        long bytes() {
            return blocks.stream().mapToLong(Block::bytes).sum();
        }
    }

    /**
     * A checkpoint, whose own manifest lists its files and their checksums.
     *
     * @param bytes the total size of its files
     * @param manifest the manifest's SHA-256
     * @param permanent whether the {@code checkpoint.keep_every} of any writer has covered it
     */
    record StoredCheckpoint(long step, boolean timed, long revision, long bytes, String manifest, boolean permanent) {
        StoredCheckpoint keptBy(long keepEvery) {
            return new StoredCheckpoint(
                    step, timed, revision, bytes, manifest, permanent || (keepEvery > 0 && step % keepEvery == 0));
        }

        String key() {
            return folder(revision) + "/" + CheckpointLocation.FOLDER + "/" + CheckpointMetadata.folder(step);
        }
    }

    MirrorIndex {
        Objects.requireNonNull(writer);
        files = List.copyOf(files);
        chapters = List.copyOf(chapters);
        setAside = setAside == null ? List.of() : List.copyOf(setAside);
        checkpoints = List.copyOf(checkpoints).stream()
                .sorted(Comparator.comparingLong(StoredCheckpoint::step))
                .toList();
    }

    /** Revision 0, the state before the first index is written. */
    static MirrorIndex empty(Writer writer) {
        return new MirrorIndex(FORMAT, 0, writer, List.of(), List.of(), List.of(), List.of(), null, null);
    }

    static String folder(long revision) {
        return String.format(Locale.ROOT, "r%08d", revision);
    }

    /** Returns the revision in an object key, or empty if the key is not in a revision folder. */
    static Optional<Long> revisionOf(String key) {
        Matcher matcher = REVISION.matcher(key);
        return matcher.lookingAt() ? Optional.of(Long.parseLong(matcher.group(1))) : Optional.empty();
    }

    MirrorIndex next(
            Writer newWriter,
            List<StoredFile> newFiles,
            List<Long> newChapters,
            List<StoredCheckpoint> newCheckpoints) {
        return new MirrorIndex(
                FORMAT, revision + 1, newWriter, newFiles, newChapters, newCheckpoints, setAside, token, tokenId);
    }

    /** Returns the next revision, in which only this file is new. */
    MirrorIndex nextWith(StoredFile changed) {
        List<StoredFile> next = Stream.concat(
                        files.stream().filter(file -> !file.name().equals(changed.name())), Stream.of(changed))
                .toList();
        return with().revision(revision + 1).files(next).build();
    }

    /** Returns the index after a claim. A local command has no token, and keeps the recorded one. */
    MirrorIndex claimedBy(JobOwner submitter, MirrorIndex before) {
        return submitter != null
                ? with().token(submitter.name()).tokenId(submitter.token()).build()
                : withToken(before.revision() == 0 ? "" : before.token());
    }

    /** Moves the matching checkpoints to {@link #setAside}. */
    MirrorIndex settingAside(Predicate<StoredCheckpoint> unusable) {
        return with().checkpoints(checkpoints.stream().filter(unusable.negate()).toList())
                .setAside(Stream.concat(setAside.stream(), checkpoints.stream().filter(unusable))
                        .toList())
                .build();
    }

    /** Whether a run has mirrored a checkpoint, even if it was set aside since. */
    boolean holdsRun() {
        return !checkpoints.isEmpty() || !setAside.isEmpty();
    }

    Optional<StoredFile> file(String name) {
        return files.stream().filter(file -> file.name().equals(name)).findFirst();
    }

    long ledgerBytes() {
        return file(MirrorNames.LEDGER).map(StoredFile::bytes).orElse(0L);
    }

    /** Returns the newest checkpoint's step, or 0 if there is none. */
    long newestStep() {
        return checkpoints.isEmpty()
                ? 0
                : checkpoints.get(checkpoints.size() - 1).step();
    }

    /** The keys of all blocks and checkpoint folders. */
    Set<String> keys() {
        Set<String> keys = new HashSet<>();
        files.forEach(file ->
                IntStream.range(0, file.blocks().size()).mapToObj(file::key).forEach(keys::add));
        checkpoints.forEach(checkpoint -> keys.add(checkpoint.key()));
        setAside.forEach(checkpoint -> keys.add(checkpoint.key()));
        return keys;
    }

    /** Maps an object key to its form in {@link #keys}: the folder for a checkpoint file, otherwise the key itself. */
    static String entryOf(String key) {
        return key.startsWith("/" + CheckpointLocation.FOLDER + "/", key.indexOf('/'))
                ? key.substring(0, key.lastIndexOf('/'))
                : key;
    }
}
