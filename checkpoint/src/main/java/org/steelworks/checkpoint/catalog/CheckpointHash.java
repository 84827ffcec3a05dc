package org.steelworks.checkpoint.catalog;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.checkpoint.format.StatePart;
import org.steelworks.core.digest.Sha256;

/**
 * Computes a SHA-256 of a checkpoint's content that is independent of the number of workers, buckets and replicas.
 *
 * <p>Parameters are hashed in code-point order of their names. Each contributes its UTF-8 name, a zero byte, and its
 * weights, first moments and second moments as little-endian fp32. The step and the applied step count follow as
 * little-endian 64-bit integers. The data state comes last, as the canonical JSON {@code {"ledger":…,"next_sample":…}}.
 *
 * <p>The weights-only hash covers just the names, zero bytes and weights. Data is read in 1 MiB chunks.
 */
public final class CheckpointHash {
    private static final int CHUNK_BYTES = 1 << 20;

    private final CheckpointFolder checkpoint;
    private final MessageDigest digest = Sha256.digest();
    private final ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);

    private CheckpointHash(CheckpointFolder checkpoint) {
        this.checkpoint = checkpoint;
    }

    /** Hash of weights, moments, counters and data state, as lower-case hexadecimal. Verify the checkpoint first. */
    public static String ofState(CheckpointFolder checkpoint) throws IOException {
        CheckpointHash hash = new CheckpointHash(checkpoint);
        hash.hashParameters(StatePart.values());
        CheckpointMetadata facts = checkpoint.manifest().facts();
        ByteBuffer counters = ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN);
        hash.digest.update(
                counters.putLong(facts.step()).putLong(facts.appliedSteps()).flip());
        hash.digest.update(facts.dataState().getBytes(StandardCharsets.UTF_8));
        return Sha256.hex(hash.digest);
    }

    /** Hash of the weights alone, as lower-case hexadecimal. Verify the checkpoint first. */
    public static String ofWeights(CheckpointFolder checkpoint) throws IOException {
        CheckpointHash hash = new CheckpointHash(checkpoint);
        hash.hashParameters(StatePart.WEIGHTS);
        return Sha256.hex(hash.digest);
    }

    private void hashParameters(StatePart... parts) throws IOException {
        List<Manifest.ParameterEntry> byName =
                new ArrayList<>(checkpoint.manifest().parameters());
        byName.sort((a, b) -> SafetensorsHeader.byCodePoint(a.name(), b.name()));
        try (StateReader reader = new StateReader(checkpoint)) {
            for (Manifest.ParameterEntry parameter : byName) {
                digest.update(parameter.name().getBytes(StandardCharsets.UTF_8));
                digest.update((byte) 0);
                for (StatePart part : parts) {
                    update(reader, parameter, part);
                }
            }
        }
    }

    private void update(StateReader reader, Manifest.ParameterEntry parameter, StatePart part) throws IOException {
        int chunkElements = CHUNK_BYTES / Float.BYTES;
        for (long first = 0; first < parameter.length(); first += chunkElements) {
            int count = (int) Math.min(chunkElements, parameter.length() - first);
            chunk.clear().limit(count * Float.BYTES);
            reader.read(parameter, part, first, chunk);
            digest.update(chunk.flip());
        }
    }
}
