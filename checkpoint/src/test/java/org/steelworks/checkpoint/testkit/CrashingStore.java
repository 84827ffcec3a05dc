package org.steelworks.checkpoint.testkit;

import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.steelworks.checkpoint.store.Store;

/**
 * An in-memory store that loses unsynced data in a simulated power cut. {@link #cutPowerAt} fails the k-th mutating
 * operation, possibly in the middle of a write. {@link #reopen} returns the disk after a reboot. A random prefix of
 * each file's unsynced bytes survives, possibly as zeros, and so does a random prefix of each folder's unsynced
 * changes. Also simulates a full disk and bit flips. Operations hold the store's lock.
 */
public final class CrashingStore implements Store {
    private sealed interface Node {}

    private static final class FileNode implements Node {
        private byte[] content = new byte[0];
        private byte[] durable = new byte[0];
    }

    private static final class Folder implements Node {
        private final TreeMap<String, Node> entries = new TreeMap<>();
        private final List<TreeMap<String, Node>> unsynced = new ArrayList<>();
        private TreeMap<String, Node> durable = new TreeMap<>();

        void recordUnsyncedChange() {
            unsynced.add(new TreeMap<>(entries));
        }
    }

    private final Folder root = new Folder();
    private final Random random;
    private long operations;
    private long powerCutOperation = Long.MAX_VALUE;
    private long limitBytes = Long.MAX_VALUE;
    private boolean dead;
    private boolean ignoresSync;

    /** An empty store; {@code seed} decides what survives a power cut. */
    public CrashingStore(long seed) {
        this.random = new Random(seed);
    }

    /** Cuts the power at the k-th mutating operation from now, counting from 1. */
    public synchronized void cutPowerAt(long k) {
        powerCutOperation = operations + k;
    }

    /** Makes later syncs succeed without effect, as with a volatile write cache. */
    public synchronized void ignoreSyncs() {
        ignoresSync = true;
    }

    /** Returns the number of mutating operations so far. */
    public synchronized long operations() {
        return operations;
    }

    /** Whether the power was cut. */
    public synchronized boolean isDead() {
        return dead;
    }

    /** Limits the total size of all files. */
    public synchronized void limitBytes(long bytes) {
        limitBytes = bytes;
    }

    /** Bytes of all files together. */
    public synchronized long usedBytes() {
        return totalFileBytes(root);
    }

    /** Flips one bit of a file, including its durable copy. */
    public synchronized void flipBit(String path, long bit) throws IOException {
        FileNode file = file(path);
        file.content = file.content.clone();
        file.content[(int) (bit / 8)] ^= (byte) (1 << (bit % 8));
        file.durable = file.content;
    }

    /** Truncates a file, including its durable copy. */
    public synchronized void truncate(String path, int bytes) throws IOException {
        FileNode file = file(path);
        file.content = Arrays.copyOf(file.content, bytes);
        file.durable = file.content;
    }

    /** Returns a copy of the file's current content. */
    public synchronized byte[] bytes(String path) throws IOException {
        return file(path).content.clone();
    }

    /** Simulates a reboot and returns a new store with the data that survived. */
    public synchronized CrashingStore reopen() {
        CrashingStore after = new CrashingStore(random.nextLong());
        Map<FileNode, FileNode> files = new IdentityHashMap<>();
        copySurvivingState(root, after.root, files);
        return after;
    }

    private void copySurvivingState(Folder before, Folder after, Map<FileNode, FileNode> files) {
        int choice = random.nextInt(before.unsynced.size() + 1);
        TreeMap<String, Node> entries = choice == 0 ? before.durable : before.unsynced.get(choice - 1);
        for (Map.Entry<String, Node> entry : entries.entrySet()) {
            if (entry.getValue() instanceof Folder folder) {
                Folder survivor = new Folder();
                copySurvivingState(folder, survivor, files);
                after.entries.put(entry.getKey(), survivor);
            } else if (entry.getValue() instanceof FileNode file) {
                after.entries.put(entry.getKey(), files.computeIfAbsent(file, this::survivor));
            }
        }
        after.durable = new TreeMap<>(after.entries);
    }

    private FileNode survivor(FileNode file) {
        FileNode survivor = new FileNode();
        int durableLength = Math.min(file.durable.length, file.content.length);
        boolean wasTruncated = file.content.length < file.durable.length;
        if (wasTruncated && random.nextBoolean()) {
            survivor.content = file.durable.clone();
        } else {
            int length = durableLength + random.nextInt(file.content.length - durableLength + 1);
            survivor.content = Arrays.copyOf(file.content, length);
            if (random.nextInt(4) == 0) {
                Arrays.fill(survivor.content, durableLength, length, (byte) 0);
            }
        }
        survivor.durable = survivor.content;
        return survivor;
    }

    /** Counts a mutating operation and returns whether the power fails during it. */
    private boolean countMutationAndCheckPowerCut() throws IOException {
        if (dead) {
            throw new PowerCut(powerCutOperation);
        }
        operations++;
        dead = operations >= powerCutOperation;
        return dead;
    }

    private void beginMutation() throws IOException {
        if (countMutationAndCheckPowerCut()) {
            throw new PowerCut(operations);
        }
    }

    @Override
    public synchronized Output create(String path) throws IOException {
        beginMutation();
        Folder folder = folder(parent(path));
        FileNode file = new FileNode();
        folder.entries.put(name(path), file);
        folder.recordUnsyncedChange();
        return new FileOutput(file, path);
    }

