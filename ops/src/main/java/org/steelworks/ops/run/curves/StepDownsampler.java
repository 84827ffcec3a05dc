package org.steelworks.ops.run.curves;

import java.util.ArrayList;
import java.util.List;

/**
 * Downsamples a growing list of steps in bounded memory. Keeps every {@code stride}-th step, and doubles the stride
 * when full.
 */
final class StepDownsampler {
    private static final int CAPACITY = 2048;

    private List<StepMetrics> kept = new ArrayList<>();
    private long stride = 1;
    private long seen;
    private StepMetrics last;

    record State(List<StepMetrics> kept, long stride, long seen, StepMetrics last) {}

    State state() {
        return new State(kept, stride, seen, last);
    }

    void restore(State state) {
        kept = new ArrayList<>(state.kept());
        stride = state.stride();
        seen = state.seen();
        last = state.last();
    }

    void clear() {
        kept.clear();
        stride = 1;
        seen = 0;
        last = null;
    }

    /** Whether the next step will be kept. */
    boolean keepsNext() {
        return seen % stride == 0;
    }

    /** Counts a step without keeping it. */
    void skip() {
        seen++;
    }

    /** Sets the newest step, if it was skipped. */
    void setNewest(StepMetrics metrics) {
        last = metrics;
    }

    void add(StepMetrics metrics) {
        last = metrics;
        if (seen++ % stride == 0) {
            kept.add(metrics);
        }
        if (kept.size() > CAPACITY) {
            stride *= 2;
            List<StepMetrics> half = new ArrayList<>();
            for (int i = 0; i < kept.size(); i += 2) {
                half.add(kept.get(i));
            }
            kept = half;
        }
    }

    /** Returns the first step, every {@code stride}-th step after it, and the latest step. */
    List<StepMetrics> points() {
        List<StepMetrics> points = new ArrayList<>(kept);
        if (last != null && (points.isEmpty() || points.get(points.size() - 1).step() != last.step())) {
            points.add(last);
        }
        return points;
    }
}
