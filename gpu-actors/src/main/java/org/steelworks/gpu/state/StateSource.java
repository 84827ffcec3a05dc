package org.steelworks.gpu.state;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.generation.Base;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;

/**
 * Loads weights and optimizer state that no running worker holds, from a checkpoint or the recipe's initial weights.
 * Called on the device thread.
 */
public interface StateSource {
    /**
     * Reads and verifies a bucket's weights, and optionally its moments, at the base's step.
     *
     * @param weights fp32, {@code 4 * bucket.length()} bytes from position 0
     * @param firstMoment the first moment, or null to read only weights
     * @param secondMoment the second moment, which is null if {@code firstMoment} is
     * @throws IOException if the base is unreadable or corrupt
     */
    void read(Base base, Bucket bucket, ByteBuffer weights, ByteBuffer firstMoment, ByteBuffer secondMoment)
            throws IOException;

    /**
     * Returns an id for the run's initial weights that is unique on this machine, or empty if there is none. It
     * consists of letters, digits and hyphens.
     */
    default String initialWeightsId() throws IOException {
        return "";
    }

    /** Returns the adapters that earlier QLoRA runs have merged into a matrix of a {@link #frozenBaseSource}. */
    default Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
        return Optional.empty();
    }

    /** Returns the source of the frozen base model's weights in a LoRA run. */
    default StateSource frozenBaseSource() throws IOException {
        throw new IOException("the run has no base model");
    }

    /** Returns the source whose initial weights are those of the run's teacher. */
    default StateSource teacherSource() throws IOException {
        throw new IOException("the run has no teacher");
    }
}
