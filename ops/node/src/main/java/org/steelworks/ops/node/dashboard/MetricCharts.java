package org.steelworks.ops.node.dashboard;

import java.util.List;
import java.util.function.Consumer;
import org.steelworks.core.html.Html;
import org.steelworks.ops.run.curves.LineChart;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.StepMetrics;

/** Lays out one chart for each metric. The main metrics are visible, and the others are in a collapsed section. */
record MetricCharts(Html html, Words words) {
    /** The points of a collapsed chart are limited, because a live page is fetched again after every change. */
    private static final int MAX_MINOR_POINTS = 200;

    static LineChart.Curve curve(String title, List<StepMetrics> steps, String name) {
        LineChart.Curve curve = new LineChart.Curve(title, StepMetrics.series(steps, name));
        return MetricNames.isMain(name) ? curve : curve.thinned(MAX_MINOR_POINTS);
    }

    /**
     * @param chart renders the chart of a metric
     * @param moreMainCharts renders charts that follow those of the main metrics
     */
    void render(List<String> names, Consumer<String> chart, Runnable moreMainCharts) {
        html.open("div", "class", "charts");
        names.stream().filter(MetricNames::isMain).forEach(chart);
        moreMainCharts.run();
        html.close("div");
        List<String> others =
                names.stream().filter(name -> !MetricNames.isMain(name)).toList();
        if (!others.isEmpty()) {
            html.open("details", "id", "more-metrics").element("summary", words.translate("chart.more", others.size()));
            html.open("div", "class", "charts");
            others.forEach(chart);
            html.close("div").close("details");
        }
    }
}
