package org.steelworks.ops.run.curves;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Renders curves over training steps as an SVG file. Non-finite values leave gaps.
 */
public final class LineChart {
    private static final int WIDTH = 640;
    private static final int HEIGHT = 240;
    private static final int LEFT = 64;
    private static final int RIGHT = 16;
    private static final int TOP = 14;
    private static final int BOTTOM = 30;
    private static final int TICKS = 5;
    /** A curve with at most this many points also gets a dot at each point. */
    private static final int MAX_DOTTED_POINTS = 40;

    /** The colour of each curve. */
    private static final List<String> COLOURS =
            List.of("#1f5fbf", "#c2410c", "#0d7045", "#9333ea", "#b8860b", "#0e7490", "#be185d", "#475569");

    /** The maximum number of curves in one chart. */
    public static final int MAX_CURVES = 8;

    private static final int LEGEND_LINE = 16;

    /** A value at a step. */
    public record Point(long step, double value) {}

    /** A named series of points. */
    public record Curve(String title, List<Point> points) {
        public Curve {
            points = List.copyOf(points);
        }
    }

    private final String title;
    private final List<Curve> curves;
    private final long firstStep;
    private final long lastStep;
    private final Axis axis;

    public LineChart(Curve curve) {
        this(curve.title(), List.of(curve));
    }

    /** @param curves at most {@link #MAX_CURVES}; the first one is drawn on top */
    public LineChart(String title, List<Curve> curves) {
        this.title = title;
        this.curves = List.copyOf(curves);
        List<Point> points =
                curves.stream().flatMap(curve -> curve.points().stream()).toList();
        this.firstStep = points.stream().mapToLong(Point::step).min().orElse(0);
        this.lastStep = Math.max(
                firstStep + 1, points.stream().mapToLong(Point::step).max().orElse(0));
        double low = Double.POSITIVE_INFINITY;
        double high = Double.NEGATIVE_INFINITY;
        for (Point point : points) {
            double value = point.value();
            if (Double.isFinite(value)) {
                low = Math.min(low, value);
                high = Math.max(high, value);
            }
        }
        this.axis = low > high || (low == 0 && high == 0) ? Axis.of(0, 1) : Axis.of(low, high);
    }

    /** Value axis with round ticks. */
    record Axis(double low, double high, double step) {
        static Axis of(double low, double high) {
            // A smaller span could give a step that adding it to a value does not change.
            double span = high - low > 1e-12 * Math.abs(high) ? high - low : Math.max(Math.abs(high), 1e-9);
            double rough = span / TICKS;
            double magnitude = Math.pow(10, Math.floor(Math.log10(rough)));
            double step = magnitude;
            for (double factor : new double[] {1, 2, 2.5, 5, 10}) {
                step = factor * magnitude;
                if (step >= rough) {
                    break;
                }
            }
            double bottom = Math.floor(low / step) * step;
            double top = Math.ceil(high / step) * step;
            return new Axis(bottom, top > bottom ? top : bottom + step, step);
        }

        String label(double value) {
            if (Math.abs(value) < step / 2) {
                return "0";
            }
            double size = Math.max(Math.abs(low), Math.abs(high));
            if (size >= 100_000 || size < 0.001) {
                return String.format(Locale.ROOT, "%.1e", value);
            }
            int digits = (int) Math.max(0, Math.ceil(-Math.log10(step) + 0.001));
            // a step of 0.25 needs one more digit than one of 0.2
            double units = step * Math.pow(10, digits);
            digits += Math.abs(units - Math.rint(units)) > 0.01 ? 1 : 0;
            return String.format(Locale.ROOT, "%." + Math.min(6, digits) + "f", value);
        }
    }

    private double x(long step) {
        return LEFT + (double) (step - firstStep) / (lastStep - firstStep) * (WIDTH - LEFT - RIGHT);
    }

    private double y(double value) {
        return HEIGHT - BOTTOM - (value - axis.low()) / (axis.high() - axis.low()) * (HEIGHT - TOP - BOTTOM);
    }

