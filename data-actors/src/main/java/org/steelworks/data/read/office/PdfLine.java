package org.steelworks.data.read.office;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A printed line. Lengths are in points.
 *
 * @param text the text, with a tab for each wide gap
 * @param y the baseline's distance from the top of the page
 * @param fontSize the font size of most characters
 * @param monospaced whether the line uses a monospaced font
 */
record PdfLine(String text, float left, float right, float y, float fontSize, boolean monospaced) {
    private static final float DEFAULT_SPACING = 1.2f;
    private static final float MAX_SPACING = 2.5f;

    /** The lines of a page in the order in which the file draws them, which usually follows the columns. */
    record Page(List<PdfLine> lines, float height) {}

    /** The width in multiples of the font size. */
    float widthInEms() {
        return (right - left) / fontSize;
    }

    /** The font size of most text. */
    static float bodyFontSize(List<Page> pages) {
        Map<Float, Integer> counts = new TreeMap<>();
        pages.forEach(
                page -> page.lines().forEach(line -> counts.merge(line.fontSize, line.text.length(), Integer::sum)));
        return mostFrequent(counts, 1);
    }

    /** The usual distance between the lines of a paragraph, in multiples of the font size. */
    static float lineSpacing(List<Page> pages) {
        Map<Float, Integer> counts = new TreeMap<>();
        for (Page page : pages) {
            for (int i = 1; i < page.lines().size(); i++) {
                PdfLine above = page.lines().get(i - 1);
                float lineSpacing = Math.round((page.lines().get(i).y - above.y) / above.fontSize * 20) / 20f;
                if (lineSpacing >= 0.9f && lineSpacing <= MAX_SPACING) {
                    counts.merge(lineSpacing, above.text.length(), Integer::sum);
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
