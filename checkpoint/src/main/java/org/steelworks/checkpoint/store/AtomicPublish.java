package org.steelworks.checkpoint.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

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

    /** Like {@link #file}, but needs no free space if the file already has this content. */
    public void fileIfChanged(String folder, String name, byte[] content) throws IOException {
        if (!hasContent(join(folder, name), content)) {
            file(folder, name, content);
        }
    }

    private boolean hasContent(String path, byte[] content) throws IOException {
        if (!store.exists(path)) {
            return false;
        }
        try (Store.Input in = store.open(path)) {
            if (in.size() != content.length) {
                return false;
            }
            byte[] stored = new byte[content.length];
            in.read(0, ByteBuffer.wrap(stored));
            return Arrays.equals(stored, content);
        }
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
