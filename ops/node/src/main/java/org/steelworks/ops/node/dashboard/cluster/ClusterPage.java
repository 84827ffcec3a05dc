package org.steelworks.ops.node.dashboard.cluster;

import java.util.List;
import java.util.function.Predicate;
import org.steelworks.core.html.Html;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.NeedsAttention;
import org.steelworks.ops.node.dashboard.page.PageLayout;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.Branch;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.SupervisionTree;

/** The dashboard page that lists the cluster's supervision tree, control plane, members, GPUs and workers. */
public record ClusterPage(Html html, Words words) {

    public static String render(Language language, ClusterSnapshot snapshot, PageRequest request) {
        Words words = new Words(language);
        return new PageLayout(language, "/ui/cluster").live(words.translate("cluster.title"), html -> {
            html.element("h1", words.translate("cluster.title"));
            new AlertSection(html, words, snapshot, request).renderAll();
            List<Branch> machines = SupervisionTree.of(snapshot);
            new ClusterPage(html, words).renderTableOfContents(snapshot, machines);
            Sections sections = new Sections(html, words);
            sections.filter(request);
            new TreeSection(html, words, snapshot, request).render(machines);
            new ControlSection(html, words).render(snapshot.control());
            new MembersSection(html, words, sections).render(snapshot, request);
            new GpuSection(html, words, sections).render(GpuSection.rows(snapshot), request);
            sections.workers(snapshot.workers(), request);
        });
    }

    /** Renders a link to each table, with the number of its rows that need attention. */
    private void renderTableOfContents(ClusterSnapshot snapshot, List<Branch> machines) {
        html.open("nav", "class", "pages contents", "aria-label", words.translate("cluster.title"));
        renderLink(
                "actors",
                machines.stream()
                        .flatMap(Branch::all)
                        .filter(branch -> !branch.isMachine())
                        .toList(),
                actor -> actor.health().condition().isProblem());
        html.element("a", words.translate("control.title"), "href", "#control");
        renderLink("members", MembersSection.withMissing(snapshot), NeedsAttention::member);
        List<GpuSection.Row> gpus = GpuSection.rows(snapshot);
        if (!gpus.isEmpty()) {
            renderLink("gpus", gpus, GpuSection.Row::needsAttention);
        }
        renderLink("workers", snapshot.workers(), NeedsAttention::worker);
        html.close("nav");
    }

    private <T> void renderLink(String section, List<T> rows, Predicate<T> needsAttention) {
        html.open("span").open("a", "href", "#" + section);
        html.text(words.translate(section + ".title") + " " + Words.count(rows.size()))
                .close("a")
                .text(" ");
        html.raw(words.attentionBadge(rows.stream().filter(needsAttention).count()))
                .close("span");
    }
}
