package org.steelworks.ops.node.dashboard.job;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.steelworks.core.device.Work;
import org.steelworks.core.html.Html;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.ops.node.dashboard.page.Page;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.run.files.AuditFile;

/** A run's last clean audit, and the steps that audits have superseded or could not vouch for. */
public record AuditSection(Html html, Words words) {
    /** Blocks on disk I/O. */
    public void render(Path run) {
        new Sections(html, words).open("audits", words.translate("audits.title"));
        try {
            render(AuditFile.read(run));
        } catch (IOException e) {
            html.element("p", e.getMessage(), "class", "reason bad");
        }
        html.close("section");
    }

    private void render(AuditRecord audits) {
        html.element(
                "p",
                audits.lastCleanStep() == 0
                        ? words.translate("audits.none")
                        : words.translate("audits.clean", Words.count(audits.lastCleanStep())));
        List<AuditRecord.Span> doubtful = spans(audits.devices().doubtfulWork());
        List<AuditRecord.Span> revoked = spans(audits.devices().revokedWork());
        if (Stream.of(doubtful, revoked, audits.disputed(), audits.superseded(), audits.unverified())
                .allMatch(List::isEmpty)) {
            return;
        }
        Table table = new Table(
                html,
                words.translate("audits.title"),
                List.of(
                        words.translate("verdicts.steps"),
                        words.translate("col.worker"),
                        "!" + words.translate("verdicts.verdict")),
                "");
        addNewest(table, "audits.doubtful", doubtful);
        addNewest(table, "audits.disputed", audits.disputed());
        addNewest(table, "audits.revoked", revoked);
        addNewest(table, "audits.superseded", audits.superseded());
        addNewest(table, "audits.unverified", audits.unverified());
        table.end();
    }

    private static List<AuditRecord.Span> spans(List<Work> work) {
        return work.stream()
                .map(each -> new AuditRecord.Span(each.worker(), each.from(), each.to()))
                .toList();
    }

    private void addNewest(Table table, String key, List<AuditRecord.Span> spans) {
        for (AuditRecord.Span span : spans.subList(Math.max(0, spans.size() - Page.ROWS), spans.size())) {
            table.row(
                    key + " " + span.worker() + " " + span.from(),
                    span.from() + " – " + Objects.toString(span.to(), "…"),
                    Sections.text(span.worker()),
                    Sections.text(words.translate(key)));
        }
    }
}
