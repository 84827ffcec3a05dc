package org.steelworks.data.clean.flow;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.html.Html;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.evidence.Bins;

/** Draws an SVG histogram of a filter's statistic, with the filter's bounds. */
final class Histogram {
    /** A bound of at least this magnitude means unbounded. */
    static final double NO_BOUND = 9e18;

    private static final int BAR_WIDTH = 14;
    private static final int HEIGHT = 130;
    private static final int LEFT = 60;
    private static final int TOP = 18;
    private static final int BOTTOM = 40;
    private static final int MIN_WIDTH = 280;
    /** The number of bars between axis labels. The value doubles over this distance. */
    private static final int LABEL_EVERY = 8;

    private final TreeMap<Integer, Long> bins;
    private final StatisticRange range;
    /** The first nonempty bin above zero. The bar for zero, if any, is drawn directly before it. */
    private final int firstPositiveBin;

    private final boolean hasZeroBin;
    private final int barCount;

    private Histogram(Map<Integer, Long> bins, StatisticRange range) {
        this.bins = new TreeMap<>(bins);
        this.range = range;
        hasZeroBin = this.bins.firstKey() == 0;
        Integer above = this.bins.higherKey(0);
        firstPositiveBin = above == null ? 1 : above;
        barCount = (hasZeroBin ? 1 : 0) + (above == null ? 0 : this.bins.lastKey() - firstPositiveBin + 1);
    }

    /** @param bins the counts by bin, which must not be empty */
    static void draw(Map<Integer, Long> bins, StatisticRange range, Html page) {
        new Histogram(bins, range).draw(page);
    }

    private int barIndex(int bin) {
        return bin == 0 ? 0 : bin - firstPositiveBin + (hasZeroBin ? 1 : 0);
    }

    private void draw(Html page) {
        int width = Math.max(MIN_WIDTH, LEFT + barCount * BAR_WIDTH + 30);
        long maxCount = bins.values().stream().mapToLong(Long::longValue).max().orElse(1);
        page.add(
                "<svg viewBox='0 0 %d %d' width='%d' role=img aria-label='%s'>",
                width, TOP + HEIGHT + BOTTOM, width, "documents by " + Html.escaped(range.statistic()));
        page.add("<text x=0 y=11>documents</text>");
        page.add("<text x='%d' y='%d' text-anchor=end>%,d</text>", LEFT - 6, TOP + 10, maxCount);
        page.add("<text x='%d' y='%d' text-anchor=end>0</text>", LEFT - 6, TOP + HEIGHT);
        bins.forEach((bin, count) -> drawBar(bin, count, maxCount, page));
        page.add(
                "<line class=axis x1='%d' y1='%d' x2='%d' y2='%d'/>",
                LEFT, TOP + HEIGHT, LEFT + barCount * BAR_WIDTH, TOP + HEIGHT);
        if (hasZeroBin) {
            drawLabel(0, 0, page);
        }
        for (int bin = firstPositiveBin;
                bin <= firstPositiveBin + barCount - (hasZeroBin ? 1 : 0);
                bin += LABEL_EVERY) {
            drawLabel(barIndex(bin), Bins.lower(bin), page);
        }
        drawBound(range.min(), page);
        drawBound(range.max(), page);
        page.add(
                "<text x='%d' y='%d'>%s</text></svg>",
                LEFT, TOP + HEIGHT + BOTTOM - 8, Html.escaped(range.statistic()));
    }

    private void drawBar(int bin, long count, long maxCount, Html page) {
        double low = Bins.lower(bin);
        double high = Bins.lower(bin + 1);
        boolean outOfRange = (bin == 0 ? 0 < range.min() : high <= range.min()) || low > range.max();
        long height = Math.max(1, Math.round((double) HEIGHT * count / maxCount));
        page.add(
                "<rect x='%d' y='%d' width='%d' height='%d'%s><title>%s to %s: %,d</title></rect>",
                LEFT + barIndex(bin) * BAR_WIDTH,
                TOP + HEIGHT - height,
                BAR_WIDTH - 1,
                height,
                outOfRange ? " class=out" : "",
                formatNumber(low),
                formatNumber(high),
                count);
    }

    private static void drawLabel(int barIndex, double value, Html page) {
        page.add("<text x='%d' y='%d'>%s</text>", LEFT + barIndex * BAR_WIDTH, TOP + HEIGHT + 14, formatNumber(value));
    }

    private void drawBound(double value, Html page) {
        int bin = Bins.of(value);
        if (value <= 0 || value >= NO_BOUND || bin < firstPositiveBin || barIndex(bin) >= barCount) {
            return;
        }
        double fractionOfBin = (value - Bins.lower(bin)) / (Bins.lower(bin + 1) - Bins.lower(bin));
        long x = Math.round(LEFT + (barIndex(bin) + fractionOfBin) * BAR_WIDTH);
        page.add("<line class=bound x1='%d' y1='%d' x2='%d' y2='%d'/>", x, TOP - 4, x, TOP + HEIGHT);
        page.add("<text x='%d' y='11' text-anchor=middle>%s</text>", x, formatNumber(value));
    }

    /** Formats integers with thousands separators, and other values with four significant digits. */
    static String formatNumber(double value) {
        return value == Math.rint(value) && Math.abs(value) < 1e15
                ? String.format(Locale.ROOT, "%,d", (long) value)
                : String.format(Locale.ROOT, "%.4g", value).replaceFirst("(\\.[0-9]*?)0+$", "$1");
    }
}