    @Override
    public synchronized Output append(String path, long size) throws IOException {
        beginMutation();
        Folder folder = folder(parent(path));
        if (!(folder.entries.get(name(path)) instanceof FileNode file)) {
            if (size > 0) {
                throw new EOFException(path + " is missing");
            }
            return create(path);
        }
        file.content = Arrays.copyOf(file.content, Math.toIntExact(size));
        return new FileOutput(file, path);
    }

    @Override
    public synchronized Input open(String path) throws IOException {
        FileNode file = file(path);
        return new FileInput(file, path);
    }

    @Override
    public synchronized boolean exists(String path) throws IOException {
        requirePower();
        return path.isEmpty() || find(path) != null;
    }

    @Override
    public synchronized List<String> list(String folder) throws IOException {
        requirePower();
        Node node = folder.isEmpty() ? root : find(folder);
        return node instanceof Folder found ? List.copyOf(found.entries.keySet()) : List.of();
    }

    @Override
    public synchronized void makeFolder(String folder) throws IOException {
        if (folder.isEmpty() || find(folder) instanceof Folder) {
            requirePower();
            return;
        }
        makeFolder(parent(folder));
        beginMutation();
        Folder parent = folder(parent(folder));
        parent.entries.put(name(folder), new Folder());
        parent.recordUnsyncedChange();
        syncFolder(parent(folder));
    }

    @Override
    public synchronized void rename(String from, String to) throws IOException {
        beginMutation();
        if (!parent(from).equals(parent(to))) {
            throw new IllegalArgumentException("rename across folders from " + from + " to " + to);
        }
        Folder folder = folder(parent(from));
        Node node = folder.entries.get(name(from));
        if (node == null) {
            throw new FileNotFoundException(from);
        }
        if (folder.entries.get(name(to)) instanceof Folder) {
            throw new FileAlreadyExistsException(to);
        }
        folder.entries.remove(name(from));
        folder.entries.put(name(to), node);
        folder.recordUnsyncedChange();
    }

    @Override
    public synchronized void delete(String path) throws IOException {
        requirePower();
        Node node = find(path);
        if (node == null) {
            return;
        }
        if (node instanceof Folder folder) {
            for (String name : List.copyOf(folder.entries.keySet())) {
                delete(path + "/" + name);
            }
        }
        beginMutation();
        Folder parent = folder(parent(path));
        parent.entries.remove(name(path));
        parent.recordUnsyncedChange();
    }

    @Override
    public synchronized void syncFolder(String path) throws IOException {
        beginMutation();
        Folder folder = folder(path);
        if (!ignoresSync) {
            folder.durable = new TreeMap<>(folder.entries);
            folder.unsynced.clear();
        }
    }

    @Override
    public String describe(String path) {
        return "memory:" + path;
    }

    private void requirePower() throws IOException {
        if (dead) {
            throw new PowerCut(powerCutOperation);
        }
    }

    private Node find(String path) {
        Node node = root;
        for (String name : path.split("/")) {
            node = node instanceof Folder folder ? folder.entries.get(name) : null;
        }
        return node;
    }

    private Folder folder(String path) throws IOException {
        Node node = path.isEmpty() ? root : find(path);
        if (node instanceof Folder folder) {
            return folder;
        }
        throw new FileNotFoundException(path + " is no folder");
    }

    private FileNode file(String path) throws IOException {
        requirePower();
        if (find(path) instanceof FileNode file) {
            return file;
        }
        throw new FileNotFoundException(path);
    }

    private static String parent(String path) {
        int lastSlash = path.lastIndexOf('/');
        return lastSlash < 0 ? "" : path.substring(0, lastSlash);
    }

    private static String name(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    private static long totalFileBytes(Folder folder) {
        long bytes = 0;
        for (Node node : folder.entries.values()) {
            bytes += node instanceof Folder inner ? totalFileBytes(inner) : ((FileNode) node).content.length;
        }
        return bytes;
    }

    private final class FileOutput implements Output {
        private final FileNode file;
        private final String path;

        FileOutput(FileNode file, String path) {
            this.file = file;
            this.path = path;
        }

        @Override
        public void write(ByteBuffer bytes) throws IOException {
            synchronized (CrashingStore.this) {
                put(bytes);
            }
        }

        private void put(ByteBuffer bytes) throws IOException {
            boolean powerFails = countMutationAndCheckPowerCut();
            int writableBytes = (int) Math.max(0, Math.min(bytes.remaining(), limitBytes - usedBytes()));
            int count = powerFails ? random.nextInt(bytes.remaining() + 1) : writableBytes;
            int oldLength = file.content.length;
            byte[] newContent = Arrays.copyOf(file.content, oldLength + count);
            bytes.get(newContent, oldLength, count);
            file.content = newContent;
            if (powerFails) {
                throw new PowerCut(operations);
            }
            if (bytes.hasRemaining()) {
                throw new IOException(path + ": No space left on device");
            }
        }

        @Override
        public long size() {
            return file.content.length;
        }

        @Override
        public void sync() throws IOException {
            synchronized (CrashingStore.this) {
                beginMutation();
                if (!ignoresSync) {
                    file.durable = file.content.clone();
                }
            }
        }

        @Override
        public void close() {}
    }

    private final class FileInput implements Input {
        private final FileNode file;
        private final String path;
        private final long size;

        FileInput(FileNode file, String path) {
            this.file = file;
            this.path = path;
            this.size = file.content.length;
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public void read(long position, ByteBuffer out) throws IOException {
            synchronized (CrashingStore.this) {
                requirePower();
                if (position + out.remaining() > file.content.length) {
                    throw new EOFException(path + " ends before byte " + (position + out.remaining()));
                }
                out.put(file.content, (int) position, out.remaining());
            }
        }

        @Override
        public void close() {}
    }
}
