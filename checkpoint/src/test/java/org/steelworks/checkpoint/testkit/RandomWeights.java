package org.steelworks.checkpoint.testkit;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.SplittableRandom;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.model.Parameter;

/** Weights in [-0.5, 0.5) that depend on the seed, the parameter's name and the position, and have no period. */
public record RandomWeights(long seed) implements WeightSource {
    public float value(String parameter, long index) {
        return new SplittableRandom((seed << 56) + ((long) parameter.hashCode() << 24) + index).nextFloat() - 0.5f;
    }

    public float[] values(Parameter parameter) {
        float[] values = new float[(int) parameter.length()];
        for (int i = 0; i < values.length; i++) {
            values[i] = value(parameter.name(), i);
        }
        return values;
    }

    @Override
    public void read(Parameter parameter, long first, ByteBuffer out) {
        out.order(ByteOrder.LITTLE_ENDIAN);
        for (long index = first; out.hasRemaining(); index++) {
            out.putFloat(value(parameter.name(), index));
        }
    }
}
