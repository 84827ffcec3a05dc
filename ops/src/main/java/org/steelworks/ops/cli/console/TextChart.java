package org.steelworks.ops.cli.console;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.stream.Stream;
import org.steelworks.ops.run.curves.LineChart;

/**
 * Plots several curves in one terminal chart. Each curve is drawn with its own letter, and overlaps are drawn as a dot.
 */
public final class TextChart {

    private static final int ROWS = 14;
    private static final int COLUMNS = 64;

    private TextChart() {}

    /** The letter of a curve. */
    public static char letter(int curve) {
        return (char) ('A' + curve);
    }

    /** Returns the lines of the chart, or an empty list if no value is finite. */
    public static List<String> lines(List<LineChart.Curve> curves) {
        List<LineChart.Point> points =
                curves.stream().flatMap(TextChart::finitePoints).toList();
        if (points.isEmpty()) {
            return List.of();
        }
        LongSummaryStatistics steps =
                points.stream().mapToLong(LineChart.Point::step).summaryStatistics();
        DoubleSummaryStatistics values =
                points.stream().mapToDouble(LineChart.Point::value).summaryStatistics();
        double valueRange = Math.max(values.getMax() - values.getMin(), Double.MIN_NORMAL);
        long stepRange = Math.max(1, steps.getMax() - steps.getMin());
        char[][] cells = new char[ROWS][COLUMNS];
        Arrays.stream(cells).forEach(row -> Arrays.fill(row, ' '));
        for (int i = 0; i < curves.size(); i++) {
            char letter = letter(i);
            finitePoints(curves.get(i)).forEach(point -> {
                char[] row = cells[(int) Math.round((values.getMax() - point.value()) / valueRange * (ROWS - 1))];
                int column = (int) ((point.step() - steps.getMin()) * (COLUMNS - 1) / stepRange);
                row[column] = row[column] == ' ' || row[column] == letter ? letter : '·';
            });
        }
        List<String> lines = new ArrayList<>();
        for (int row = 0; row < ROWS; row++) {
            double value = values.getMax() - valueRange * row / (ROWS - 1);
            lines.add(String.format(Locale.ROOT, "%10.4g │%s", value, new String(cells[row]))
                    .stripTrailing());
        }
        lines.add(" ".repeat(11) + "└" + "─".repeat(COLUMNS));
        lines.add(String.format(Locale.ROOT, "%10s  %-32d%32d", "step", steps.getMin(), steps.getMax()));
        return lines;
    }

    private static Stream<LineChart.Point> finitePoints(LineChart.Curve curve) {
        return curve.points().stream().filter(point -> Double.isFinite(point.value()));
    }
}
