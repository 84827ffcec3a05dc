package org.steelworks.ops.lab.drill;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The results of a fault campaign, written as JSON and HTML.
 *
 * @param mtbfSeconds the requested mean time between faults
 * @param cpuSeconds the CPU seconds of the lab's processes, by use
 * @param hash the hash of the run's final state
 * @param referenceHash the hash of a fault-free reference run
 * @param sameLedger whether the two ledgers are byte-identical
 */
public record CampaignReport(
        long seed,
        double mtbfSeconds,
        long steps,
        List<FaultOutcome> faults,
        TimeBudget time,
        Map<CpuCategory, Double> cpuSeconds,
        String hash,
        String referenceHash,
        boolean sameLedger) {
    private static final double[] HISTOGRAM_BOUNDS = {0.5, 1, 2, 3, 5, 8, 15, 30, 60, Double.POSITIVE_INFINITY};

    /** Returns whether the run matches the fault-free run bit for bit. */
    public boolean exact() {
        return hash.equals(referenceHash) && sameLedger;
    }

    /** Writes {@code campaign.json} and {@code campaign.html}. */
    public void write(Path folder) throws IOException {
        Files.writeString(folder.resolve("campaign.json"), json().toPrettyString() + "\n");
        Files.writeString(folder.resolve("campaign.html"), toHtml());
    }

    /** The report as JSON. */
    public ObjectNode json() {
        ObjectNode root = JsonNodeFactory.instance.objectNode();
        root.put("seed", seed).put("mtbf_seconds", mtbfSeconds).put("seconds", round(time.seconds()));
        root.put("steps", steps).put("effective_time", round(time.goodput()));
        ObjectNode timeNode = root.putObject("time_seconds").put("useful", round(time.useful()));
        timeNode.put("slower", round(time.slowdown())).put("stalled", round(time.stalled()));
        ObjectNode cpuNode = root.putObject("processor_seconds");
        cpuSeconds.forEach((category, seconds) -> cpuNode.put(category.key(), round(seconds)));
        root.put("hash", hash).put("calm_hash", referenceHash);
        root.put("same_ledger", sameLedger).put("exact", exact());
        put(root.putObject("recovery_seconds"), RecoveryStats.of(faults));
        ObjectNode kinds = root.putObject("recovery_seconds_by_kind");
        RecoveryStats.byKind(faults)
                .forEach(entry -> put(kinds.putObject(entry.kind().key()), entry.recoveries()));
        ArrayNode list = root.putArray("faults");
        for (FaultOutcome entry : faults) {
            ObjectNode node = list.addObject().put("at", round(entry.startSeconds()));
            node.put("kind", entry.fault().kind().key())
                    .put("machine", entry.fault().machine());
            node.put("workers", entry.fault().workers())
                    .put("lasts", round(entry.fault().durationSeconds()));
            node.put("step", entry.step())
                    .put("promised_seconds", entry.fault().kind().recoveryObjectiveSeconds());
            node.put("next_step_seconds", round(entry.recoverySeconds())).put("kept", entry.metRecoveryObjective());
            node.put("note", entry.skipReason());
        }
        return root;
    }

    private static void put(ObjectNode node, RecoveryStats recoveries) {
        node.put("count", recoveries.count())
                .put("p50", round(recoveries.median()))
                .put("p99", round(recoveries.p99()));
    }

    private static Double round(double value) {
        return Double.isNaN(value) ? null : (Double) (Math.round(value * 1000) / 1000.0);
    }

    private String toHtml() {
        RecoveryStats all = RecoveryStats.of(faults);
        StringBuilder out = new StringBuilder(
                "<!doctype html><html lang=en><meta charset=utf-8>"
                        + "<meta name=viewport content='width=device-width,initial-scale=1'><title>Drill campaign</title><style>"
                        + "body{font:15px/1.5 system-ui,sans-serif;margin:2rem auto;max-width:60rem;padding:0 1rem}"
                        + "table{border-collapse:collapse;width:100%}td,th{text-align:left;padding:.3rem .6rem;border-bottom:1px solid #ddd}"
                        + ".n{text-align:right}.bar{background:#1f5fb8;height:1rem}.bad{color:#b3261e}.good{color:#0a7040}</style>");
        out.append("<h1>Drill campaign</h1><p>")
                .append(format(
                        "Seed %d, a fault every %.0f s on average for %.0f s, %d steps.",
                        seed, mtbfSeconds, time.seconds(), steps));
        out.append(
                exact()
                        ? "<p class=good>Weights, optimizer state and step ledger match those of a run"
                                + " without faults: <code>" + hash + "</code>."
                        : "<p class=bad>The run differs from a run without faults: <code>" + hash + "</code> and <code>"
                                + referenceHash + "</code>.");
        out.append(format(
                "<p>Effective training time %.1f %%. From a fault to the next decided step: median %.2f s,"
                        + " 99th percentile %.2f s.",
                100 * time.goodput(), all.median(), all.p99()));
        profile(out);
        histogram(out, RecoveryStats.seconds(faults));
        out.append("<h2>By kind</h2><table><tr><th>fault<th class=n>done<th class=n>median<th class=n>p99<th"
                + " class=n>promised");
        for (RecoveryStats.OfKind entry : RecoveryStats.byKind(faults)) {
            out.append(format(
                    "<tr><td>%s<td class=n>%d<td class=n>%.2f s<td class=n>%.2f s<td class=n>%.0f s",
                    entry.kind().key().replace('_', ' '),
                    entry.recoveries().count(),
                    entry.recoveries().median(),
                    entry.recoveries().p99(),
                    entry.kind().recoveryObjectiveSeconds()));
        }
        out.append("</table>");
        out.append("<h2>Faults</h2><table><tr><th class=n>at<th>fault<th class=n>machine<th class=n>step"
                + "<th class=n>next step after<th class=n>promised<th>");
        for (FaultOutcome entry : faults) {
            out.append(format(
                    "<tr><td class=n>%.1f s<td>%s%s<td class=n>%s<td class=n>%d",
                    entry.startSeconds(),
                    entry.fault().kind().key().replace('_', ' '),
                    entry.fault().workers() > 0 ? " to " + entry.fault().workers() : "",
                    entry.fault().machine() == 0
                            ? ""
                            : Integer.toString(entry.fault().machine()),
                    entry.step()));
            out.append(
                    Double.isNaN(entry.recoverySeconds())
                            ? "<td class=n>–"
                            : format(
                                    "<td class='n %s'>%.2f s",
                                    entry.metRecoveryObjective() ? "good" : "bad", entry.recoverySeconds()));
            out.append(format(
                    "<td class=n>%.0f s<td>%s", entry.fault().kind().recoveryObjectiveSeconds(), entry.skipReason()));
        }
        return out.append("</table></html>\n").toString();
    }

    private void profile(StringBuilder out) {
        out.append("<h2>Where the time went</h2><table>");
        appendBarRow(out, "steps, at their normal duration", time.useful(), time.seconds());
        appendBarRow(out, "steps, beyond their normal duration", time.slowdown(), time.seconds());
        appendBarRow(out, "no step under way", time.stalled(), time.seconds());
        out.append("</table><h2>CPU time by use</h2><table>");
        double all =
                cpuSeconds.values().stream().mapToDouble(Double::doubleValue).sum();
        cpuSeconds.forEach((category, seconds) -> appendBarRow(out, category.label(), seconds, all));
        out.append("</table>");
    }

    private static void appendBarRow(StringBuilder out, String label, double seconds, double all) {
        out.append(format(
                "<tr><td style=width:14rem>%s<td class=n style=width:4rem>%.0f s<td><div class=bar style=width:%.0f%%></div>",
                label, seconds, all > 0 ? 100 * seconds / all : 0));
    }

    private static void histogram(StringBuilder out, List<Double> recoveries) {
        out.append("<h2>Time until the next step</h2><table>");
        double from = 0;
        for (double to : HISTOGRAM_BOUNDS) {
            double low = from;
            long count = recoveries.stream()
                    .filter(seconds -> seconds > low && seconds <= to)
                    .count();
            String label = Double.isInfinite(to) ? "over " + text(from) : text(from) + " to " + text(to);
            out.append(format(
                    "<tr><td class=n style=width:9rem>%s s<td class=n style=width:3rem>%d<td><div class=bar style=width:%d%%></div>",
                    label, count, recoveries.isEmpty() ? 0 : 100 * count / recoveries.size()));
            from = to;
        }
        out.append("</table>");
    }

    private static String text(double seconds) {
        return seconds == Math.rint(seconds) ? Long.toString((long) seconds) : Double.toString(seconds);
    }

    private static String format(String text, Object... values) {
        return String.format(Locale.ROOT, text, values);
    }
}
