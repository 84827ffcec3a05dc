package org.steelworks.ops.transfer.upload;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.platform.machine.ByteSize;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.transfer.upload.UploadManifest.Entry;
import org.steelworks.ops.transfer.upload.UploadRefused.Reason;

/**
 * Stores all uploads. Each API token has its own {@link UploadSpace}, and files are deduplicated only within it, so
 * knowing a hash gives no access to another token's data. All state is on disk. Thread-safe, and safe for control nodes
 * that share the folder. Methods block on disk I/O.
 */
public final class UploadStore {
    /** Each transfer holds a thread. */
    private static final int MAX_TRANSFERS_PER_TOKEN = 8;
    /** Small files cost inodes, which the quota does not count. */
    private static final int MAX_FILES_PER_TOKEN = 100_000;

    /**
     * One lock object per upload space. This map and {@link #RECEIVING} are static because file locks are process-wide,
     * and a node creates a new store when it restarts its actor system.
     */
    private static final Map<Path, Object> MONITORS = new ConcurrentHashMap<>();

    private static final Set<Path> RECEIVING = ConcurrentHashMap.newKeySet();

    /** A summary of a stored upload. */
    public record UploadSummary(
            UploadId upload, String name, int files, long bytes, boolean complete, Instant lastUse) {}

    /** @param bytes the size counted against the quota; identical files count once, whether or not they have arrived */
    public record Usage(long bytes, List<UploadSummary> uploads) {}

    @FunctionalInterface
    private interface Work<T> {
        T run(UploadSpace space) throws IOException;
    }

    private final UploadSettings settings;
    private final Clock clock;
    private final FreeSpace freeSpace;

    public UploadStore(UploadSettings settings, Clock clock) {
        this.settings = settings;
        this.clock = clock;
        this.freeSpace = new FreeSpace(settings);
    }

    public UploadSettings settings() {
        return settings;
    }

    /** The folder that holds all uploads of the token with this id. It may not exist yet. */
    public static Path folderOf(Path jobsDir, String token) {
        return jobsDir.resolve(UploadId.FOLDER).resolve(UploadId.namespaceOf(token));
    }

    private UploadSpace space(String name) {
        return new UploadSpace(settings.dir().resolve(name));
    }

