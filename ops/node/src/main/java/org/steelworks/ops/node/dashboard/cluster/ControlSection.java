package org.steelworks.ops.node.dashboard.cluster;

import java.util.List;
import org.steelworks.core.html.Html;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.Condition;
import org.steelworks.ops.node.status.ControlPlane;
import org.steelworks.ops.node.status.HealthRule;
import org.steelworks.ops.node.status.NodeDuties;
import org.steelworks.ops.transfer.standby.CopyHealth;

/** The control plane: its leader, its database, and how far each copy of the jobs' folders is behind. */
public record ControlSection(Html html, Words words) {
    void render(ControlPlane control) {
        Sections sections = new Sections(html, words);
        sections.open("control", words.translate("control.title"));
        Table table = new Table(
                html,
                words.translate("control.title"),
                List.of(
                        words.translate("col.part"),
                        words.translate("col.state"),
                        "!" + words.translate("col.details")),
                "");
        boolean leads = !control.leader().isEmpty();
        table.row(
                "leader",
                text("control.leader"),
                words.badge(leads ? Condition.WORKING : Condition.UNREACHABLE),
                leads ? text("control.leads", control.leader()) : text("control.no_leader"));
        table.row(
                "database",
                text("control.database"),
                words.badge(control.accepting() ? Condition.WORKING : leads ? Condition.FAILED : Condition.UNREACHABLE),
                Sections.text(databaseState(words, control) + " · ")
                        + new Html().element("code", control.journal().database()));
        for (NodeDuties node : control.nodes()) {
            if (node.database() != null) {
                table.row(
                        "database " + node.node(),
                        text("control.database_of", node.node()),
                        words.badge(Condition.FAILED),
                        failure(node.database().sinceMs(), node.database().cause()));
            }
            CopyHealth.Report copy = node.copies();
            if (copy != null) {
                boolean fails = !copy.failure().isEmpty();
                table.row(
                        "copy " + node.node(),
                        text("control.copy", node.node()),
                        words.badge(HealthRule.of(copy)),
                        text("control.behind", Words.number(copy.behindMs() / 1000.0, 1))
                                + (fails ? " · " + failure(copy.failingSinceMs(), copy.failure()) : ""));
            }
        }
        table.end();
        html.close("section");
    }

    /** Describes the database in a few words. */
    public static String databaseState(Words words, ControlPlane control) {
        long latencyMs = control.journal().latencyMs();
        if (control.leader().isEmpty() || (control.accepting() && latencyMs < 0)) {
            return words.translate("control.unknown");
        }
        return control.accepting()
                ? words.translate("control.latency", Words.count(latencyMs))
                : words.translate("control.refuses");
    }

    private String failure(long sinceMs, String cause) {
        return words.age(sinceMs) + ": " + words.reason(Reason.plain(cause));
    }

    private String text(String key, Object... arguments) {
        return Sections.text(words.translate(key, arguments));
    }
}
