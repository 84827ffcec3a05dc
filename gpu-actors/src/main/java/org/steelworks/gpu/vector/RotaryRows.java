package org.steelworks.gpu.vector;

import org.steelworks.core.spec.RopeSpec;
import org.steelworks.gpu.model.RotaryFrequencies;

/** One RoPE at the positions of a pass. */
final class RotaryRows {
    private final float[] frequencies;
    private final float factor;
    /** For each row, the cosines followed by the sines. */
    private final Activations cosSin;

    RotaryRows(RopeSpec rope, int headSize) {
        this.frequencies = RotaryFrequencies.of(rope, headSize);
        this.factor = (float) rope.attentionFactor();
        this.cosSin = new Activations(2L * frequencies.length);
    }

    void setPositions(Pass pass) {
        cosSin.reserve(pass.rows());
        for (Pass.Span span : pass.sequences()) {
            for (int i = 0; i < span.tokens(); i++) {
                int offset = cosSin.offset(span.row() + i);
                for (int pair = 0; pair < frequencies.length; pair++) {
                    float angle = (span.position() + i) * frequencies[pair];
                    cosSin.values[offset + pair] = (float) StrictMath.cos(angle) * factor;
                    cosSin.values[offset + pair + frequencies.length] = (float) StrictMath.sin(angle) * factor;
                }
            }
        }
    }

    /** Rotates the head that starts at {@code offset}, in place. A partial RoPE leaves the head's end as it is. */
    void rotate(int row, float[] x, int offset) {
        int half = frequencies.length;
        float[] angles = cosSin.values;
        int from = cosSin.offset(row);
        for (int pair = 0; pair < half; pair++) {
            float cos = angles[from + pair];
            float sin = angles[from + pair + half];
            float first = x[offset + pair];
            x[offset + pair] = first * cos - x[offset + pair + half] * sin;
            x[offset + pair + half] = x[offset + pair + half] * cos + first * sin;
        }
    }
}
