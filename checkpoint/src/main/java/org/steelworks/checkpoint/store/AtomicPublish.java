package org.steelworks.checkpoint.store;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Publishes a file or folder atomically: writes under a temporary name, fsyncs, renames, and fsyncs the parent folder.
 * A crash leaves either the old state or the new one.
 */
public record AtomicPublish(Store store) {

    /** Writes a small file under a temporary name beside the final one, then renames it, replacing an older one. */
    public void file(String folder, String name, byte[] content) throws IOException {
        String temporary = join(folder, name + ".tmp");
        try (Store.Output out = store.create(temporary)) {
            out.write(ByteBuffer.wrap(content));
            out.sync();
        }
        store.rename(temporary, join(folder, name));
        store.syncFolder(folder);
    }

    /**
     * Publishes a folder whose files are already synced. The new name must not exist.
     *
     * @param parent the folder that contains both names
     */
    public void folder(String parent, String temporary, String name) throws IOException {
        store.syncFolder(join(parent, temporary));
        store.rename(join(parent, temporary), join(parent, name));
        store.syncFolder(parent);
    }

    /** Joins a folder and a name into a store path. An empty {@code folder} denotes the root. */
    public static String join(String folder, String name) {
        return folder.isEmpty() ? name : folder + "/" + name;
    }
}
