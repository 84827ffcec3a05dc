package org.steelworks.eval.inference;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.huggingface.Nf4Source;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.model.Nf4Layout;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.gpu.vector.PackedWeights;

/**
 * The packed weights of a base model. Loaded models that use the same files share them, regardless of their adapters.
 * The weights are freed with the last such model. Thread-safe.
 *
 * @param digest the digest of the weights in fp32
 */
record PackedBase(PackedWeights weights, Digest128 digest) {
    private static final Map<String, WeakReference<PackedBase>> LOADED = new HashMap<>();

    /** The weights that are packed: an adapter's base, or else the source itself. */
    static WeightSource baseOf(WeightSource source) {
        return source instanceof AdaptedModel adapted ? adapted.frozenWeights() : source;
    }

    /** Returns a key that is equal for sources that share packed weights, or empty if the source cannot share them. */
    static String key(WeightSource source, boolean int8) throws IOException {
        Optional<Nf4Source> quantized = Nf4Source.within(source);
        return quantized.map(Nf4Source::original).orElse(baseOf(source)) instanceof ModelImport files
                ? files.identity() + int8 + (quantized.isPresent() ? "nf4" : "")
                : "";
    }

    /** Whether the values of a matrix come unchanged from a file that stores them in bf16. */
    static boolean isBf16(WeightSource source, Parameter matrix) {
        WeightSource base = baseOf(source);
        if (base instanceof Nf4Source quantized) {
            return !Nf4Layout.quantizes(quantized.table(), matrix) && isBf16(quantized.original(), matrix);
        }
        return base instanceof ModelImport files && files.type(matrix) == ElementType.BF16;
    }

    static PackedBase of(ParameterTable table, WeightSource source, boolean int8) throws IOException {
        String key = key(source, int8);
        PackedBase base;
        synchronized (LOADED) {
            LOADED.values().removeIf(reference -> reference.get() == null);
            base = LOADED.containsKey(key) ? LOADED.get(key).get() : null;
        }
        if (base == null) {
            base = pack(table, baseOf(source), int8);
        }
        if (!key.isEmpty()) {
            synchronized (LOADED) {
                LOADED.put(key, new WeakReference<>(base));
            }
        }
        return base;
    }

    private static PackedBase pack(ParameterTable table, WeightSource source, boolean int8) throws IOException {
        PackedWeights weights = new PackedWeights(table, int8);
        DigestStream digest = new DigestStream();
        weights.fill((parameter, first, out) -> {
            ByteBuffer filled = out.duplicate();
            source.read(parameter, first, out);
            digest.put(filled);
        });
        return new PackedBase(weights, digest.digest());
    }
}
