package org.steelworks.ops.node.dashboard.job;

import java.util.List;
import java.util.Set;
import org.steelworks.core.html.Html;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.RunEvent;

/** A run's generations and their causes, newest first. */
record TimelineSection(Html html, Words words) {
    private static final int MAX_TIMELINE_EVENTS = 14;

    /** The event types that cause or mark a new generation. */
    private static final Set<String> TIMELINE_TYPES = Set.of(
            "joined",
            "lost",
            "expelled",
            "faulty",
            "disputed",
            "generation",
            "recovered",
            "rollback",
            "overdue",
            "non_finite",
            "differs",
            "data_added",
            "data_mixed",
            "feed",
            "chapter",
            "ended",
            "failed");

    void render(List<RunEvent> events) {
        new Sections(html, words).open("timeline", words.translate("timeline.title"));
        List<RunEvent> timelineEvents = events.stream()
                .filter(event -> TIMELINE_TYPES.contains(event.type()))
                .toList();
        if (timelineEvents.isEmpty()) {
            html.element("p", words.translate("timeline.none"), "class", "nothing");
        } else {
            html.open("ol", "class", "panel timeline");
            timelineEvents.stream().limit(MAX_TIMELINE_EVENTS).forEach(this::timelineEntry);
            html.close("ol");
        }
        html.close("section");
    }

    private void timelineEntry(RunEvent event) {
        html.open("li").raw(words.eventBadge(event.type()));
        if (event.generation() != null) {
            html.element("strong", words.translate("timeline.generation", event.generation()));
        }
        if (event.step() != null) {
            html.element("span", words.translate("timeline.step", Words.count(event.step())));
        }
        if (event.worker() != null) {
            html.element("span", event.worker());
        }
        if (event.recoverySeconds() != null) {
            html.element(
                    "span",
                    words.translate("events.recovered", Words.number(event.recoverySeconds(), 2)),
                    "class",
                    "fast");
        }
        html.open("span", "class", "when")
                .raw(words.age(event.timeMs()))
                .close("span")
                .close("li");
    }
}
