package org.steelworks.ops.node.dashboard;

import java.util.List;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.status.Attention;
import org.steelworks.ops.node.status.ClusterSnapshot;

/** The alerts at the top of a page, each with advice. The first alert is shown larger. */
final class AttentionSection {
    private static final int LISTED = 6;

    private final Html html;
    private final Words words;
    private final ClusterSnapshot snapshot;
    private boolean linked = true;

    AttentionSection(Html html, Words words, ClusterSnapshot snapshot) {
        this.html = html;
        this.words = words;
        this.snapshot = snapshot;
    }

    /** Renders all alerts, or an all-clear line if there are none. */
    void all() {
        show(snapshot.attentions(), true);
    }

    /** Renders the alerts of one job, if it has any. */
    void of(JobView job) {
        linked = false;
        show(
                snapshot.attentions().stream()
                        .filter(one -> one.subject().equals(job.id().value()))
                        .toList(),
                false);
    }

    private void show(List<Attention> attentions, boolean calm) {
        html.open("section", "id", "attention", "data-section", "", "aria-label", words.say("attention.title"));
        if (attentions.isEmpty()) {
            if (calm) {
                html.open("p", "class", "well");
                html.element("span", "✓", "class", "icon", "aria-hidden", "true");
                html.text(words.say("attention.none")).close("p");
            }
            html.close("section");
            return;
        }
        card(attentions.get(0), true);
        List<Attention> others = attentions.subList(1, attentions.size());
        others.stream().limit(LISTED).forEach(one -> card(one, false));
        if (others.size() > LISTED) {
            html.open("details", "id", "attention-more");
            html.element("summary", words.say("attention.more", others.size() - LISTED));
            others.stream().skip(LISTED).limit(100).forEach(one -> card(one, false));
            html.close("details");
        }
        html.close("section");
    }

    private void card(Attention attention, boolean first) {
        boolean urgent = attention.kind().severity() == Attention.Severity.URGENT;
        html.open(
                "div",
                "class",
                "alarm" + (urgent ? " urgent" : " soon") + (first ? " first" : ""),
                "data-kind",
                attention.kind().key());
        html.open(first ? "h2" : "h3");
        html.element("span", urgent ? "⚠" : "◔", "class", "icon", "aria-hidden", "true");
        html.element("span", words.say(urgent ? "attention.urgent" : "attention.soon") + ": ", "class", "quiet");
        html.text(words.attention().sentence(attention)).close(first ? "h2" : "h3");
        if (!attention.detail().isEmpty()) {
            html.open("div", "class", "why")
                    .piece(words.reason(attention.detail()))
                    .close("div");
        }
        html.open("p", "class", "do");
        html.element("strong", words.say("attention.do") + " ");
        html.text(words.attention().toDo(attention)).close("p");
        html.open("p", "class", "actions");
        actions(attention);
        html.open("span", "class", "since")
                .text(words.say("attention.since") + " ")
                .piece(words.age(attention.sinceMs()))
                .close("span");
        html.close("p").close("div");
    }

    private void actions(Attention attention) {
        if (attention.kind() == Attention.Kind.WORKER_GIVEN_UP) {
            Action.restart(attention.subject(), words).render(html);
        } else if (attention.kind() == Attention.Kind.NODE_LOST) {
            Action.dismiss(attention.subject(), words).render(html);
        }
        snapshot.jobs().stream()
                .filter(job -> job.id().value().equals(attention.subject()))
                .findFirst()
                .ifPresent(job -> {
                    if (job.state() == JobState.FAILED) {
                        Action.post("/api/v1/jobs/" + job.id() + "/resume", null, words.say("action.resume"), null)
                                .render(html);
                    }
                    if (linked) {
                        html.element("a", words.say("attention.job"), "href", "/ui/runs/" + job.id());
                    }
                });
    }
}
