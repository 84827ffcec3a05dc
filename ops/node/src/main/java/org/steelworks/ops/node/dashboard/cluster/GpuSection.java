package org.steelworks.ops.node.dashboard.cluster;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.html.Html;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.dashboard.page.NeedsAttention;
import org.steelworks.ops.node.dashboard.page.Page;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.platform.machine.GpuHealth;

/** The table of GPUs with their temperature, throttling and errors. */
record GpuSection(Html html, Words words, Sections sections) {
    record Row(String name, long readMs, GpuHealth health) {
        boolean needsAttention() {
            return NeedsAttention.gpu(health);
        }
    }

    static List<Row> rows(ClusterSnapshot snapshot) {
        return snapshot.nodes().stream()
                .flatMap(node -> node.devices().stream()
                        .map(gpu -> new Row(node.node() + " " + gpu.name(), node.atMs(), gpu.health())))
                .toList();
    }

    /** Renders one page of the table, or nothing in a cluster without GPUs. */
    void render(List<Row> all, PageRequest request) {
        if (all.isEmpty()) {
            return;
        }
        Page<Row> page = request.filterAndPage(
                "gpus", all, row -> Stream.of(row.name(), row.health().uuid()), Row::needsAttention);
        sections.open("gpus", words.translate("gpus.title"));
        Table table = new Table(
                html,
                words.translate("gpus.caption"),
                List.of(
                        words.translate("col.device"),
                        words.translate("col.state"),
                        "!" + words.translate("col.reason"),
                        "#" + words.translate("gpu.temperature"),
                        words.translate("gpu.throttling"),
                        "#" + words.translate("gpu.corrected"),
                        "#" + words.translate("gpu.uncorrected"),
                        words.translate("gpu.xids"),
                        words.translate("col.read"),
                        "nvidia-smi"),
                words.translate("filter.none"));
        for (Row row : page.rows()) {
            GpuHealth gpu = row.health();
            table.row(
                    row.name(),
                    Sections.text(row.name()),
                    words.gpuBadge(row.needsAttention()),
                    advice(gpu),
                    "#" + (gpu.temperature() == null ? "–" : gpu.temperature() + " °C"),
                    list(gpu.throttling(), cause -> text("gpu." + cause.key())),
                    count(gpu.eccCorrected()),
                    count(gpu.eccUncorrected()),
                    list(gpu.xids(), xid -> "Xid " + xid.code() + " × " + xid.count() + ", " + words.age(xid.lastMs())),
                    words.age(row.readMs()),
                    identity(gpu));
        }
        table.end();
        sections.renderPagination(page, "gpus", "gpus", request);
        html.close("section");
    }

    private String advice(GpuHealth gpu) {
        if (gpu.problem() != null) {
            return words.reason(Reason.plain(gpu.problem()));
        }
        if (gpu.showsDamage()) {
            return text(Boolean.TRUE.equals(gpu.needsRecovery()) ? "gpu.advice.recovery" : "gpu.advice.errors");
        }
        return NeedsAttention.throttled(gpu) ? text("gpu.advice.throttled") : "–";
    }

    /** The GPU's number and the first group of its UUID. */
    private static String identity(GpuHealth gpu) {
        String number = gpu.index() == null ? "" : gpu.index() + ": ";
        return new Html()
                .element("code", number + gpu.uuid().replaceFirst("^(\\w+-[^-]+).*", "$1"), "title", gpu.uuid())
                .toString();
    }

    private static String count(Long count) {
        return "#" + (count == null ? "–" : Words.count(count));
    }

    private <T> String list(List<T> items, Function<T, String> toHtml) {
        if (items == null) {
            return "–";
        }
        return items.isEmpty()
                ? text("gpu.none")
                : items.stream().map(toHtml).collect(Collectors.joining("</div><div>", "<div>", "</div>"));
    }

    private String text(String key) {
        return Sections.text(words.translate(key));
    }
}
