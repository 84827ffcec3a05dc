package org.steelworks.gpu.worker;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.generation.Base;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.state.StateSource;

/**
 * Counts each bucket read as device progress, because the whole reference model is loaded within a single operation.
 */
record ProgressReportingSource(StateSource source) implements StateSource {
    @Override
    public void read(Base base, Bucket bucket, ByteBuffer weights, ByteBuffer firstMoment, ByteBuffer secondMoment)
            throws IOException {
        source.read(base, bucket, weights, firstMoment, secondMoment);
        DeviceProgress.advance();
    }

    @Override
    public String initialWeightsId() throws IOException {
        return source.initialWeightsId();
    }

    @Override
    public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
        return source.mergedAdapter(matrix);
    }

    @Override
    public StateSource frozenBaseSource() throws IOException {
        return new ProgressReportingSource(source.frozenBaseSource());
    }

    @Override
    public StateSource teacherSource() throws IOException {
        return new ProgressReportingSource(source.teacherSource());
    }
}
