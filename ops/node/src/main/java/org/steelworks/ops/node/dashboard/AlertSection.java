package org.steelworks.ops.node.dashboard;

import java.util.List;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.node.status.ClusterSnapshot;

/** The alerts at the top of a page, each with advice. The first alert is shown larger. */
final class AlertSection {
    private static final int MAX_LISTED = 6;

    private final Html html;
    private final Words words;
    private final ClusterSnapshot snapshot;
    private boolean linkToJob = true;

    AlertSection(Html html, Words words, ClusterSnapshot snapshot) {
        this.html = html;
        this.words = words;
        this.snapshot = snapshot;
    }

    /** Renders all alerts, or an all-clear line if there are none. */
    void renderAll() {
        renderAlerts(snapshot.alerts(), true);
    }

    /** Renders the alerts of one job, if it has any. */
    void renderForJob(JobView job) {
        linkToJob = false;
        renderAlerts(
                snapshot.alerts().stream()
                        .filter(alert -> alert.concernsJob(job.id().value()))
                        .toList(),
                false);
    }

    private void renderAlerts(List<Alert> alerts, boolean showAllClear) {
        html.open("section", "id", "attention", "data-section", "", "aria-label", words.translate("attention.title"));
        if (alerts.isEmpty()) {
            if (showAllClear) {
                html.open("p", "class", "well");
                html.element("span", "✓", "class", "icon", "aria-hidden", "true");
                html.text(words.translate("attention.none")).close("p");
            }
            html.close("section");
            return;
        }
        renderCard(alerts.get(0), true);
        List<Alert> others = alerts.subList(1, alerts.size());
        others.stream().limit(MAX_LISTED).forEach(alert -> renderCard(alert, false));
        if (others.size() > MAX_LISTED) {
            html.open("details", "id", "attention-more");
            html.element("summary", words.translate("attention.more", others.size() - MAX_LISTED));
            others.stream().skip(MAX_LISTED).limit(100).forEach(alert -> renderCard(alert, false));
            html.close("details");
        }
        html.close("section");
    }

    private void renderCard(Alert alert, boolean first) {
        boolean urgent = alert.kind().severity() == Alert.Severity.URGENT;
        html.open(
                "div",
                "class",
                "alarm" + (urgent ? " urgent" : " soon") + (first ? " first" : ""),
                "data-kind",
                alert.kind().key());
        html.open(first ? "h2" : "h3");
        html.element("span", urgent ? "⚠" : "◔", "class", "icon", "aria-hidden", "true");
        html.element("span", words.translate(urgent ? "attention.urgent" : "attention.soon") + ": ", "class", "quiet");
        html.text(words.alertMessages().description(alert)).close(first ? "h2" : "h3");
        if (!alert.detail().isEmpty()) {
            html.open("div", "class", "why").raw(words.reason(alert.detail())).close("div");
        }
        html.open("p", "class", "do");
        html.element("strong", words.translate("attention.do") + " ");
        html.text(words.alertMessages().advice(alert)).close("p");
        html.open("p", "class", "actions");
        renderActions(alert);
        html.open("span", "class", "since")
                .text(words.translate("attention.since") + " ")
                .raw(words.age(alert.sinceMs()))
                .close("span");
        html.close("p").close("div");
    }

    private void renderActions(Alert alert) {
        if (alert.kind() == Alert.Kind.WORKER_GIVEN_UP) {
            Action.restart(alert.subject(), words).render(html);
        } else if (alert.kind() == Alert.Kind.WORKER_FAULTY || alert.kind() == Alert.Kind.WORKER_EXCLUDED) {
            Action.exclude(alert.subject(), alert.kind() == Alert.Kind.WORKER_FAULTY, words)
                    .render(html);
        } else if (alert.kind() == Alert.Kind.NODE_LOST) {
            Action.dismiss(alert.subject(), words).render(html);
        }
        snapshot.jobs().stream()
                .filter(job -> job.id().value().equals(alert.subject()))
                .findFirst()
                .ifPresent(job -> {
                    if (job.state() == JobState.FAILED) {
                        Action.post(
                                        "/api/v1/jobs/" + job.id() + "/resume",
                                        null,
                                        words.translate("action.resume"),
                                        null)
                                .render(html);
                    }
                    if (linkToJob) {
                        html.element("a", words.translate("attention.job"), "href", "/ui/runs/" + job.id());
                    }
                });
    }
}
