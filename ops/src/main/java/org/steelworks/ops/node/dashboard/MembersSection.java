package org.steelworks.ops.node.dashboard;

import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.html.Html;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.node.status.BuildRule;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.KnownNode;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.machine.ByteSize;
import org.steelworks.ops.platform.machine.NodeFigures;

/** The table of cluster members with their resource usage. */
record MembersSection(Html html, Words words, Sections sections) {
    /** A node with more GPUs than this gets one combined meter, to keep its row short. */
    private static final int DEVICES = 2;

    /** Renders one page of the table, with pagination links. */
    void show(ClusterSnapshot snapshot, PageRequest asked) {
        Map<String, NodeFigures> figures = new HashMap<>();
        snapshot.nodes().forEach(node -> figures.put(node.node(), node));
        Map<String, Boolean> drained = new HashMap<>();
        snapshot.workers()
                .forEach(worker -> drained.merge(
                        worker.node(), worker.state() == WorkerView.State.DRAINED, (one, other) -> one || other));
        Map<String, Integer> workers = new HashMap<>();
        snapshot.workers().forEach(worker -> workers.merge(worker.node(), 1, Integer::sum));
        Set<String> missing = snapshot.missing().stream().map(KnownNode::name).collect(Collectors.toSet());
        Set<String> otherBuilds = BuildRule.others(snapshot.members(), snapshot.nodes());
        Page<ClusterView.Member> page = asked.cut(
                "members",
                withMissing(snapshot),
                member -> Stream.of(member.node(), member.address(), String.join(" ", member.roles())),
                member -> NeedsALook.member(member)
                        || otherBuilds.contains(member.node())
                        || drained.getOrDefault(member.node(), false));
        html.open("section", "id", "members", "data-section", "").element("h2", words.say("members.title"));
        Table table = new Table(
                html,
                words.say("members.caption"),
                List.of(
                        words.say("col.node"),
                        words.say("col.status"),
                        words.say("col.action"),
                        "#" + words.say("col.workers"),
                        words.say("col.processor"),
                        words.say("col.memory"),
                        words.say("col.disk"),
                        words.say("col.devices"),
                        words.say("col.read"),
                        words.say("col.build"),
                        words.say("col.roles"),
                        words.say("col.address")),
                sections.none(asked, "members.none"));
        for (ClusterView.Member member : page.rows()) {
            NodeFigures node = figures.get(member.node());
            table.row(
                    member.address(),
                    Sections.text(member.node()),
                    words.member(member.status(), member.reachable())
                            + (otherBuilds.contains(member.node()) ? " " + words.otherBuild() : ""),
                    missing.contains(member.node())
                            ? Action.dismiss(member.node(), words).toHtml()
                            : drained.containsKey(member.node())
                                    ? Action.drain(member.node(), !drained.get(member.node()), words)
                                            .toHtml()
                                    : "–",
                    "#" + workers.getOrDefault(member.node(), 0),
                    node == null || node.busy() == null
                            ? "–"
                            : Words.busy(node.busy(), words.say("node.cores", percent(node.busy()), node.cores())),
                    node == null || node.memoryTotal() == 0
                            ? "–"
                            : full(node.memoryTotal() - node.memoryFree(), node.memoryTotal(), ""),
                    node == null ? "–" : disks(node),
                    node == null || node.devices().isEmpty() ? "–" : devices(node),
                    node == null ? "–" : words.age(node.atMs()),
                    node == null ? "–" : Words.build(node),
                    Sections.text(String.join(", ", member.roles())),
                    new Html()
                            .element(
                                    "code",
                                    member.address().substring(member.address().indexOf('@') + 1))
                            .toString());
        }
        table.end();
        sections.pages(page, "members", "members", asked);
        html.close("section");
    }

    /** The members, and after them the missing nodes with the status {@code expected} or {@code lost}. */
    static List<ClusterView.Member> withMissing(ClusterSnapshot snapshot) {
        return Stream.concat(
                        snapshot.members().stream(),
                        snapshot.missing().stream()
                                .map(node -> new ClusterView.Member(
                                        node.address(),
                                        node.name(),
                                        node.roles(),
                                        node.state().name().toLowerCase(Locale.ROOT),
                                        true)))
                .toList();
    }

    private static String percent(double share) {
        return Math.round(100 * share) + " %";
    }

    private static String full(long used, long total, String of) {
        return Words.full((double) used / total, of + ByteSize.text(used) + " / " + ByteSize.text(total));
    }

    private static String disks(NodeFigures node) {
        StringBuilder all = new StringBuilder();
        node.disks().forEach(disk -> all.append(full(disk.total() - disk.free(), disk.total(), disk.path() + " ")));
        return all.isEmpty() ? "–" : column(all);
    }

    private static String column(CharSequence meters) {
        return "<span class=\"column\">" + meters + "</span>";
    }

    private String devices(NodeFigures node) {
        if (node.devices().size() > DEVICES) {
            return together(node.devices());
        }
        StringBuilder all = new StringBuilder();
        for (NodeFigures.Device device : node.devices()) {
            all.append(Words.busy(
                    device.busy(),
                    device.name() + " " + percent(device.busy()) + ", " + ByteSize.text(device.memoryUsed()) + " / "
                            + ByteSize.text(device.memoryTotal())));
        }
        return column(all);
    }

    /**
     * Combines several GPUs in one meter. It shows the minimum and maximum utilization, so an idle GPU remains visible.
     */
    private String together(List<NodeFigures.Device> devices) {
        DoubleSummaryStatistics busy =
                devices.stream().mapToDouble(NodeFigures.Device::busy).summaryStatistics();
        long used = devices.stream().mapToLong(NodeFigures.Device::memoryUsed).sum();
        long total = devices.stream().mapToLong(NodeFigures.Device::memoryTotal).sum();
        return Words.busy(
                busy.getAverage(),
                words.say("node.devices", devices.size(), Math.round(100 * busy.getMin()), percent(busy.getMax()))
                        + ", " + ByteSize.text(used) + " / " + ByteSize.text(total));
    }
}
