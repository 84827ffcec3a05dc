package org.steelworks.checkpoint.huggingface;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTensor;

/** Reads whole parameters of a {@link ModelImport}. */
final class ImportedTensors {
    private ImportedTensors() {}

    /** Reads a parameter into a newly allocated fp32 tensor. */
    static HostTensor read(ModelImport model, String name) throws IOException {
        Parameter parameter = Objects.requireNonNull(model.table().find(name), name);
        ByteBuffer bytes = AlignedBuffers.allocate(DType.F32, parameter.length());
        model.read(parameter, 0, bytes);
        return new HostTensor(name, DType.F32, parameter.shape(), bytes.flip());
    }
}
