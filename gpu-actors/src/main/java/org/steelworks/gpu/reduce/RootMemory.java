package org.steelworks.gpu.reduce;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.steelworks.core.aeron.RemoteItem;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Stores a worker's partial gradient sums, which are the roots of subtrees of the leaf tree. Local roots cover all
 * parameters. Other members' roots and per-machine sums are stored per bucket, as copies or as references to remote
 * memory. The device thread writes local roots, and the agent thread writes received ones. The step machine decides
 * when each may be read.
 *
 * <p>Local roots come from a {@link BufferSource}, and peers may read them in place. Within a generation they stay
 * unchanged until read, because no member continues before all are prepared. Any later reader belongs to an old
 * generation, and its view is invalidated before the buffer is overwritten.
 */
public final class RootMemory {
    private record Key(int bucket, LeafTree.Node node) {}

    private final BucketPlan buckets;
    private final DType dtype;
    private final BufferSource source;
    private final Map<LeafTree.Node, FlatVectors> local = new ConcurrentHashMap<>();
    private final Map<Key, ByteBuffer> inbox = new HashMap<>();
    private final Map<Key, RemoteItem> remote = new HashMap<>();
    /** The roots that this member summed for its machine. */
    private final Map<Key, ByteBuffer> machineSums = new HashMap<>();

    private volatile FlatVectors firstLocalRoot;

    /**
     * @param dtype the element type of roots and reduced buckets
     * @param source allocates whole gradients
     */
    public RootMemory(BucketPlan buckets, DType dtype, BufferSource source) {
        this.buckets = buckets;
        this.dtype = dtype;
        this.source = source;
    }

    /** Element type of roots and reduced buckets. */
    public DType dtype() {
        return dtype;
    }

    /** Bytes of one bucket of a root or of the reduced gradient. */
    public int bytesOf(int bucket) {
        return buckets.bucket(bucket).length() * dtype.bytes();
    }

    /** Allocates a zeroed gradient that may become a local root. */
    public FlatVectors newGradient(ParameterTable table) {
        return FlatVectors.zerosOfType(table, dtype, source);
    }

    /** Stores a local root. */
    public void putLocal(LeafTree.Node node, FlatVectors gradient) {
        if (local.isEmpty()) {
            firstLocalRoot = gradient;
        }
        local.put(node, gradient);
        // drop stale sums of this node from an older generation, which may have finished after this one began
        synchronized (this) {
            machineSums.keySet().removeIf(key -> key.node.equals(node));
        }
    }

    /** Drops the local roots before their memory is overwritten. */
    public void dropLocal() {
        invalidateLocal();
        local.clear();
    }

    private void invalidateLocal() {
        local.values().forEach(root -> root.buffers().forEach(source::invalidate));
    }

    /**
     * Returns a bucket of the first local root, or null if there never was one. After {@link #dropLocal}, it uses the old
     * root until a new one is stored.
     */
    ByteBuffer firstLocal(int bucket) {
        FlatVectors memory = firstLocalRoot;
        return memory == null ? null : memory.bytes(buckets.bucket(bucket));
    }

    /** Returns a view of a bucket of a local root. */
    public ByteBuffer local(int bucket, LeafTree.Node node) {
        return local.get(node).bytes(buckets.bucket(bucket));
    }

    /** Whether a bucket of a local root has only finite values. Call before it is summed, which overwrites it. */
    public boolean isFinite(int bucket, LeafTree.Node node) {
        ByteBuffer values = local(bucket, node);
        while (values.hasRemaining()) {
            if (!Float.isFinite(dtype == DType.BF16 ? Bfloat16.value(values.getShort()) : values.getFloat())) {
                return false;
            }
        }
        return true;
    }

    /** Returns a view of an outgoing root's bucket: the per-machine sum if there is one, otherwise the local root. */
    public ByteBuffer outgoing(int bucket, LeafTree.Node node) {
        ByteBuffer sum;
        synchronized (this) {
            sum = machineSums.get(new Key(bucket, node));
        }
        return sum == null ? local(bucket, node) : view(sum);
    }

    /**
     * Returns the buffer for a root that is summed here. It may be reused once the step is decided, since it has been
     * delivered by then.
     */
    synchronized ByteBuffer sumBuffer(int bucket, LeafTree.Node node) {
        return view(machineSums.computeIfAbsent(new Key(bucket, node), this::allocate));
    }

    private static ByteBuffer view(ByteBuffer memory) {
        return memory.duplicate().order(ByteOrder.LITTLE_ENDIAN);
    }

    private ByteBuffer allocate(Key key) {
        return AlignedBuffers.allocate(bytesOf(key.bucket));
    }

    /** Stores a reference to a remote root instead of a copy. */
    public synchronized void putRemote(int bucket, LeafTree.Node node, RemoteItem root) {
        remote.put(new Key(bucket, node), root);
    }

    /** Returns the reference to a remote root, or null if its bytes are in {@link #inbox}. */
    public synchronized RemoteItem remote(int bucket, LeafTree.Node node) {
        return remote.get(new Key(bucket, node));
    }

    /** Returns the receive buffer for a root. */
    public synchronized ByteBuffer receiveBuffer(int bucket, LeafTree.Node node) {
        remote.remove(new Key(bucket, node));
        return inbox(bucket, node);
    }

    /** Removes and returns the receive buffers of buckets that this member no longer sums. */
    public synchronized List<ByteBuffer> retainInbox(IntPredicate sumsBucket) {
        List<Key> unused = inbox.keySet().stream()
                .filter(key -> !sumsBucket.test(key.bucket))
                .toList();
        return unused.stream().map(inbox::remove).toList();
    }

    /** Returns the bytes of a received root. */
    public synchronized ByteBuffer inbox(int bucket, LeafTree.Node node) {
        return view(inbox.computeIfAbsent(new Key(bucket, node), this::allocate));
    }

    /**
     * Starts a new generation. Invalidates the roots sent in older ones and frees the buffers of roots that no longer
     * exist.
     *
     * @param nodes the roots of all members of the new generation
     */
    public synchronized void enterGeneration(Set<LeafTree.Node> nodes) {
        invalidateLocal();
        inbox.keySet()
                .retainAll(inbox.keySet().stream()
                        .filter(key -> nodes.contains(key.node))
                        .collect(Collectors.toSet()));
        remote.keySet().removeIf(key -> !nodes.contains(key.node));
        machineSums.clear();
    }
}
