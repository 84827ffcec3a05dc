package org.steelworks.ops.node.dashboard.cluster;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.steelworks.core.html.Html;
import org.steelworks.ops.node.dashboard.page.Page;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.Branch;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.Condition;
import org.steelworks.ops.node.status.DeviceAlerts;
import org.steelworks.ops.node.status.Health;
import org.steelworks.ops.node.status.HealthRule;
import org.steelworks.ops.node.status.HourStrip;
import org.steelworks.ops.node.status.WorkerView;

/** The {@link SupervisionTree} as a table. A branch with trouble is open, and a healthy one opens on request. */
record TreeSection(Html html, Words words, ClusterSnapshot snapshot, PageRequest request) {
    private static final int MAX_DEPTH = 5;
    private static final int STRIP_HEIGHT = 16;
    private static final int MIN_BAR_HEIGHT = 4;

    void render(List<Branch> machines) {
        Sections sections = new Sections(html, words);
        Page<Branch> page = request.filterAndPage(
                "actors", machines, machine -> machine.all().flatMap(TreeSection::searchable), machine -> false);
        sections.open("actors", words.translate("actors.title"));
        Table table = new Table(
                html,
                words.translate("actors.caption"),
                List.of(
                        words.translate("col.actor"),
                        words.translate("col.state"),
                        words.translate("col.job"),
                        "#" + words.translate("col.mailbox"),
                        "#" + words.translate("col.restarts"),
                        words.translate("col.hour"),
                        "!" + words.translate("col.failures")),
                sections.emptyText(request, "actors.none"));
        page.rows().forEach(machine -> addRows(table, machine, 0, false));
        table.end();
        html.open("p", "class", "note key").text(words.translate("actors.key"));
        for (String tone : List.of("idle", "good", "busy", "bad")) {
            html.element("span", words.translate("actors.key." + tone), "class", tone);
        }
        html.close("p");
        sections.renderPagination(page, "actors", "actors", request);
        html.close("section");
    }

    private static Stream<String> searchable(Branch branch) {
        return Stream.concat(
                Stream.of(
                        branch.isMachine() || branch.worker() != null ? branch.id() : null,
                        branch.role(),
                        branch.job()),
                branch.health().recent().stream().map(failure -> failure.cause().english()));
    }

    /** @param inherited whether the reader has opened a branch above this one */
    private void addRows(Table table, Branch branch, int depth, boolean inherited) {
        boolean forced = inherited
                || branch.hasTrouble(snapshot.takenAtMs())
                || (!request.text().isEmpty()
                        && branch.all().flatMap(TreeSection::searchable).anyMatch(request::matches));
        boolean requested = request.isOpen(branch.id());
        boolean open = forced || requested;
        List<Branch> covered = open ? List.of(branch) : branch.all().toList();
        table.row(
                branch.id(),
                heading(branch, depth, open, !forced),
                state(branch, covered),
                jobs(branch, covered),
                "#"
                        + (open && branch.isMachine()
                                ? "–"
                                : Words.count(covered.stream()
                                        .mapToLong(Branch::mailbox)
                                        .sum())),
                "#"
                        + (open && branch.isMachine()
                                ? "–"
                                : covered.stream()
                                        .filter(part -> !part.isMachine())
                                        .mapToInt(part -> part.health().failures())
                                        .sum()),
                strip(covered.stream()
                        .map(part -> part.health().strip())
                        .reduce(HourStrip::and)
                        .orElseThrow()),
                failures(branch));
        if (open) {
            branch.children().forEach(child -> addRows(table, child, depth + 1, inherited || requested));
        }
    }

    private String heading(Branch branch, int depth, boolean open, boolean foldable) {
        Html cell = new Html().open("span", "class", "branch depth-" + Math.min(depth, MAX_DEPTH));
        String name = branch.isMachine()
                ? Sections.text(branch.node())
                : words.name("role", branch.role()) + (branch.worker() == null ? "" : " " + Sections.text(branch.id()));
        if (branch.children().isEmpty()) {
            cell.raw(name);
        } else if (foldable) {
            cell.raw(Sections.toggle(request, branch.id(), "actors", name));
        } else {
            cell.open("span", "class", "opened").raw(name).close("span");
        }
        if (!open && !branch.children().isEmpty()) {
            cell.element("span", words.translate("actors.more", branch.all().count() - 1), "class", "sub");
        }
        return cell.close("span").toString();
    }

