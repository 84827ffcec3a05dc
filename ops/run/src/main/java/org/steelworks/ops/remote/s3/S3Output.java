package org.steelworks.ops.remote.s3;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.io.Disk;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.hub.BlobLock;

/**
 * A command's output, which is staged in the local cache and then uploaded. The staging folder is derived from the URL,
 * so a rerun can resume earlier work. S3 cannot publish a folder atomically, so a marker object blocks readers and
 * other writers until the upload is complete.
 */
public final class S3Output implements Closeable {
    private static final int MAX_MARKER_BYTES = 1024;

    private final S3Url url;
    private final Path stagingDir;
    private final BlobLock lock;
    private final S3Storage storage;
    private boolean claimed;

    public S3Output(S3Url url) throws IOException {
        this(url, S3Settings.ofEnvironment(), S3Cache.fromEnvironment());
    }

    S3Output(S3Url url, S3Settings settings, S3Cache cache) throws IOException {
        this.url = url;
        S3Copies.createPrivately(cache);
        stagingDir = cache.root()
                .resolve("outputs")
                .resolve(Sha256.of(settings.endpoint() + " " + url).substring(0, 32));
        lock = BlobLock.tryAcquire(Path.of(stagingDir + ".lock"))
                .orElseThrow(() -> alreadyExists(url, "another command on this machine is writing it"));
        try {
            Files.createDirectories(files());
            storage = S3Storage.open(settings);
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /** The local path that the command writes to. */
    public Path path() {
        return files().resolve(url.name());
    }

    private Path files() {
        return stagingDir.resolve("files");
    }

    /** A file that exists once the local result is complete, and identifies the command that produced it. */
    private Path commandFile() {
        return stagingDir.resolve("made-by");
    }

    private S3Url marker() {
        return url.resolve(CopyRule.UPLOAD_MARKER);
    }

    /**
     * Reserves an empty S3 folder by writing the marker, which also verifies write access before the work begins.
     *
     * @param command identifies the output
     * @return whether this output is already complete locally and only needs uploading
     */
    public boolean claimFolder(String command) throws IOException {
        Path ownerFile = stagingDir.resolve("owner");
        if (!Files.exists(ownerFile)) {
            Disk.sync(Files.writeString(ownerFile, UUID.randomUUID().toString()));
        }
        Optional<S3Storage.Content> marker = storage.get(marker(), MAX_MARKER_BYTES);
        if (marker.isEmpty()) {
            if (!storage.list(url).isEmpty()) {
                throw alreadyExists(url, "the folder is not empty");
            }
            storage.putIfAbsent(marker(), Files.readAllBytes(ownerFile));
        } else if (!Arrays.equals(marker.get().bytes(), Files.readAllBytes(ownerFile))) {
            throw alreadyExists(url, "another machine is writing it, or did not finish");
        }
        claimed = true;
        if (Files.exists(commandFile()) && !Files.readString(commandFile()).equals(command)) {
            storage.delete(outputFiles().keySet());
            clear();
        }
        return Files.exists(commandFile());
    }

    /** Deletes local work that the command cannot resume. */
    public void clear() throws IOException {
        Files.deleteIfExists(commandFile());
        Disk.delete(files());
        Files.createDirectories(files());
    }

    /** Uploads the claimed folder, without the files that an earlier attempt has uploaded, and deletes the local result. */
    public void publishFolder(String command, S3Progress progress) throws IOException {
        Disk.sync(Files.writeString(commandFile(), command));
        Map<S3Url, Path> missing = outputFiles();
        for (S3Object object : storage.list(url)) {
            if (missing.containsKey(object.url()) && Files.size(missing.get(object.url())) == object.bytes()) {
                missing.remove(object.url());
            }
        }
        upload(missing, progress);
        storage.delete(List.of(marker()));
        claimed = false;
        clear();
        Disk.delete(stagingDir);
    }

    private Map<S3Url, Path> outputFiles() throws IOException {
        try (Stream<Path> all = Files.walk(path())) {
            return all.filter(Files::isRegularFile)
                    .collect(Collectors.toMap(
                            file -> url.resolve(path().relativize(file).toString()), file -> file));
        }
    }

    /**
     * Checks that the URL is free for a single-file result.
     *
     * @param siblingNames candidate names of sibling files; each one that exists in S3 gets an empty local placeholder, so
     *     that the command avoids it
     */
    public void claimFile(List<String> siblingNames) throws IOException {
        if (url.key().isEmpty()
                || !storage.list(url).isEmpty()
                || storage.head(url).isPresent()) {
            throw alreadyExists(url, "it exists already");
        }
        clear();
        for (String name : siblingNames) {
            if (storage.head(url.parent().resolve(name)).isPresent()) {
                Files.createFile(files().resolve(name));
            }
        }
    }

    /** Uploads the file and one sibling, and returns the sibling's URL. */
    public S3Url publishFile(Path sibling, S3Progress progress) throws IOException {
        S3Url siblingUrl = url.parent().resolve(sibling.getFileName().toString());
        upload(Map.of(url, path()), progress);
        storage.upload(sibling, siblingUrl);
        Disk.delete(stagingDir);
        return siblingUrl;
    }

    private void upload(Map<S3Url, Path> files, S3Progress progress) throws IOException {
        storage.uploadAll(
                files,
                progress.counting(
                        url,
                        files.values().stream()
                                .mapToLong(file -> file.toFile().length())
                                .sum()));
    }

    private static FileAlreadyExistsException alreadyExists(S3Url url, String reason) {
        return new FileAlreadyExistsException(url + ": " + reason + "; choose another --out, or delete what is there");
    }

    /** Releases the reservation of the S3 folder if its upload never started. */
    @Override
    public void close() throws IOException {
        try (lock;
                storage) {
            if (claimed && !Files.exists(commandFile())) {
                storage.delete(List.of(marker()));
            }
        }
    }
}
