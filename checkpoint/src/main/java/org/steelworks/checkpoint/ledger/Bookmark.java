package org.steelworks.checkpoint.ledger;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;

/**
 * Caches a reader's state at an offset of an append-only file, so that the next reader can start there. A bookmark is
 * valid only while the bytes just before that offset are unchanged. Short files have none. Not thread-safe.
 */
public final class Bookmark {
    /** The subfolder that holds bookmarks, located next to the bookmarked files. */
    public static final String FOLDER = "bookmarks";

    private static final int SAVE_INTERVAL_BYTES = 512 << 10;
    private static final int COMPARED_BYTES = 16 << 10;
    private static final int MAX_BYTES = 16 << 20;
    /** The position and the digest. The state follows as JSON. */
    private static final int HEADER_BYTES = Long.BYTES + Digest128.BYTES;

    private static final Logger LOG = LoggerFactory.getLogger(Bookmark.class);

    private final Store store;
    private final String file;
    private final String folder;
    private final String name;
    private long position;

    /** @param name the bookmark's name, unique for each kind of reader in the folder */
    public Bookmark(Store store, String folder, String file, String name) {
        this.store = store;
        this.file = AtomicPublish.join(folder, file);
        this.folder = AtomicPublish.join(folder, FOLDER);
        this.name = name + ".mark";
    }

    /** Returns the saved state, or empty if it is missing, corrupt or no longer matches the file. */
    public <T> Optional<T> read(Class<T> type) {
        String path = AtomicPublish.join(folder, name);
        try {
            return store.exists(path) ? Optional.ofNullable(read(path, type)) : Optional.empty();
        } catch (IOException e) {
            LOG.debug("{} is ignored, so all of {} is read", store.describe(path), file, e);
            return Optional.empty();
        }
    }

    private <T> T read(String path, Class<T> type) throws IOException {
        try (Store.Input in = store.open(path)) {
            if (in.size() < HEADER_BYTES || in.size() > MAX_BYTES) {
                throw new IOException("it has " + in.size() + " bytes");
            }
            ByteBuffer bytes = ByteBuffer.allocate((int) in.size());
            in.read(0, bytes);
            long offset = bytes.flip().getLong();
            Digest128 savedDigest = new Digest128(bytes.getLong(), bytes.getLong());
            byte[] json = Arrays.copyOfRange(bytes.array(), HEADER_BYTES, bytes.limit());
            if (!savedDigest.equals(digest(offset, json))) {
                throw new IOException("it is damaged, or the file has changed");
            }
            T state = JSON.readValue(json, type);
            position = offset;
            return state;
        }
    }

    /**
     * Saves the state if the offset is at least {@code SAVE_INTERVAL_BYTES} from the last saved offset. Failures are
     * only logged, because a bookmark is just a cache.
     */
    public void saveIfDue(long offset, Supplier<?> state) {
        if (Math.abs(offset - position) < SAVE_INTERVAL_BYTES) {
            return;
        }
        position = offset;
        try {
            byte[] json = JSON.writeValueAsBytes(state.get());
            Digest128 digest = digest(offset, json);
            ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + json.length);
            bytes.putLong(offset).putLong(digest.high()).putLong(digest.low()).put(json);
            store.makeFolder(folder);
            new AtomicPublish(store).file(folder, name, bytes.array());
        } catch (IOException e) {
            LOG.warn(
                    "{} cannot be saved in {}, so a resume will take longer: {}",
                    name,
                    store.describe(folder),
                    e.toString());
        }
    }

    private Digest128 digest(long offset, byte[] state) throws IOException {
        try (Store.Input in = store.open(file)) {
            if (offset < 0 || offset > in.size()) {
                throw new IOException(file + " has no position " + offset);
            }
            ByteBuffer precedingBytes = ByteBuffer.allocate((int) Math.min(COMPARED_BYTES, offset));
            in.read(offset - precedingBytes.capacity(), precedingBytes);
            return new DigestStream()
                    .put(precedingBytes.flip())
                    .put(ByteBuffer.wrap(state))
                    .digest();
        }
    }
}
