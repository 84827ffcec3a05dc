package org.steelworks.ops.node.dashboard.job;

import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.schedule.TimeLimitRule;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.dashboard.page.JobLinks;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.run.trust.RevocationAdvice;

/** The top of a job's page: its name and state, why it is in that state, and its buttons. */
record JobHeader(Html html, Words words, JobView job, ClusterSnapshot snapshot, Permissions permissions) {
    void render(String factsHtml) {
        html.open("section", "id", "head", "data-section", "", "class", "head");
        html.open("h1")
                .text(job.name())
                .text(" ")
                .raw(words.badge(job, snapshot))
                .close("h1");
        html.open("p", "class", "note");
        html.element("code", job.id().value()).text(" · " + job.kind() + " · ");
        html.element("code", job.dir());
        if (job.owner() != null) {
            html.text(" · " + words.translate("run.owner", job.owner().name()));
        }
        if (job.group() != null) {
            html.text(" · ")
                    .element("a", words.translate("group.heading", job.group()), "href", JobLinks.groupPath(job));
        }
        if (job.time() != null) {
            html.text(" · "
                    + words.translate(
                            "run.time",
                            TimeLimitRule.usedText(job.time()),
                            TimeLimitRule.text(job.time().limitSeconds())));
        }
        if (job.exempt()) {
            html.text(" · " + words.translate("run.exempt"));
        }
        if (job.trust() != null && !job.isDoubtful()) {
            html.text(" · ")
                    .element(
                            "span",
                            words.translate("trust." + job.trust().state().key()),
                            "title",
                            words.language().translate(job.trust().reason()));
        }
        html.close("p").raw(factsHtml);
        renderCause();
        renderRevocation();
        new LearningWarnings(html, words).render(job);
        new JobButtons(html, words, job, permissions).render();
        html.close("section");
    }

    private void renderCause() {
        if (job.reason().isEmpty() && !job.isDoubtful()) {
            return;
        }
        html.open("div", "class", job.state() == JobState.FAILED || job.isDoubtful() ? "reason bad" : "reason")
                .raw(words.cause(job));
        if (job.isDoubtful()) {
            String advice = job.trust().inherited()
                    ? "trust.inherited.do"
                    : job.state().ended() ? "trust.ended.do" : "trust.unfinished.do";
            html.open("div")
                    .element("strong", words.translate("attention.do") + " ")
                    .text(words.translate(advice, job.id()))
                    .close("div");
        }
        html.close("div");
    }

    private void renderRevocation() {
        if (!job.isRevoked()) {
            return;
        }
        RevocationAdvice advice =
                RevocationAdvice.of(job.id().value(), job.trust(), job.state() == JobState.SUCCEEDED, job.step());
        html.open("div", "class", "reason").raw(words.reason(job.trust().reason()));
        renderCommand("trust.revoked.check", advice.check());
        advice.recompute()
                .ifPresentOrElse(
                        command -> renderCommand("trust.revoked.recompute", command),
                        () -> html.element("div", words.translate("trust.revoked.start")));
        html.close("div");
    }

    private void renderCommand(String purpose, String command) {
        html.open("div")
                .text(words.translate(purpose) + " ")
                .element("code", command, "class", "command")
                .close("div");
    }
}
