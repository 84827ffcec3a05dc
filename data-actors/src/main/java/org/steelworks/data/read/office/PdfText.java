package org.steelworks.data.read.office;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.steelworks.data.read.page.PlainLayout;

/**
 * Rebuilds paragraphs from the lines of a PDF, including across columns and pages. Code, lists and table rows keep
 * their line breaks. Footnotes are deferred to the end of the current paragraph.
 */
final class PdfText {
    private static final Pattern SENTENCE_END = Pattern.compile("[.!?:。！？：…][\"'”’)）」』]*(\\^\\d+)?$");
    private static final Pattern ITEM = Pattern.compile(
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
     * @param margin the column's right edge
     * @param indent the indentation of a code line, in characters
     */
    private record Placed(PdfLine line, int page, float margin, int indent) {}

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

    static String of(List<PdfLine.Page> printed) {
        List<PdfLine.Page> pages = RunningLineRule.without(printed);
        List<PdfLine> all =
                pages.stream().flatMap(page -> page.lines().stream()).toList();
        PdfText writer = new PdfText(
                new HyphenRule(all.stream().map(PdfLine::text)),
                PdfLine.spacing(pages),
                all.stream().allMatch(PdfLine::monospaced));
        float bodySize = PdfLine.bodySize(pages);
        List<Placed> notes = new ArrayList<>();
        Placed previous = null;
        for (int page = 0; page < pages.size(); page++) {
            List<Placed> lines = placed(pages.get(page).lines(), page);
            int body = bodyLines(pages.get(page).lines(), bodySize);
            for (Placed line : lines.subList(0, body)) {
                if (!notes.isEmpty() && writer.between(previous, line) != Break.NONE) {
                    writer.addAll(notes);
                    previous = null;
                }
                writer.add(previous, line);
                previous = line;
            }
            notes.addAll(lines.subList(body, lines.size()));
        }
        writer.addAll(notes);
        return writer.text.toString().strip();
    }

    /** The number of lines before the footnotes, which are the smaller lines at the end. */
    private static int bodyLines(List<PdfLine> lines, float bodySize) {
        int body = lines.size();
        while (body > 0
                && lines.get(body - 1).size() < 0.93f * bodySize
                && !lines.get(body - 1).monospaced()) {
            body--;
        }
        return body == 0 ? lines.size() : body;
    }

    private static List<Placed> placed(List<PdfLine> lines, int page) {
        List<Placed> placed = new ArrayList<>();
        float codeLeft = 0;
        for (int i = 0; i < lines.size(); i++) {
            PdfLine line = lines.get(i);
            float margin = line.right();
            for (PdfLine b : lines.subList(Math.max(0, i - NEIGHBOURS), Math.min(lines.size(), i + NEIGHBOURS + 1))) {
                if (Math.abs(b.left() - line.left()) < 4 * line.size() && isSameSize(line, b)) {
                    margin = Math.max(margin, b.right());
                }
            }
            boolean continuesCode = i > 0 && lines.get(i - 1).monospaced();
            codeLeft = continuesCode ? Math.min(codeLeft, line.left()) : line.left();
            float character =
                    Math.max(1, (line.right() - line.left()) / line.text().length());
            int indent = line.monospaced() ? Math.min(40, Math.round((line.left() - codeLeft) / character)) : 0;
            placed.add(new Placed(line, page, margin, indent));
        }
        return placed;
    }

    private void addAll(List<Placed> lines) {
        for (int i = 0; i < lines.size(); i++) {
            add(i == 0 ? null : lines.get(i - 1), lines.get(i));
        }
        lines.clear();
    }

    private void add(Placed previous, Placed next) {
        String words = next.line().text();
        Break between = between(previous, next);
        if (between != Break.NONE) {
            text.append(between == Break.LINE ? "\n" : "\n\n").append(" ".repeat(next.indent()));
        } else if (HyphenRule.endsWithHyphen(previous.line().text())) {
            text.setLength(text.length() - 1);
            text.append(hyphens.joiner(previous.line().text(), words));
        } else if (needsSpace(text.codePointBefore(text.length()), words.codePointAt(0))) {
            text.append(' ');
        }
        text.append(words);
    }

    private static boolean needsSpace(int before, int after) {
        return !PlainLayout.isUnspaced(before) && !PlainLayout.isUnspaced(after) && before != '—';
    }

    private Break between(Placed previous, Placed following) {
        if (previous == null || !isSameSize(previous.line(), following.line())) {
            return Break.PARAGRAPH;
        }
        PdfLine line = previous.line();
        PdfLine next = following.line();
        boolean newColumn = previous.page() != following.page() || next.y() < line.y() - line.size();
        if (!newColumn && next.y() - line.y() > (spacing + 0.22f) * line.size()) {
            return Break.PARAGRAPH;
        }
        if (isCode(line) || isCode(next)) {
            return Break.LINE;
        }
        boolean lowerCase = Character.isLowerCase(next.text().codePointAt(0));
        if (HyphenRule.endsWithHyphen(line.text()) && (lowerCase || isFull(previous, next))) {
            return Break.NONE;
        }
        Break defaultBreak = newColumn ? Break.PARAGRAPH : Break.LINE;
        if (isRow(line)
                || next.text().contains("\t")
                || ITEM.matcher(next.text()).lookingAt()) {
            return defaultBreak;
        }
        if (SENTENCE_END.matcher(line.text()).find()) {
            boolean indented = next.left() > line.left() + 0.8f * line.size()
                    && !ITEM.matcher(line.text()).lookingAt();
            return !newColumn && !indented && line.ems() > 20 && isFull(previous, next) ? Break.NONE : defaultBreak;
        }
        boolean nearlyFull = line.right() - line.left() > 0.6f * (previous.margin() - line.left());
        boolean unspaced =
                PlainLayout.isUnspaced(line.text().codePointBefore(line.text().length()));
        boolean continues = (lowerCase && (newColumn || (nearlyFull && line.ems() > 10)))
                || (unspaced
                        && line.ems() > 12
                        && line.right() - line.left() > 0.75f * (previous.margin() - line.left()))
                || line.text().endsWith("，")
                || (line.ems() > (unspaced ? 7 : 14) && isFull(previous, next));
        return continues ? Break.NONE : defaultBreak;
    }

    /**
     * Whether the line is a table row. A tab in its first third is ignored, since it may just follow a term or a
     * number.
     */
    private static boolean isRow(PdfLine line) {
        return line.text().lastIndexOf('\t') > line.text().length() / 3;
    }

    /** Whether the line was wrapped, meaning that the first word of the next line would not have fitted on it. */
    private static boolean isFull(Placed placed, PdfLine next) {
        int word = 0;
        while (word < next.text().length()
                && next.text().charAt(word) > ' '
                && !PlainLayout.isUnspaced(next.text().charAt(word))) {
            word++;
        }
        float width = (next.right() - next.left()) * (word + 1) / next.text().length();
        return placed.line().right() + width + next.size() > placed.margin();
    }

    private boolean isCode(PdfLine line) {
        return line.monospaced() && (!allMonospaced || CODE.matcher(line.text()).find());
    }

    private static boolean isSameSize(PdfLine a, PdfLine b) {
        return Math.abs(a.size() - b.size()) <= 0.12f * Math.max(a.size(), b.size());
    }
}
