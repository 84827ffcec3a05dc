package org.steelworks.data.read.office;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.steelworks.data.read.page.PlainTextBuilder;

/**
 * Rebuilds paragraphs from the lines of a PDF, including across columns and pages. Code, lists and table rows keep
 * their line breaks. Footnotes are deferred to the end of the current paragraph.
 */
final class PdfText {
    private static final Pattern SENTENCE_END = Pattern.compile("[.!?:。！？：…][\"'”’)）」』]*(\\^\\d+)?$");
    private static final Pattern LIST_ITEM = Pattern.compile(
            "[•◦▪●■‣・\uF0B7]|[-–*]\\s|\\(?\\d{1,2}[.)]\\s|\\(?[a-z]\\)\\s|\\[\\d+]\\s|\\^\\d|[一二三四五六七八九十\\d]+、");
    private static final Pattern CODE = Pattern.compile("[{}=<>#$]|;$");

    /** The number of lines above and below that are used to estimate the right margin. */
    private static final int NEIGHBOURS = 4;

    private enum Break {
        NONE,
        LINE,
        PARAGRAPH
    }

    /**
     * A line in its column.
     *
     * @param rightMargin the column's right edge
     * @param indent the indentation of a code line, in characters
     */
    private record PositionedLine(PdfLine line, int page, float rightMargin, int indent) {}

    private final HyphenRule hyphens;
    private final float spacing;
    /** Whether the whole document is monospaced, in which case the font does not indicate code. */
    private final boolean allMonospaced;

    private final StringBuilder text = new StringBuilder();

    private PdfText(HyphenRule hyphens, float spacing, boolean allMonospaced) {
        this.hyphens = hyphens;
        this.spacing = spacing;
        this.allMonospaced = allMonospaced;
    }

    static String of(List<PdfLine.Page> rawPages) {
        List<PdfLine.Page> pages = HeaderFooterRule.removeHeadersAndFooters(rawPages);
        List<PdfLine> all =
                pages.stream().flatMap(page -> page.lines().stream()).toList();
        PdfText writer = new PdfText(
                new HyphenRule(all.stream().map(PdfLine::text)),
                PdfLine.lineSpacing(pages),
                all.stream().allMatch(PdfLine::monospaced));
        float bodySize = PdfLine.bodyFontSize(pages);
        List<PositionedLine> footnotes = new ArrayList<>();
        PositionedLine previous = null;
        for (int page = 0; page < pages.size(); page++) {
            List<PositionedLine> lines = positioned(pages.get(page).lines(), page);
            int bodyLineCount = bodyLines(pages.get(page).lines(), bodySize);
            for (PositionedLine line : lines.subList(0, bodyLineCount)) {
                if (!footnotes.isEmpty() && writer.breakBetween(previous, line) != Break.NONE) {
                    writer.flushFootnotes(footnotes);
                    previous = null;
                }
                writer.add(previous, line);
                previous = line;
            }
            footnotes.addAll(lines.subList(bodyLineCount, lines.size()));
        }
        writer.flushFootnotes(footnotes);
        return writer.text.toString().strip();
    }

    /** The number of lines before the footnotes, which are the smaller lines at the end. */
    private static int bodyLines(List<PdfLine> lines, float bodySize) {
        int bodyLineCount = lines.size();
        while (bodyLineCount > 0
                && lines.get(bodyLineCount - 1).fontSize() < 0.93f * bodySize
                && !lines.get(bodyLineCount - 1).monospaced()) {
            bodyLineCount--;
        }
        return bodyLineCount == 0 ? lines.size() : bodyLineCount;
    }

    private static List<PositionedLine> positioned(List<PdfLine> lines, int page) {
        List<PositionedLine> positioned = new ArrayList<>();
        float codeLeft = 0;
        for (int i = 0; i < lines.size(); i++) {
            PdfLine line = lines.get(i);
            float rightMargin = line.right();
            for (PdfLine neighbour :
                    lines.subList(Math.max(0, i - NEIGHBOURS), Math.min(lines.size(), i + NEIGHBOURS + 1))) {
                if (Math.abs(neighbour.left() - line.left()) < 4 * line.fontSize() && isSameSize(line, neighbour)) {
                    rightMargin = Math.max(rightMargin, neighbour.right());
                }
            }
            boolean continuesCode = i > 0 && lines.get(i - 1).monospaced();
            codeLeft = continuesCode ? Math.min(codeLeft, line.left()) : line.left();
            float charWidth =
                    Math.max(1, (line.right() - line.left()) / line.text().length());
            int indent = line.monospaced() ? Math.min(40, Math.round((line.left() - codeLeft) / charWidth)) : 0;
            positioned.add(new PositionedLine(line, page, rightMargin, indent));
        }
        return positioned;
    }