    /** Returns a complete SVG file with colours and a white background. Several curves get a legend. */
    public String standalone() {
        StringBuilder out = new StringBuilder("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
        int legend = curves.size() > 1 ? curves.size() : 0;
        int height = HEIGHT + legend * LEGEND_LINE;
        open(out, height);
        out.append(
                        "<style>.chart-line{fill:none;stroke:#1f5fbf;stroke-width:1.6}.chart-dot{fill:#1f5fbf}.chart-grid{stroke:#dfe3ea}")
                .append(".chart-axis{fill:#4a5568;font:11px sans-serif}")
                .append("</style><rect width=\"")
                .append(WIDTH)
                .append("\" height=\"")
                .append(height)
                .append("\" fill=\"#fff\"/>");
        for (int i = 0; i < legend; i++) {
            String series = ".series-" + i;
            out.append("<style>" + series + "{stroke:" + COLOURS.get(i) + "}circle" + series + "{fill:" + COLOURS.get(i)
                    + "}</style>");
            double y = HEIGHT + (i + 0.3) * LEGEND_LINE;
            line(out, "chart-line series-" + i, LEFT, y, LEFT + 24, y);
            label(out, "start", LEFT + 32, y + 4, curves.get(i).title());
        }
        body(out);
        return out.append("</svg>\n").toString();
    }

    private void open(StringBuilder out, int height) {
        out.append("<svg xmlns=\"http://www.w3.org/2000/svg\" class=\"chart\" role=\"img\" viewBox=\"0 0 ")
                .append(WIDTH)
                .append(' ')
                .append(height)
                .append("\"><title>")
                .append(escape(title))
                .append("</title>");
    }

    private void body(StringBuilder out) {
        for (double value = axis.low(); value <= axis.high() + axis.step() / 2; value += axis.step()) {
            line(out, "chart-grid", LEFT, y(value), WIDTH - RIGHT, y(value));
            label(out, "end", LEFT - 8, y(value) + 4, axis.label(value));
        }
        for (long step : stepTicks()) {
            label(out, "middle", x(step), HEIGHT - 10, Long.toString(step));
        }
        for (int i = curves.size() - 1; i >= 0; i--) {
            curve(out, curves.get(i), curves.size() > 1 ? " series-" + i : "");
        }
    }

    private List<Long> stepTicks() {
        Axis steps = Axis.of(firstStep, lastStep);
        List<Long> ticks = new ArrayList<>();
        for (double tick = steps.low(); tick <= lastStep; tick += Math.max(1, steps.step())) {
            long step = Math.round(tick);
            if (step >= firstStep) {
                ticks.add(step);
            }
        }
        return ticks;
    }

    private void curve(StringBuilder out, Curve curve, String series) {
        StringBuilder path = new StringBuilder();
        boolean penDown = false;
        for (Point point : curve.points()) {
            if (!Double.isFinite(point.value())) {
                penDown = false;
                continue;
            }
            path.append(penDown ? 'L' : 'M')
                    .append(number(x(point.step())))
                    .append(' ')
                    .append(number(y(point.value())));
            penDown = true;
        }
        out.append("<path class=\"chart-line" + series + "\" d=\"").append(path).append("\"/>");
        if (curve.points().size() <= MAX_DOTTED_POINTS) {
            curve.points().stream()
                    .filter(point -> Double.isFinite(point.value()))
                    .forEach(point -> dot(out, point, series));
        }
    }

    /** Draws a dot with its step and value as a tooltip. */
    private void dot(StringBuilder out, Point point, String series) {
        out.append("<circle class=\"chart-dot" + series + "\" r=\"3\" cx=\"")
                .append(number(x(point.step())))
                .append("\" cy=\"")
                .append(number(y(point.value())))
                .append("\"><title>")
                .append(point.step())
                .append(": ")
                .append(String.format(Locale.ROOT, "%.4f", point.value()))
                .append("</title></circle>");
    }

    private static void line(StringBuilder out, String style, double x1, double y1, double x2, double y2) {
        out.append("<line class=\"").append(style).append("\" x1=\"").append(number(x1));
        out.append("\" y1=\"").append(number(y1)).append("\" x2=\"").append(number(x2));
        out.append("\" y2=\"").append(number(y2)).append("\"/>");
    }

    private static void label(StringBuilder out, String anchor, double x, double y, String text) {
        out.append("<text class=\"chart-axis\" text-anchor=\"").append(anchor).append("\" x=\"");
        out.append(number(x)).append("\" y=\"").append(number(y)).append("\">");
        out.append(escape(text)).append("</text>");
    }

    /** Formats a coordinate with one decimal. {@link String#format} is much slower. */
    private static String number(double value) {
        return BigDecimal.valueOf(Math.round(value * 10), 1).toString();
    }

    private static String escape(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }
}
