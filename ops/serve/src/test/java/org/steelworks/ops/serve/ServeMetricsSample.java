package org.steelworks.ops.serve;

/** The model server's metrics after one request, for tests in other packages. */
public final class ServeMetricsSample {
    private ServeMetricsSample() {}

    /** Returns the metrics in the Prometheus text format. */
    public static String scrape() {
        ServeMetrics metrics = new ServeMetrics(() -> 0);
        metrics.recordRequest("/v1/completions", 200);
        return metrics.text();
    }
}
