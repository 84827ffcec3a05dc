package org.steelworks.ops.workflow.text;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.ops.platform.text.DisplayWidth;

/**
 * A progress line that fits the terminal's width. Its parts are separated by two spaces. The least important parts are
 * dropped first, and a sparkline grows into the remaining columns. Not thread-safe.
 */
public final class FittedLine {
    private static final int MIN_BARS = 8;
    private static final int MAX_BARS = 24;
    private static final String GAP = "  ";

    /** {@code values} is non-null only for a sparkline. The highest {@code dropPriority} is dropped first, and rank 0 never. */
    private record Part(String text, int dropPriority, List<Double> values) {}

    private final List<Part> parts = new ArrayList<>();

    /** Adds a part that is never dropped. Empty text is ignored. */
    public FittedLine add(String text) {
        return add(text, 0);
    }

    /** Adds a part that may be dropped. Higher ranks are dropped first. */
    public FittedLine add(String text, int dropPriority) {
        if (!text.isEmpty()) {
            parts.add(new Part(text, dropPriority, null));
        }
        return this;
    }

    /** Adds a sparkline. It needs space for {@value #MIN_BARS} bars, and is dropped by rank like other parts. */
    public FittedLine addSparkline(List<Double> values, int dropPriority) {
        if (!values.isEmpty()) {
            parts.add(new Part("", dropPriority, values));
        }
        return this;
    }

    /** Adds the parts of another line. */
    public FittedLine add(FittedLine other) {
        parts.addAll(other.parts);
        return this;
    }

    /** Renders the line in at most {@code columns}. Truncates it if even the required parts are too long. */
    public String fit(int columns, DisplayWidth width) {
        List<Part> kept = new ArrayList<>(parts);
        while (columnsOf(kept, width) > columns) {
            Part leastImportant = kept.stream()
                    .filter(part -> part.dropPriority() > 0)
                    .max((a, b) -> Integer.compare(a.dropPriority(), b.dropPriority()))
                    .orElse(null);
            if (leastImportant == null) {
                return width.truncate(text(kept, 0), columns);
            }
            kept.remove(leastImportant);
        }
        int extraBars = (columns - columnsOf(kept, width)) / width.of(Sparkline.BARS.substring(0, 1));
        return text(kept, Math.min(MAX_BARS, MIN_BARS + extraBars));
    }

    private static int columnsOf(List<Part> parts, DisplayWidth width) {
        return width.of(text(parts, MIN_BARS));
    }

    private static String text(List<Part> parts, int bars) {
        return parts.stream()
                .map(part -> part.values() == null ? part.text() : Sparkline.of(part.values(), bars))
                .collect(Collectors.joining(GAP));
    }
}
