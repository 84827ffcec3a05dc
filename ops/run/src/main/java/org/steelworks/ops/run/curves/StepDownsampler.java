package org.steelworks.ops.run.curves;

import java.util.ArrayList;
import java.util.List;

/**
 * Downsamples a growing list of steps in bounded memory. Keeps every {@code stride}-th step, and doubles the stride
 * when full.
 */
final class StepDownsampler {
    private static final int CAPACITY = 2048;

    private List<Line> kept = new ArrayList<>();
    private long stride = 1;
    private long seen;
    private Line last;

    /** An unparsed line, which takes less memory than its named values. */
    record Line(long step, String text) {}

    record State(List<Line> kept, long stride, long seen, Line last) {}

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

    /** Removes a step and all later ones. */
    void removeFrom(long step) {
        if (last == null || last.step() < step) {
            return;
        }
        kept.removeIf(line -> line.step() >= step);
        if (kept.isEmpty()) {
            clear();
        } else {
            last = kept.get(kept.size() - 1);
            seen = kept.size() * stride;
        }
    }

    void add(Line line) {
        last = line;
        if (seen++ % stride == 0) {
            kept.add(line);
        }
        if (kept.size() > CAPACITY) {
            stride *= 2;
            List<Line> half = new ArrayList<>();
            for (int i = 0; i < kept.size(); i += 2) {
                half.add(kept.get(i));
            }
            kept = half;
        }
    }

    /** Returns the first step, every {@code stride}-th step after it, and the latest step. */
    List<Line> points() {
        List<Line> points = new ArrayList<>(kept);
        if (last != null && (points.isEmpty() || points.get(points.size() - 1).step() != last.step())) {
            points.add(last);
        }
        return points;
    }
}
