package org.steelworks.ops.node.dashboard.overview;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.html.Html;
import org.steelworks.ops.node.dashboard.page.Page;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.EventTone;
import org.steelworks.ops.node.status.RunEvent;

/** Lists events with a filter. Routine events have a table of their own, so they never hide a failure or a verdict. */
public record EventsSection(Html html, Words words, PageRequest request) {
    private static final String TEXT = "event_text";
    private static final String TYPE = "event_type";

    /**
     * @param events newest first
     * @param rows the rows of each table's page
     */
    public void render(List<RunEvent> events, int rows, boolean withJob) {
        String type = request.query().getOrDefault(TYPE, "");
        String text = request.query().getOrDefault(TEXT, "").strip();
        filter(events, type, text);
        Map<Boolean, List<RunEvent>> byNotability = events.stream()
                .filter(event ->
                        (type.isEmpty() || event.type().equals(type)) && (text.isEmpty() || contains(event, text)))
                .collect(Collectors.partitioningBy(event -> EventTone.isNotable(event.type())));
        String emptyText = words.translate(type.isEmpty() && text.isEmpty() ? "events.none" : "filter.none");
        table(
                "events",
                Page.of(byNotability.getOrDefault(true, List.of()), request.page("events"), rows),
                withJob,
                emptyText);
        table(
                "routine",
                Page.of(byNotability.getOrDefault(false, List.of()), request.page("routine"), rows),
                withJob,
                emptyText);
    }

    private boolean contains(RunEvent event, String text) {
        return Stream.of(
                        event.job(),
                        event.worker(),
                        words.eventName(event.type()),
                        words.language().translate(event.reason()))
                .anyMatch(field -> PageRequest.contains(field, text));
    }

    private void filter(List<RunEvent> events, String chosen, String text) {
        html.open("form", "id", "event-filter", "class", "filter", "action", "#event-filter", "data-view", "");
        html.open("label").text(words.translate("filter.event") + " ");
        html.open("input", "type", "search", "name", TEXT, "value", text, "maxlength", "100")
                .close("label");
        html.open("label").text(words.translate("filter.type") + " ").open("select", "name", TYPE);
        html.element("option", words.translate("filter.all"), "value", "");
        Stream.concat(events.stream().map(RunEvent::type), Stream.of(chosen))
                .filter(type -> !type.isEmpty())
                .distinct()
                .sorted(Comparator.comparing(words::eventName))
                .forEachOrdered(type -> html.element(
                        "option",
                        words.eventName(type),
                        "value",
                        type,
                        "data-row",
                        type,
                        "selected",
                        type.equals(chosen) ? "" : null));
        html.close("select").close("label");
        html.element("button", words.translate("filter.go"), "type", "submit").close("form");
    }

    private void table(String id, Page<RunEvent> page, boolean withJob, String emptyText) {
        Sections sections = new Sections(html, words);
        sections.open(id, words.translate(id + ".title"));
        List<String> headings = new ArrayList<>(List.of(
                words.translate("col.time"),
                words.translate("col.event"),
                words.translate("col.worker"),
                "#" + words.translate("col.generation"),
                "#" + words.translate("col.step"),
                "!" + words.translate("col.reason")));
        if (withJob) {
            headings.add(1, words.translate("col.job"));
        }
        Table table = new Table(html, words.translate(id + ".title"), headings, emptyText);
        for (RunEvent event : page.rows()) {
            List<String> cells = new ArrayList<>(List.of(
                    words.age(event.timeMs()),
                    words.eventBadge(event.type()),
                    event.worker() == null ? "–" : Sections.text(event.worker()),
                    "#" + (event.generation() == null ? "–" : event.generation().toString()),
                    "#" + (event.step() == null ? "–" : Words.count(event.step())),
                    reason(event)));
            if (withJob) {
                cells.add(1, event.job() == null ? "–" : Sections.jobLink(event.job()));
            }
            table.row(event.timeMs() + event.type() + event.job() + event.worker(), cells.toArray(new String[0]));
        }
        table.end();
        sections.renderPagination(page, id, id, request);
        html.close("section");
    }

    private String reason(RunEvent event) {
        String reason = words.reason(event.reason());
        return event.recoverySeconds() == null
                ? reason
                : Sections.text(words.translate("events.recovered", Words.number(event.recoverySeconds(), 2)))
                        + (reason.isEmpty() ? "" : " · " + reason);
    }
}
