package org.steelworks.data.read.office;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A printed line. Lengths are in points.
 *
 * @param text the text, with a tab for each wide gap
 * @param y the baseline's distance from the top of the page
 * @param size the font size of most characters
 * @param monospaced whether the line uses a monospaced font
 */
record PdfLine(String text, float left, float right, float y, float size, boolean monospaced) {
    private static final float DEFAULT_SPACING = 1.2f;
    private static final float MAX_SPACING = 2.5f;

    /** The lines of a page in the order in which the file draws them, which usually follows the columns. */
    record Page(List<PdfLine> lines, float height) {}

    /** The width in multiples of the font size. */
    float ems() {
        return (right - left) / size;
    }

    /** The font size of most text. */
    static float bodySize(List<Page> pages) {
        Map<Float, Integer> counts = new TreeMap<>();
        pages.forEach(page -> page.lines().forEach(line -> counts.merge(line.size, line.text.length(), Integer::sum)));
        return mostFrequent(counts, 1);
    }

    /** The usual distance between the lines of a paragraph, in multiples of the font size. */
    static float spacing(List<Page> pages) {
        Map<Float, Integer> counts = new TreeMap<>();
        for (Page page : pages) {
            for (int i = 1; i < page.lines().size(); i++) {
                PdfLine above = page.lines().get(i - 1);
                float spacing = Math.round((page.lines().get(i).y - above.y) / above.size * 20) / 20f;
                if (spacing >= 0.9f && spacing <= MAX_SPACING) {
                    counts.merge(spacing, above.text.length(), Integer::sum);
                }
            }
        }
        return mostFrequent(counts, DEFAULT_SPACING);
    }

    private static float mostFrequent(Map<Float, Integer> counts, float fallback) {
        return counts.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(fallback);
    }
}