    private String state(Branch branch, List<Branch> covered) {
        Condition own = branch.health().condition();
        WorkerView worker = branch.worker();
        String badge;
        if (branch.isMachine() && own == Condition.WORKING) {
            long problems = branch.all()
                    .filter(part -> part.health().condition().isProblem())
                    .count();
            badge = words.memberBadge("up", true) + " " + words.attentionBadge(problems);
        } else if (worker != null && own == HealthRule.of(worker)) {
            badge = words.badge(worker.state());
        } else {
            badge = words.badge(covered.stream()
                    .map(part -> part.health().condition())
                    .max(Comparator.naturalOrder())
                    .orElse(own));
        }
        boolean dated = own.compareTo(Condition.WORKING) > 0 && branch.health().sinceMs() != 0;
        return !dated
                ? badge
                : badge
                        + new Html()
                                .open("div", "class", "sub")
                                .text(words.translate("attention.since") + " ")
                                .raw(words.age(branch.health().sinceMs()))
                                .close("div");
    }

    private String jobs(Branch branch, List<Branch> covered) {
        Set<String> ids = new TreeSet<>();
        covered.forEach(part -> Optional.ofNullable(part.job()).ifPresent(ids::add));
        if (branch.isMachine() && branch.health().condition().isProblem()) {
            ids.addAll(snapshot.jobsOfLastFailure(branch.node()));
        }
        return ids.isEmpty() ? "–" : Sections.jobLinks(words, ids);
    }

    private String failures(Branch branch) {
        Html cell = new Html();
        WorkerView worker = branch.worker();
        if (worker != null && worker.exclusion() != null) {
            cell.open("div")
                    .raw(words.reason(
                            DeviceAlerts.withoutDoubt(worker.exclusion().reason())))
                    .close("div");
        }
        if (worker != null && worker.busy() != null) {
            cell.open("div").raw(words.reason(worker.busy())).close("div");
        }
        if (branch.isTroubled(snapshot.takenAtMs())
                && branch.health().condition().compareTo(Condition.WORKING) <= 0) {
            cell.raw(words.eventBadge("recovered"));
        }
        for (Health.Failure failure : branch.health().recent()) {
            cell.open("div", "class", branch.health().condition().isProblem() ? "failure present" : "failure");
            cell.raw(failure.atMs() == 0 ? "" : words.age(failure.atMs()) + ": ");
            cell.raw(
                    branch.isMachine()
                            ? Sections.text(words.translate("actors.silent"))
                            : words.reason(failure.cause()));
            if (!failure.jobs().isEmpty()) {
                cell.text(" · " + words.translate("attention.affected") + " ")
                        .raw(Sections.jobLinks(words, failure.jobs()));
            }
            cell.close("div");
        }
        return cell.toString();
    }

    /** One bar for each minute. Its colour is the condition, and its height the logarithm of the mailbox's length. */
    private String strip(HourStrip strip) {
        Map<String, StringBuilder> barsByTone = new TreeMap<>();
        List<HourStrip.Cell> cells = strip.cells(snapshot.takenAtMs());
        int troubled = 0;
        long longest = 0;
        for (int minute = 0; minute < cells.size(); minute++) {
            HourStrip.Cell cell = cells.get(minute);
            if (cell != null) {
                boolean failing = cell.condition().compareTo(Condition.BEHIND) > 0;
                long height = failing
                        ? STRIP_HEIGHT
                        : Math.min(STRIP_HEIGHT, MIN_BAR_HEIGHT + Math.round(4 * Math.log10(1.0 + cell.mailbox())));
                barsByTone
                        .computeIfAbsent(Words.tone(cell.condition()), tone -> new StringBuilder())
                        .append("M" + minute + " " + STRIP_HEIGHT + "v-" + height + "h1v" + height + "z");
                troubled += cell.condition().isProblem() ? 1 : 0;
                longest = Math.max(longest, cell.mailbox());
            }
        }
        Html svg = new Html()
                .open(
                        "svg",
                        "class",
                        "strip",
                        "role",
                        "img",
                        "preserveAspectRatio",
                        "none",
                        "viewBox",
                        "0 0 " + HourStrip.MINUTES + " " + STRIP_HEIGHT);
        svg.element("title", words.translate("actors.strip", troubled, Words.count(longest)));
        barsByTone.forEach((tone, bars) -> svg.element("path", "", "class", tone, "d", bars.toString()));
        return svg.close("svg").toString();
    }
}
