package org.steelworks.ops.cli.client;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.run.export.GgufFiles;

/** Unpacks a download into a hidden folder next to its target, and publishes the files once all are complete. */
final class DownloadFolder implements Closeable {
    private static final String PREFIX = ".steel-download-";
    private static final Pattern TEMPORARY = Pattern.compile(Pattern.quote(PREFIX) + "([0-9]{1,10})-[0-9a-f]+");
    private static final int BUFFER_BYTES = 512 << 10;

    private final Path target;
    private final Store store;
    private final String temporary;
    private final Thread onInterrupt = new Thread(this::discard, "download-cleanup");
    private boolean discarded;

    /** @param target an absolute path */
    DownloadFolder(Path target, long bytes) throws IOException {
        this.target = target;
        this.store = new DirectoryStore(target.getParent());
        String suffix = Integer.toHexString(target.getFileName().toString().hashCode());
        this.temporary = PREFIX + ProcessHandle.current().pid() + "-" + suffix;
        removeAbandoned(suffix);
        requireSpace(bytes);
        Runtime.getRuntime().addShutdownHook(onInterrupt);
    }

    static void requireAbsent(Path target) throws FileAlreadyExistsException {
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            throw new FileAlreadyExistsException(
                    target + ": already exists; give --out a folder that does not exist, or remove this one");
        }
    }

    /** Removes temporary folders left by killed downloads to the same target. */
    private void removeAbandoned(String suffix) throws IOException {
        for (String name : store.list("")) {
            Matcher matcher = TEMPORARY.matcher(name);
            if (matcher.matches()
                    && name.endsWith("-" + suffix)
                    && (name.equals(temporary)
                            || ProcessHandle.of(Long.parseLong(matcher.group(1)))
                                    .isEmpty())) {
                store.delete(name);
            }
        }
    }

    private void requireSpace(long bytes) throws IOException {
        Path existing = target.getParent();
        while (!Files.exists(existing)) {
            existing = existing.getParent();
        }
        long free = Files.getFileStore(existing).getUsableSpace();
        if (free < bytes) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "the download needs " + Hub.formatSize(bytes) + ", but " + existing + " has " + Hub.formatSize(free)
                            + " free: free some space, or choose another --out");
        }
    }

    /**
     * Extracts a tar archive without its top folder, and publishes the files.
     *
     * @param progress called after each chunk
     * @return the number of files
     */
    int unpack(InputStream archive, Runnable progress) throws IOException {
        int files = extract(archive, progress);
        publish();
        return files;
    }

    /**
     * Like {@link #unpack}, for an archive whose GGUF file becomes the target.
     *
     * @return the Modelfile, which is placed as an export places it
     */
    Path unpackGguf(InputStream archive, Runnable progress) throws IOException {
        extract(archive, progress);
        return publishGguf();
    }

    private int extract(InputStream archive, Runnable progress) throws IOException {
        TarArchiveInputStream tar = new TarArchiveInputStream(archive, "UTF-8");
        Set<String> folders = new LinkedHashSet<>();
        byte[] buffer = new byte[BUFFER_BYTES];
        int files = 0;
        for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry(), files++) {
            String file = temporary + "/" + name(entry);
            String folder = file.substring(0, file.lastIndexOf('/'));
            folders.add(folder);
            try (Store.Output out = create(folder, file, entry)) {
                for (int count = tar.read(buffer); count >= 0; count = tar.read(buffer)) {
                    out.write(ByteBuffer.wrap(buffer, 0, count));
                    progress.run();
                }
                out.sync();
            }
        }
        archive.transferTo(OutputStream.nullOutputStream());
        for (String folder : folders) {
            store.syncFolder(folder);
        }
        return files;
    }

    private static String name(TarArchiveEntry entry) {
        List<String> parts = List.of(entry.getName().split("/", -1));
        if (parts.size() < 2 || parts.stream().anyMatch(part -> part.matches("(?s)\\.{0,2}|.*[\\\\\\p{Cntrl}].*"))) {
            throw unsafe(entry, "is not a plain path inside the download");
        }
        if (entry.getLinkFlag() != TarConstants.LF_NORMAL) {
            throw unsafe(entry, "is not a regular file");
        }
        return String.join("/", parts.subList(1, parts.size()));
    }

    private static CommandFailure unsafe(TarArchiveEntry entry, String reason) {
        return new CommandFailure(
                CommandFailure.FAILED,
                "the cluster sent '" + entry.getName().replaceAll("\\p{Cntrl}", "?") + "', which " + reason
                        + ". Nothing was kept; check --cluster and tell its administrator");
    }

    private synchronized Store.Output create(String folder, String file, TarArchiveEntry entry) throws IOException {
        requireNotDiscarded();
        if (store.exists(file)) {
            throw unsafe(entry, "has the same name as an earlier file");
        }
        store.makeFolder(folder);
        return store.create(file);
    }

    private synchronized void publish() throws IOException {
        requireNotDiscarded();
        requireAbsent(target);
        new AtomicPublish(store).folder("", temporary, target.getFileName().toString());
    }

    private synchronized Path publishGguf() throws IOException {
        requireNotDiscarded();
        String name = target.getFileName().toString();
        List<String> others = new ArrayList<>(store.list(temporary));
        if (!others.remove(name) || others.size() != 1) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "the cluster sent other files than " + name
                            + " and its Modelfile. Nothing was kept; check --cluster and tell its administrator");
        }
        GgufFiles.requireAbsent(target);
        String received = temporary + "/" + others.get(0);
        Path modelfile = GgufFiles.modelfilePath(target, Files.readAllBytes(target.resolveSibling(received)));
        // The target comes last, so that a repeated command completes an interrupted one.
        store.rename(received, modelfile.getFileName().toString());
        store.rename(temporary + "/" + name, name);
        store.syncFolder("");
        return modelfile;
    }

    private void requireNotDiscarded() throws InterruptedIOException {
        if (discarded) {
            throw new InterruptedIOException("the download was interrupted");
        }
    }

    private synchronized void discard() {
        discarded = true;
        try {
            store.delete(temporary);
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(store.describe(temporary) + " cannot be removed; remove it", e);
        }
    }

    /** Removes an incomplete download. */
    @Override
    public synchronized void close() {
        if (!discarded) {
            discard();
        }
    }
}
