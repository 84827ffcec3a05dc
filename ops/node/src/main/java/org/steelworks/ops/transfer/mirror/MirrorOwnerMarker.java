package org.steelworks.ops.transfer.mirror;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.UUID;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;

/**
 * A marker file that identifies a run folder as its mirror's owner, even after the folder has moved or a standby has
 * taken over.
 *
 * @param source the mirror revision that the folder was restored from, or null if it was not restored
 */
record MirrorOwnerMarker(UUID owner, Source source) {
    static final String FILE = "mirror.owner.json";

    /** The mirror revision that was restored, and the step of its newest intact checkpoint. */
    record Source(UUID writer, long revision, long step) {}

    MirrorOwnerMarker {
        Objects.requireNonNull(owner);
    }

    static MirrorOwnerMarker restored(MirrorIndex index, long step) {
        return new MirrorOwnerMarker(
                UUID.randomUUID(), new Source(index.writer().id(), index.revision(), step));
    }

    /** Reads a folder's marker. If there is none, returns one with a new id, without writing it. */
    static MirrorOwnerMarker of(Path dir) throws IOException {
        Path file = dir.resolve(FILE);
        try {
            return Files.exists(file)
                    ? JSON.readValue(file.toFile(), MirrorOwnerMarker.class)
                    : new MirrorOwnerMarker(UUID.randomUUID(), null);
        } catch (JsonProcessingException e) {
            throw new IOException(file + " is damaged: delete it, and give the run a new checkpoint.mirror", e);
        }
    }

    /** Identifies a folder on its disk. A copy has another inode. */
    static String copyOf(Path dir) throws IOException {
        return Files.getAttribute(dir, "unix:ino").toString();
    }

    void write(Path dir) throws IOException {
        new AtomicPublish(new DirectoryStore(dir)).file("", FILE, JSON.writeValueAsBytes(this));
    }

    boolean isRestoredFrom(MirrorIndex index) {
        return source != null && source.writer().equals(index.writer().id()) && source.revision() == index.revision();
    }
}
