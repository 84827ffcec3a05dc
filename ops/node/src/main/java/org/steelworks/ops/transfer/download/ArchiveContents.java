package org.steelworks.ops.transfer.download;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.io.IOUtils;
import org.steelworks.checkpoint.huggingface.ExportFile;
import org.steelworks.core.digest.DigestStream;

/** Collects an archive's files, the open sources that back them, and a version hash of their contents. */
final class ArchiveContents implements Closeable {
    private final List<ExportFile> files = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private final List<Closeable> sources = new ArrayList<>();
    private final DigestStream version = new DigestStream();

    /**
     * Adds a file.
     *
     * @param contentId a version string that changes whenever the file's content does
     */
    void add(String folder, ExportFile file, String contentId) {
        String name = folder + "/" + file.name();
        files.add(new ExportFile(name, file.size(), file.content()));
        version.put(ByteBuffer.wrap(
                (name + "\0" + file.size() + "\0" + contentId + "\0").getBytes(StandardCharsets.UTF_8)));
    }

    /** Keeps a source open until this is closed. */
    <T extends Closeable> T keepOpen(T source) {
        sources.add(source);
        return source;
    }

    void note(String message) {
        notes.add(message);
    }

    /** Adds a note before the others, because a reply has room for only so many. */
    void warn(String message) {
        notes.add(0, message);
    }

    List<ExportFile> files() {
        return List.copyOf(files);
    }

    List<String> notes() {
        return List.copyOf(notes);
    }

    /** Finishes the version hash. No file can be added afterwards. */
    String version() {
        return version.digest().hex();
    }

    @Override
    public void close() throws IOException {
        IOUtils.close(sources.toArray(Closeable[]::new));
    }
}