    private void flushFootnotes(List<PositionedLine> lines) {
        for (int i = 0; i < lines.size(); i++) {
            add(i == 0 ? null : lines.get(i - 1), lines.get(i));
        }
        lines.clear();
    }

    private void add(PositionedLine previous, PositionedLine next) {
        String words = next.line().text();
        Break breakBetween = breakBetween(previous, next);
        if (breakBetween != Break.NONE) {
            text.append(breakBetween == Break.LINE ? "\n" : "\n\n").append(" ".repeat(next.indent()));
        } else if (HyphenRule.endsWithHyphen(previous.line().text())) {
            text.setLength(text.length() - 1);
            text.append(hyphens.joiner(previous.line().text(), words));
        } else if (needsSpace(text.codePointBefore(text.length()), words.codePointAt(0))) {
            text.append(' ');
        }
        text.append(words);
    }

    private static boolean needsSpace(int before, int after) {
        return !PlainTextBuilder.isUnspaced(before) && !PlainTextBuilder.isUnspaced(after) && before != '—';
    }

    private Break breakBetween(PositionedLine previous, PositionedLine following) {
        if (previous == null || !isSameSize(previous.line(), following.line())) {
            return Break.PARAGRAPH;
        }
        PdfLine line = previous.line();
        PdfLine next = following.line();
        boolean newColumn = previous.page() != following.page() || next.y() < line.y() - line.fontSize();
        if (!newColumn && next.y() - line.y() > (spacing + 0.22f) * line.fontSize()) {
            return Break.PARAGRAPH;
        }
        if (isCode(line) || isCode(next)) {
            return Break.LINE;
        }
        boolean lowerCase = Character.isLowerCase(next.text().codePointAt(0));
        if (HyphenRule.endsWithHyphen(line.text()) && (lowerCase || isWrapped(previous, next))) {
            return Break.NONE;
        }
        Break defaultBreak = newColumn ? Break.PARAGRAPH : Break.LINE;
        if (isTableRow(line)
                || next.text().contains("\t")
                || LIST_ITEM.matcher(next.text()).lookingAt()) {
            return defaultBreak;
        }
        if (SENTENCE_END.matcher(line.text()).find()) {
            boolean indented = next.left() > line.left() + 0.8f * line.fontSize()
                    && !LIST_ITEM.matcher(line.text()).lookingAt();
            return !newColumn && !indented && line.widthInEms() > 20 && isWrapped(previous, next)
                    ? Break.NONE
                    : defaultBreak;
        }
        boolean nearlyFull = line.right() - line.left() > 0.6f * (previous.rightMargin() - line.left());
        boolean unspaced = PlainTextBuilder.isUnspaced(
                line.text().codePointBefore(line.text().length()));
        boolean continues = (lowerCase && (newColumn || (nearlyFull && line.widthInEms() > 10)))
                || (unspaced
                        && line.widthInEms() > 12
                        && line.right() - line.left() > 0.75f * (previous.rightMargin() - line.left()))
                || line.text().endsWith("，")
                || (line.widthInEms() > (unspaced ? 7 : 14) && isWrapped(previous, next));
        return continues ? Break.NONE : defaultBreak;
    }

    /**
     * Whether the line is a table row. A tab in its first third is ignored, since it may just follow a term or a
     * number.
     */
    private static boolean isTableRow(PdfLine line) {
        return line.text().lastIndexOf('\t') > line.text().length() / 3;
    }

    /** Whether the line was wrapped, meaning that the first word of the next line would not have fitted on it. */
    private static boolean isWrapped(PositionedLine positioned, PdfLine next) {
        int firstWordLength = 0;
        while (firstWordLength < next.text().length()
                && next.text().charAt(firstWordLength) > ' '
                && !PlainTextBuilder.isUnspaced(next.text().charAt(firstWordLength))) {
            firstWordLength++;
        }
        float width = (next.right() - next.left())
                * (firstWordLength + 1)
                / next.text().length();
        return positioned.line().right() + width + next.fontSize() > positioned.rightMargin();
    }

    private boolean isCode(PdfLine line) {
        return line.monospaced() && (!allMonospaced || CODE.matcher(line.text()).find());
    }

    private static boolean isSameSize(PdfLine a, PdfLine neighbour) {
        return Math.abs(a.fontSize() - neighbour.fontSize()) <= 0.12f * Math.max(a.fontSize(), neighbour.fontSize());
    }
}
