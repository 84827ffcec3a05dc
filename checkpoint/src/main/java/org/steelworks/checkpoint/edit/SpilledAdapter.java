package org.steelworks.checkpoint.edit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.io.Disk;
import org.steelworks.core.model.LoraAdapter;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;

/**
 * The merged weights of an {@link AdaptedModel}, with its adapter in a scratch file instead of in memory. The caller
 * closes the base and deletes the file. Not thread-safe.
 */
public final class SpilledAdapter implements WeightSource {
    private static final String WEIGHT = ".weight";

    /** A module's A starts at {@code position} of the file, and its B follows. */
    private record Stored(String module, long position, int aLength, int bLength) {}

    private final WeightSource base;
    private final boolean restsOnNf4;
    private final int rank;
    private final float scale;
    private final Path file;
    private final Map<String, Stored> byParameter = new HashMap<>();

    /**
     * Verifies the base, and writes the adapter.
     *
     * @throws FormatException if the adapter was trained on other weights
     */
    public SpilledAdapter(AdaptedModel model, Path file) throws IOException {
        model.checkBase(model.base().digest());
        this.base = model.frozenWeights();
        this.restsOnNf4 = model.restsOnNf4();
        this.rank = model.adapter().rank();
        this.scale = model.adapter().scale();
        this.file = file;
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            for (Map.Entry<String, LoraAdapter.LowRank> module :
                    model.adapter().modules().entrySet()) {
                float[] a = module.getValue().a();
                float[] b = module.getValue().b();
                byParameter.put(
                        module.getKey() + WEIGHT, new Stored(module.getKey(), out.position(), a.length, b.length));
                ByteBuffer bytes = buffer(a.length + b.length);
                bytes.asFloatBuffer().put(a).put(b);
                Disk.write(out, bytes);
            }
        }
    }

    @Override
    public void read(Parameter parameter, long first, ByteBuffer out) throws IOException {
        FloatBuffer range = out.slice().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
        base.read(parameter, first, out);
        adapterOf(parameter).mergeInto(parameter, first, range);
    }

    @Override
    public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
        return restsOnNf4
                ? MergedAdapter.sum(
                        base.mergedAdapter(matrix), adapterOf(matrix).partOf(matrix))
                : Optional.empty();
    }

    /** Loads the adapter without the modules of other parameters. */
    private LoraAdapter adapterOf(Parameter parameter) throws IOException {
        Stored stored = byParameter.get(parameter.name());
        return new LoraAdapter(
                rank, scale, new TreeMap<>(stored == null ? Map.of() : Map.of(stored.module(), load(stored))));
    }

    private LoraAdapter.LowRank load(Stored stored) throws IOException {
        ByteBuffer bytes = buffer(stored.aLength() + stored.bLength());
        try (FileChannel in = FileChannel.open(file)) {
            if (!Disk.read(in, bytes, stored.position())) {
                throw new FormatException(file + " is shorter than it was written: export again");
            }
        }
        LoraAdapter.LowRank module = new LoraAdapter.LowRank(new float[stored.aLength()], new float[stored.bLength()]);
        bytes.rewind().asFloatBuffer().get(module.a()).get(module.b());
        return module;
    }

    private static ByteBuffer buffer(int elements) {
        return ByteBuffer.allocate(elements * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    }
}