    private <T> T withLock(String name, Work<T> work) throws IOException {
        UploadSpace space = space(name);
        synchronized (MONITORS.computeIfAbsent(space.dir(), dir -> new Object())) {
            Path file = Disk.createFolders(space.dir()).resolve("lock");
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                    FileLock held = channel.lock()) {
                return work.run(space);
            }
        }
    }

    /**
     * Starts or resumes an upload, and publishes it once no file is missing. Resets its expiry time.
     *
     * @throws UploadRefused if the quota or disk space is insufficient, in which case a new upload is removed
     */
    public UploadState declare(String spaceName, UploadManifest manifest, long quota) throws UploadRefused {
        UploadId upload = new UploadId(spaceName, manifest.id());
        String id = upload.id();
        try {
            return withLock(spaceName, space -> {
                boolean isNew = !Files.exists(space.manifestFile(id));
                try {
                    if (isNew) {
                        begin(space, id, manifest, quota);
                    }
                    space.touch(id, clock.instant());
                    return advance(space, upload, manifest);
                } catch (IOException e) {
                    if (isNew) {
                        space.remove(id);
                    }
                    throw e;
                }
            });
        } catch (IOException e) {
            throw FreeSpace.toRejection(e);
        }
    }

    private void begin(UploadSpace space, String id, UploadManifest manifest, long quota) throws IOException {
        Map<Content, Path> stored = new HashMap<>();
        Set<Content> distinctContents = new HashSet<>();
        int files = manifest.files().size();
        for (String other : space.ids()) {
            boolean complete = space.isComplete(other);
            for (Entry file : space.manifest(other).files()) {
                files++;
                distinctContents.add(Content.of(file));
                if (complete) {
                    stored.put(Content.of(file), space.folder(other).resolve(file.path()));
                }
            }
        }
        long used = Content.bytes(distinctContents);
        manifest.files().forEach(file -> distinctContents.add(Content.of(file)));
        requireQuota(used, Content.bytes(distinctContents) - used, files, quota);
        space.writeManifest(id, manifest);
        Disk.createFolders(space.staging(id));
        for (Entry file : manifest.distinct()) {
            Path identicalFile = stored.get(Content.of(file));
            if (identicalFile != null) {
                // If hard-linking fails, the client sends the file again.
                UploadSpace.link(space.verifiedFile(id, file.sha256(), file.bytes()), identicalFile);
            }
        }
    }

    private record Content(String sha256, long bytes) {
        static Content of(Entry file) {
            return new Content(file.sha256(), file.bytes());
        }

        static long bytes(Set<Content> contents) {
            return contents.stream().mapToLong(Content::bytes).sum();
        }
    }

    private static void requireQuota(long used, long additional, int files, long quota) throws UploadRefused {
        if (additional > 0 && used + additional > quota) {
            throw new UploadRefused(
                    Reason.QUOTA,
                    "the upload needs " + ByteSize.format(additional) + ", and the token already uses "
                            + ByteSize.format(used) + " of its quota of " + ByteSize.format(quota),
                    "Remove uploads with steel uploads rm, or ask an administrator to raise steel.uploads.quota or to"
                            + " create the token with --upload-quota");
        }
        if (files > MAX_FILES_PER_TOKEN) {
            throw new UploadRefused(
                    Reason.QUOTA,
                    "the token's uploads would have " + files + " files, and the limit is " + MAX_FILES_PER_TOKEN,
                    "Remove uploads with steel uploads rm, or send fewer, larger files");
        }
    }

    private UploadState advance(UploadSpace space, UploadId upload, UploadManifest manifest) throws IOException {
        String id = upload.id();
        if (space.isComplete(id)) {
            return new UploadState(upload, space.folder(id), false, List.of());
        }
        Disk.createFolders(space.staging(id));
        List<UploadState.Missing> missing = new ArrayList<>();
        boolean busy = activeTransfers(space.dir()) >= MAX_TRANSFERS_PER_TOKEN;
        long needed = 0;
        for (Entry file : manifest.distinct()) {
            if (!Files.exists(space.verifiedFile(id, file.sha256(), file.bytes()))) {
                Path part = space.partialFile(id, file.sha256(), file.bytes());
                busy |= isBeingWritten(part);
                long offset = Files.size(part);
                missing.add(new UploadState.Missing(file, offset));
                needed += file.bytes() - offset;
            }
        }
        freeSpace.require(needed);
        if (missing.isEmpty()) {
            space.publish(id, manifest);
        }
        return new UploadState(upload, space.folder(id), busy && !missing.isEmpty(), missing);
    }

    private static long activeTransfers(Path folder) {
        return RECEIVING.stream().filter(part -> part.startsWith(folder)).count();
    }

    /**
     * Whether any process is writing a partial file. Creates the file if it is absent. A file that this process is
     * writing is not reopened, because closing the second handle would release its lock.
     */
    private static boolean isBeingWritten(Path part) throws IOException {
        if (RECEIVING.contains(part)) {
            return true;
        }
        try (FileChannel channel = FileChannel.open(part, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            return channel.tryLock() == null;
        }
    }

    /**
     * Receives the rest of a file that {@link #declare} listed as missing. Blocks while bytes arrive.
     *
     * @param bytes the size of the whole file
     */
    public void receive(UploadId upload, String sha256, long bytes, long offset, InputStream remainingContent)
            throws UploadRefused {
        if (!sha256.matches("[0-9a-f]{64}")) {
            throw notExpected(upload, sha256, bytes);
        }
        Path part = space(upload.space()).partialFile(upload.id(), sha256, bytes);
        try {
            FileChannel channel = withLock(upload.space(), space -> {
                if (!Files.exists(part)) {
                    throw notExpected(upload, sha256, bytes);
                }
                return claim(space, part, offset);
            });
            try (channel) {
                new IncomingFile(channel, sha256, bytes, freeSpace::require, IncomingFile.SPACE_CHECK_INTERVAL_BYTES)
                        .complete(remainingContent);
                withLock(upload.space(), space -> {
                    space.touch(upload.id(), clock.instant());
                    return Disk.rename(part, space.verifiedFile(upload.id(), sha256, bytes));
                });
            } finally {
                RECEIVING.remove(part);
            }
        } catch (IOException e) {
            throw FreeSpace.toRejection(e);
        }
    }

    private static UploadRefused notExpected(UploadId upload, String sha256, long bytes) {
        return new UploadRefused(
                Reason.UNKNOWN,
                "this token has no upload " + upload.id() + " that lacks " + bytes + " bytes with the hash " + sha256,
                "POST the list of files again to see what is missing, and send all of a file from its offset on");
    }

    private static FileChannel claim(UploadSpace space, Path part, long offset) throws IOException {
        String hint = "POST the list of files again, wait until it is not busy, and use the offset in the answer";
        if (activeTransfers(space.dir()) >= MAX_TRANSFERS_PER_TOKEN || isBeingWritten(part)) {
            throw new UploadRefused(Reason.CONFLICT, "other transfers of this token are under way", hint);
        }
        if (Files.size(part) != offset) {
            throw new UploadRefused(
                    Reason.CONFLICT, Files.size(part) + " bytes of this file have arrived, not " + offset, hint);
        }
        FileChannel channel = FileChannel.open(part, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            channel.lock();
        } catch (IOException e) {
            channel.close();
            throw e;
        }
        RECEIVING.add(part);
        return channel;
    }

    /** The uploads of a space. */
    public Usage usage(String spaceName) throws IOException {
        return withLock(spaceName, space -> {
            List<UploadSummary> uploads = new ArrayList<>();
            Set<Content> distinctContents = new HashSet<>();
            for (String id : space.ids()) {
                UploadManifest manifest = space.manifest(id);
                manifest.files().forEach(file -> distinctContents.add(Content.of(file)));
                uploads.add(new UploadSummary(
                        new UploadId(spaceName, id),
                        manifest.name(),
                        manifest.files().size(),
                        manifest.bytes(),
                        space.isComplete(id),
                        space.lastUse(id)));
            }
            return new Usage(Content.bytes(distinctContents), uploads);
        });
    }

    /** The uploads of all tokens. */
    public List<UploadId> all() throws IOException {
        List<UploadId> all = new ArrayList<>();
        for (String name : new DirectoryStore(settings.dir()).list("")) {
            if (name.matches(UploadId.NAMESPACE_PATTERN)) {
                space(name).ids().forEach(id -> all.add(new UploadId(name, id)));
            }
        }
        return all;
    }

    /** Resets an upload's expiry time. Returns false if this node does not have the complete upload. */
    public boolean touch(UploadId upload) throws IOException {
        UploadSpace space = space(upload.space());
        try {
            space.touch(upload.id(), clock.instant());
        } catch (NoSuchFileException e) {
            return false;
        }
        return space.isComplete(upload.id());
    }

    /** A file of a complete upload; the empty path names its manifest. */
    public Path file(UploadId upload, String path) throws UploadRefused {
        UploadSpace space = space(upload.space());
        if (!space.isComplete(upload.id())) {
            throw unknown(upload.id());
        }
        if (path.isEmpty()) {
            return space.manifestFile(upload.id());
        }
        UploadManifest.checkPath(path);
        return space.folder(upload.id()).resolve(path);
    }

    public static UploadRefused unknown(String id) {
        return new UploadRefused(Reason.UNKNOWN, "this token has no upload " + id, "steel uploads ls lists them");
    }

    /** @throws UploadRefused if there is no such upload, or this node is receiving it */
    public void remove(UploadId upload) throws IOException {
        withLock(upload.space(), space -> {
            if (!Files.exists(space.manifestFile(upload.id()))) {
                throw unknown(upload.id());
            }
            if (activeTransfers(space.staging(upload.id())) > 0) {
                throw new UploadRefused(
                        Reason.CONFLICT, "upload " + upload.id() + " is being received", "Stop that transfer first");
            }
            space.remove(upload.id());
            return null;
        });
    }

    /** Removes an upload if its last use is longer ago than {@code steel.uploads.expire-after}; true if it did. */
    boolean expire(UploadId upload) throws IOException {
        String id = upload.id();
        Instant cutoff = clock.instant().minus(settings.expireAfter());
        return withLock(upload.space(), space -> {
            if (activeTransfers(space.staging(id)) > 0) {
                space.touch(id, clock.instant());
            }
            boolean expired =
                    Files.exists(space.manifestFile(id)) && space.lastUse(id).isBefore(cutoff);
            if (expired) {
                space.remove(id);
            }
            return expired;
        });
    }
}
