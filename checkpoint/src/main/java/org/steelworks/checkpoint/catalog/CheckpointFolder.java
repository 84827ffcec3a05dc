package org.steelworks.checkpoint.catalog;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.steelworks.checkpoint.bucket.BucketGroupReader;
import org.steelworks.checkpoint.format.BucketEntry;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.format.ManifestCodec;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.checkpoint.format.StatePart;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.bucket.Bucket;

/** A published checkpoint and its parsed manifest. Opening it does not read the contents of the bucket files. */
public final class CheckpointFolder {
    private final Store store;
    private final String folder;
    private final Manifest manifest;

    private CheckpointFolder(Store store, String folder, Manifest manifest) {
        this.store = store;
        this.folder = folder;
        this.manifest = manifest;
    }

    /**
     * Reads the manifest and checks that every bucket file is there with the right size.
     *
     * @param folder path in the store; empty for the store's root
     * @throws FormatException naming what is missing or damaged
     */
    public static CheckpointFolder open(Store store, String folder) throws IOException {
        String manifestPath = AtomicPublish.join(folder, Manifest.FILE);
        String location = store.describe(manifestPath);
        if (!store.exists(manifestPath)) {
            throw new FormatException(location + " is missing: the checkpoint was never completed");
        }
        byte[] bytes;
        try (Store.Input in = store.open(manifestPath)) {
            if (in.size() > ManifestCodec.MAX_BYTES) {
                throw new FormatException(location + ": " + in.size() + " bytes are more than a manifest may have");
            }
            bytes = new byte[(int) in.size()];
            in.read(0, ByteBuffer.wrap(bytes));
        }
        CheckpointFolder checkpoint = new CheckpointFolder(store, folder, ManifestCodec.parse(bytes, location));
        checkpoint.checkFiles();
        return checkpoint;
    }

    public Manifest manifest() {
        return manifest;
    }

    /** Returns the checkpoint's location as shown to users. */
    public String name() {
        return store.describe(folder);
    }

    public BucketGroupReader reader() {
        return new BucketGroupReader(store, folder, manifest);
    }

    /** Returns the total size of the bucket files. */
    public long bytes() {
        return manifest.files().values().stream()
                .mapToLong(entries -> layout(entries).fileBytes())
                .sum();
    }

    /**
     * Reads the whole checkpoint and checks bucket checksums and file headers against the manifest.
     *
     * @throws FormatException at the first mismatch
     */
    public void verify() throws IOException {
        checkFiles();
        ByteBuffer buffer = ByteBuffer.allocateDirect(largestPartBytes());
        try (BucketGroupReader reader = reader()) {
            for (Map.Entry<String, List<BucketEntry>> file : manifest.files().entrySet()) {
                checkHeader(file.getKey(), file.getValue(), reader);
                for (BucketEntry entry : file.getValue()) {
                    for (StatePart part : StatePart.values()) {
                        reader.read(entry.bucket().ordinal(), part, buffer.clear());
                    }
                }
            }
        }
    }

    private int largestPartBytes() {
        return (int) manifest.buckets().stream()
                .mapToLong(BucketEntry::partBytes)
                .max()
                .orElse(0);
    }

    private void checkHeader(String file, List<BucketEntry> entries, BucketGroupReader reader) throws IOException {
        byte[] expected = layout(entries).toBytes();
        byte[] actual = new byte[expected.length];
        reader.input(file).read(0, ByteBuffer.wrap(actual));
        if (!Arrays.equals(expected, actual)) {
            throw new FormatException(displayPath(file) + ": header differs at byte "
                    + Arrays.mismatch(expected, actual) + " from what the manifest says: damaged");
        }
    }

    private void checkFiles() throws IOException {
        for (Map.Entry<String, List<BucketEntry>> file : manifest.files().entrySet()) {
            SafetensorsHeader layout = layout(file.getValue());
            checkPositions(file.getValue(), layout);
            String storePath = AtomicPublish.join(folder, file.getKey());
            if (!store.exists(storePath)) {
                throw new FormatException(displayPath(file.getKey()) + " is missing, but the manifest lists it");
            }
            try (Store.Input in = store.open(storePath)) {
                if (in.size() != layout.fileBytes()) {
                    throw new FormatException(displayPath(file.getKey()) + ": has " + in.size()
                            + " bytes, the manifest says " + layout.fileBytes() + ": truncated or damaged");
                }
            }
        }
    }

    private void checkPositions(List<BucketEntry> entries, SafetensorsHeader layout) {
        for (BucketEntry entry : entries) {
            for (StatePart part : StatePart.values()) {
                String tensor = part.tensorName(entry.bucket().ordinal());
                long expected = layout.dataStart() + layout.find(tensor).begin();
                if (entry.position(part) != expected) {
                    throw new FormatException(displayPath(Manifest.FILE) + ": tensor " + tensor + " is listed at byte "
                            + entry.position(part) + " of " + entry.file() + ", the layout gives " + expected);
                }
            }
        }
    }

    private static SafetensorsHeader layout(List<BucketEntry> entries) {
        List<Bucket> buckets = entries.stream().map(BucketEntry::bucket).toList();
        return BucketEntry.layout(buckets);
    }

    private String displayPath(String file) {
        return store.describe(AtomicPublish.join(folder, file));
    }
}
