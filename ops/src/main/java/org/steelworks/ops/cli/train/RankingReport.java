package org.steelworks.ops.cli.train;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintWriter;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.core.json.Mappers;
import org.steelworks.ops.cli.client.ClusterTable;
import org.steelworks.ops.run.curves.LineChart;
import org.steelworks.ops.run.history.Ranking;
import org.steelworks.ops.run.trust.TrustJson;

/** Presents a ranking of named runs. */
record RankingReport(Ranking ranking, List<String> names, List<ComparedRuns.Standing> standings) {
    void print(PrintWriter out) {
        Map<String, List<String>> columns = new LinkedHashMap<>();
        if (standings.stream().anyMatch(run -> run.droppedIn() != null)) {
            columns.put(
                    "dropped",
                    standings.stream()
                            .map(run -> run.droppedIn() == null ? null : "round " + run.droppedIn())
                            .toList());
        }
        columns.putAll(ranking.keys());
        ClusterTable runs = new ClusterTable(cells(columns.keySet(), "rank", "run", ranking.metric(), "step"));
        int rank = 0;
        for (int run : ranking.order()) {
            LineChart.Point last = ranking.last().get(run);
            runs.row(cells(
                    columns.values().stream().map(values -> values.get(run)).toList(),
                    last == null || ranking.unranked().contains(run)
                            ? standings.get(run).flaw()
                            : Integer.toString(++rank),
                    names.get(run),
                    last == null ? null : number(last.value()),
                    last == null ? null : Long.toString(last.step())));
        }
        out.println();
        runs.print(out);
        if (!ranking.means().isEmpty()) {
            ClusterTable means = new ClusterTable(cells(ranking.settingKeys(), "mean", "spread", "seeds", "step"));
            ranking.means()
                    .forEach(mean -> means.row(cells(
                            mean.setting().values(),
                            number(mean.mean()),
                            number(mean.spread()),
                            Integer.toString(mean.seeds()),
                            Long.toString(mean.step()))));
            out.println("\n" + ranking.metric() + " over seeds; the spread is the standard deviation");
            means.print(out);
        }
    }

    private static String[] cells(Collection<String> last, String... first) {
        return Stream.concat(Stream.of(first), last.stream()).toArray(String[]::new);
    }

    private static String number(Double value) {
        return value == null ? null : String.format(Locale.ROOT, "%.5g", value);
    }

    void addTo(ObjectNode json) {
        json.put("ranked_by", ranking.metric());
        ranking.order().stream().map(names::get).forEach(json.putArray("ranking")::add);
        ranking.unranked().stream().sorted().map(names::get).forEach(json.putArray("unranked")::add);
        standings.stream().map(run -> TrustJson.of(run.trust())).forEach(json.putArray(TrustJson.FIELD)::add);
        standings.stream().map(ComparedRuns.Standing::droppedIn).forEach(json.putArray("dropped_in_round")::add);
        json.set("means", Mappers.JSON.valueToTree(ranking.means()));
    }
}
