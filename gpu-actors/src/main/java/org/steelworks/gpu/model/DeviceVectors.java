package org.steelworks.gpu.model;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.agrona.BufferUtil;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * A model's flat weight or gradient vectors as device tensors. If the device shares host memory, the tensors are views
 * of the host buffers. Otherwise they are copies: {@link #load} uploads a section and {@link #store} downloads it. The
 * creator must close them. Device thread only.
 */
public final class DeviceVectors implements AutoCloseable {
    private final TensorScope scope = new TensorScope();
    private final KernelLibrary library;
    private final ParameterTable table;
    /** The host buffers that are uploaded or viewed, or null for device-only vectors. */
    private FlatVectors host;

    private final boolean shared;
    private final DeviceTensor[] vectors;
    private final boolean[] loaded;

    /** The source of all non-adapter weights: the frozen base for an adapter, otherwise this object. */
    private DeviceVectors base = this;

    /** The element type of each device-only vector. */
    private Function<FlatVector, DType> deviceOnlyType = vector -> DType.F32;

    /** The matmul vectors that are stored in 4 bits or streamed, by section. They have no tensor. */
    private final Map<Integer, LayerMatrices> quantized = new HashMap<>();

    /** Null if the layers' own embeddings have tensors. */
    private @Nullable LayerRows layerRows;

    /** The buffers that tensors view, apart from {@link #host}. */
    private final List<ByteBuffer> viewed = new ArrayList<>();

    private DeviceVectors(KernelLibrary library, ParameterTable table, FlatVectors host, boolean shared) {
        this.library = library;
        this.table = table;
        this.host = host;
        this.shared = shared;
        this.vectors = new DeviceTensor[table.vectors().size()];
        this.loaded = new boolean[table.sections()];
    }

    /** Creates tensors for host vectors. If the device has separate memory, their values are undefined until loaded. */
    static DeviceVectors of(KernelLibrary library, FlatVectors host) {
        return of(library, host, library.memory().placement().sharesHostMemory());
    }

    /** @param shared whether the tensors are views of the host's memory */
    static DeviceVectors of(KernelLibrary library, FlatVectors host, boolean shared) {
        DeviceVectors vectors = new DeviceVectors(library, host.table(), host, shared);
        if (vectors.shared) {
            for (FlatVector vector : host.table().vectors()) {
                vectors.vectors[vector.ordinal()] = vectors.scope.own(vectors.hostView(vector, host));
            }
        }
        return vectors;
    }

    /** Creates zeroed, device-only fp32 vectors. */
    static DeviceVectors deviceOnly(KernelLibrary library, ParameterTable table) {
        DeviceVectors vectors = new DeviceVectors(library, table, null, false);
        for (FlatVector vector : table.vectors()) {
            vectors.vectors[vector.ordinal()] =
                    vectors.scope.own(library.memory().zeros(vector.length()));
        }
        return vectors;
    }

    /** Supplies weights, one vector after another. */
    public interface Reader {
        /** Fills all of {@code out}, which is valid only during the call. */
        void read(FlatVector vector, ByteBuffer out) throws IOException;
    }

    /**
     * Uploads device-only weights, staging one vector at a time on the host.
     *
     * @param library the library of a device with separate memory
     */
    public static DeviceVectors upload(KernelLibrary library, ParameterTable table, DType matrixType, Reader reader)
            throws IOException {
        if (library.memory().placement().sharesHostMemory()) {
            throw new IllegalArgumentException("a device that shares the host's memory needs no upload");
        }
        DeviceVectors weights = frozen(library, table, matrixType);
        ByteBuffer staging = ByteBuffer.allocateDirect(
                table.vectors().stream().mapToInt(weights::bytes).max().orElseThrow());
        try {
            for (FlatVector vector : table.vectors()) {
                ByteBuffer values = staging.slice(0, weights.bytes(vector)).order(ByteOrder.LITTLE_ENDIAN);
                reader.read(vector, values);
                weights.put(vector, values.clear());
            }
        } catch (IOException | RuntimeException e) {
            weights.close();
            throw e;
        } finally {
            // Free the staging buffer (up to 2 GiB) now. The garbage collector might otherwise keep it while the next
            // model loads.
            BufferUtil.free(staging);
        }
        return weights;
    }

    /** Creates weights that never change. The caller puts each vector. */
    static DeviceVectors frozen(KernelLibrary library, ParameterTable table, DType matrixType) {
        DeviceVectors weights = new DeviceVectors(library, table, null, false);
        weights.deviceOnlyType = vector -> FlatVectors.type(vector, matrixType);
        Arrays.fill(weights.loaded, true);
        return weights;
    }

    void put(FlatVector vector, ByteBuffer values) {
        vectors[vector.ordinal()] = scope.own(library.toDevice(values, deviceOnlyType.apply(vector), vector.length()));
    }

    void put(LayerRows rows) {
        layerRows = rows;
    }

    void put(FlatVector vector, LayerMatrices matrices) {
        quantized.put(vector.section(), matrices);
    }

    /** Keeps a buffer reachable as long as this object, and returns it. */
    ByteBuffer retain(ByteBuffer buffer) {
        viewed.add(buffer);
        return buffer;
    }

    /** Owns the tensors that are closed with this object. */
    TensorScope scope() {
        return scope;
    }

    /** Returns a device-only bf16 copy of these fp32 vectors. */
    DeviceVectors toBf16() {
        DeviceVectors copy = new DeviceVectors(library, table, null, false);
        copy.deviceOnlyType = vector -> DType.BF16;
        Arrays.setAll(copy.vectors, v -> copy.scope.own(library.kernel("narrow").call(vectors[v])));
        return copy;
    }

    /** The backing host vectors, or null for device-only vectors. */
    public FlatVectors host() {
        return host;
    }

    /**
     * Whether these are the vectors of a LoRA adapter. Adapter weights require a call to {@link #attachToBase} before the
     * first forward pass.
     */
    public boolean isAdapter() {
        return table.spec().hasLora();
    }

    /** Attaches this adapter to the loaded weights of its base model. The caller keeps ownership of them. */
    public void attachToBase(DeviceVectors baseWeights) {
        this.base = baseWeights;
    }

    /** Returns the base model's weights, without the adapter. */
    public DeviceVectors base() {
        return base;
    }

    /** The total size of the tensors in bytes. */
    public long bytes() {
        return table.vectors().stream().mapToLong(this::bytes).sum();
    }

    private int bytes(FlatVector vector) {
        DType type = host == null ? deviceOnlyType.apply(vector) : host.dtype(vector.ordinal());
        return Math.toIntExact(vector.length() * type.bytes());
    }

    /** Marks all sections for reloading, because the host buffers have changed or are about to. */
    public void markStale() {
        Arrays.fill(loaded, false);
    }

    /** Makes a device with separate memory load from other host buffers, which have the same element types. */
    public void loadFrom(FlatVectors source) {
        if (source != host) {
            if (shared) {
                throw new IllegalStateException("views of host memory cannot be loaded from other buffers");
            }
            host = source;
            markStale();
        }
    }

    /** Uploads a section unless the device already has its current values. */
    public void load(int section) {
        if (shared || loaded[section]) {
            return;
        }
        for (FlatVector vector : vectors(section)) {
            int v = vector.ordinal();
            if (vectors[v] == null) {
                vectors[v] = scope.own(library.toDevice(host.bytes(v), host.dtype(v), vector.length()));
                continue;
            }
            try (DeviceTensor view = hostView(vector, host)) {
                library.kernel("copy_into").run(vectors[v], view);
            }
        }
        loaded[section] = true;
    }

    /** Uploads all stale sections. */
    public void load() {
        for (int section = 0; section < table.sections(); section++) {
            load(section);
        }
    }

    /** Copies a section into {@code destination}. Does nothing if the tensors are views of {@code destination}. */
    public void store(int section, FlatVectors destination) {
        if (shared && destination == host) {
            return;
        }
        for (FlatVector vector : vectors(section)) {
            try (DeviceTensor view = hostView(vector, destination)) {
                library.kernel("copy_into").run(view, vectors[vector.ordinal()]);
            }
        }
    }

    /**
     * Passes each fp32 vector of a section to the reader.
     *
     * @param staging returns a direct buffer of the given size, if a vector has to be copied to the host
     */
    public void read(int section, IntFunction<ByteBuffer> staging, Consumer<ByteBuffer> reader) {
        for (FlatVector vector : vectors(section)) {
            ByteBuffer values = shared ? host.bytes(vector.ordinal()) : staging.apply(bytes(vector));
            if (!shared) {
                try (DeviceTensor view = library.view(values, DType.F32, vector.length())) {
                    library.kernel("copy_into").run(view, vectors[vector.ordinal()]);
                }
            }
            reader.accept(values);
        }
    }

    /** Adds a section of {@code other}, which has the same element type and location. The sum is rounded to that type. */
    public void add(DeviceVectors other, int section) {
        for (FlatVector vector : vectors(section)) {
            library.kernel("add_into").run(vectors[vector.ordinal()], other.vectors[vector.ordinal()]);
        }
    }

    public Placement placement() {
        return library.memory().placement();
    }

    /** Sets a section of fp32 vectors to zero. */
    public void clear(int section) {
        for (FlatVector vector : vectors(section)) {
            try (DeviceTensor zero = library.memory().zeros(1)) {
                library.kernel("copy_into").run(vectors[vector.ordinal()], zero);
            }
        }
    }

    DeviceTensor tensor(FlatVector vector) {
        return vectors[vector.ordinal()];
    }

    List<FlatVector> vectors(int section) {
        return table.vectors().stream()
                .filter(vector -> vector.section() == section)
                .toList();
    }

    private DeviceTensor hostView(FlatVector vector, FlatVectors buffers) {
        return library.view(buffers.bytes(vector.ordinal()), buffers.dtype(vector.ordinal()), vector.length());
    }

    /** Returns a layer's adapter vector, or empty if the layer has no adapter. */
    Optional<DeviceTensor> adapter(int section) {
        return Optional.ofNullable(table.vector(section, VectorKind.FP32)).map(vector -> vectors[vector.ordinal()]);
    }

    /** Returns a layer's matmul vector if it is stored in 4 bits or streamed. */
    Optional<LayerMatrices> quantized(int section) {
        return Optional.ofNullable(base.quantized.get(section));
    }

    DeviceTensor matmul(int section) {
        return base.vectors[base.table.vector(section, VectorKind.MATMUL).ordinal()];
    }

    DeviceTensor fp32(int section) {
        return base.vectors[base.table.vector(section, VectorKind.FP32).ordinal()];
    }

    Optional<LayerRows> layerRows() {
        return Optional.ofNullable(base.layerRows);
    }

    /** A layer's own embedding, unless there are {@link #layerRows}. */
    DeviceTensor lookup(int section) {
        return base.vectors[base.table.vector(section, VectorKind.LOOKUP).ordinal()];
    }

    /** Returns a parameter that is a vector of its own. */
    DeviceTensor vectorOf(String name) {
        return base.vectors[base.table.find(name).vector()];
    }

    RowBlocks embedding() {
        return base.blocks(base.table.vectorsOf(ParameterTable.EMBEDDING).stream());
    }

    /** The LM head matrix, which is the embedding matrix if they are tied. */
    RowBlocks lmHead() {
        return table.spec().tied()
                ? embedding()
                : base.blocks(base.vectors(table.sections() - 1).stream()
                        .filter(vector -> vector.kind() == VectorKind.MATMUL));
    }

    private RowBlocks blocks(Stream<FlatVector> parts) {
        return new RowBlocks(parts.map(vector -> vectors[vector.ordinal()]).toList());
    }

    DeviceTensor finalNormWeight() {
        return fp32(table.sections() - 1);
    }

    @Override
    public void close() {
        scope.close();
    }
}
