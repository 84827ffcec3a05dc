package org.steelworks.ops.node.dashboard.cluster;

import java.util.ArrayList;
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
import org.steelworks.ops.admin.join.EphemeralMachine;
import org.steelworks.ops.node.dashboard.page.Action;
import org.steelworks.ops.node.dashboard.page.NeedsAttention;
import org.steelworks.ops.node.dashboard.page.Page;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.BuildRule;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.KnownNode;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.machine.ByteSize;
import org.steelworks.ops.platform.machine.NodeFigures;

/** The table of cluster members with their resource usage. */
record MembersSection(Html html, Words words, Sections sections) {
    /** A node with more GPUs than this gets one combined meter, to keep its row short. */
    private static final int MAX_SEPARATE_DEVICES = 2;

    /** Renders one page of the table, with pagination links. */
    void render(ClusterSnapshot snapshot, PageRequest request) {
        Map<String, NodeFigures> statsByNode = new HashMap<>();
        snapshot.nodes().forEach(node -> statsByNode.put(node.node(), node));
        Map<String, Boolean> drained = new HashMap<>();
        snapshot.workers()
                .forEach(worker -> drained.merge(
                        worker.node(), worker.state() == WorkerView.State.DRAINED, (left, right) -> left || right));
        Map<String, Integer> workerCounts = new HashMap<>();
        snapshot.workers().forEach(worker -> workerCounts.merge(worker.node(), 1, Integer::sum));
        Set<String> missing = snapshot.missing().stream().map(KnownNode::name).collect(Collectors.toSet());
        Set<String> ephemeral =
                snapshot.ephemeral().stream().map(EphemeralMachine::name).collect(Collectors.toSet());
        Set<String> nodesWithDifferentBuild = BuildRule.mismatchedNodes(snapshot.members(), snapshot.nodes());
        Page<ClusterView.Member> page = request.filterAndPage(
                "members",
                withMissing(snapshot),
                member -> Stream.of(member.node(), member.address(), String.join(" ", member.roles())),
                member -> NeedsAttention.member(member)
                        || nodesWithDifferentBuild.contains(member.node())
                        || drained.getOrDefault(member.node(), false));
        html.open("section", "id", "members", "data-section", "").element("h2", words.translate("members.title"));
        Table table = new Table(
                html,
                words.translate("members.caption"),
                List.of(
                        words.translate("col.node"),
                        words.translate("col.status"),
                        words.translate("col.action"),
                        "#" + words.translate("col.workers"),
                        words.translate("col.processor"),
                        words.translate("col.memory"),
                        words.translate("col.disk"),
                        words.translate("col.devices"),
                        words.translate("col.read"),
                        words.translate("col.build")),
                sections.emptyText(request, "members.none"));
        for (ClusterView.Member member : page.rows()) {
            NodeFigures node = statsByNode.get(member.node());
            table.row(
                    member.address(),
                    new Html()
                            .text(member.node())
                            .element("div", String.join(", ", member.roles()), "class", "sub")
                            .element(
                                    "div",
                                    member.address().substring(member.address().indexOf('@') + 1),
                                    "class",
                                    "sub")
                            .toString(),
                    words.memberBadge(member.status(), member.reachable())
                            + (ephemeral.contains(member.node()) ? " " + words.ephemeralBadge() : "")
                            + (nodesWithDifferentBuild.contains(member.node()) ? " " + words.buildMismatchBadge() : ""),
                    missing.contains(member.node())
                            ? Action.dismiss(member.node(), words)
                                    .toHtml(request.permissions())
                                    .orElse("–")
                            : drained.containsKey(member.node())
                                    ? Action.drain(member.node(), !drained.get(member.node()), words)
                                            .toHtml(request.permissions())
                                            .orElse("–")
                                    : "–",
                    "#" + workerCounts.getOrDefault(member.node(), 0),
                    node == null || node.busy() == null
                            ? "–"
                            : Words.utilizationMeter(
                                    node.busy(), words.translate("node.cores", percent(node.busy()), node.cores())),
                    node == null || node.memoryTotal() == 0
                            ? "–"
                            : usageMeter(node.memoryTotal() - node.memoryFree(), node.memoryTotal(), ""),
                    node == null ? "–" : disks(node),
                    node == null ? "–" : devices(node),
                    node == null ? "–" : words.age(node.atMs()),
                    node == null ? "–" : Words.build(node));
        }
        table.end();
        sections.renderPagination(page, "members", "members", request);
        html.close("section");
    }

    /**
     * Returns the members, followed by the missing nodes with the status {@code expected} or {@code lost}, and by the
     * ephemeral machines with the status {@code away}.
     */
    static List<ClusterView.Member> withMissing(ClusterSnapshot snapshot) {
        List<ClusterView.Member> rows = new ArrayList<>(snapshot.members());
        for (KnownNode node : snapshot.missing()) {
            String status = node.state().name().toLowerCase(Locale.ROOT);
            rows.add(new ClusterView.Member(node.address(), node.name(), node.roles(), status, true));
        }
        Set<String> away = snapshot.away();
        for (EphemeralMachine machine : snapshot.ephemeral()) {
            if (away.contains(machine.name())) {
                // The address is the row's key, and only the part after the @ is shown.
                rows.add(new ClusterView.Member(machine.name() + "@–", machine.name(), machine.roles(), "away", true));
            }
        }
        return rows;
    }

    private static String percent(double fraction) {
        return Math.round(100 * fraction) + " %";
    }

    private static String usageMeter(long used, long total, String prefix) {
        return Words.capacityMeter(
                (double) used / total, prefix + ByteSize.format(used) + " / " + ByteSize.format(total));
    }

    private static String disks(NodeFigures node) {
        StringBuilder meters = new StringBuilder();
        node.disks()
                .forEach(
                        disk -> meters.append(usageMeter(disk.total() - disk.free(), disk.total(), disk.path() + " ")));
        return meters.isEmpty() ? "–" : column(meters);
    }

    private static String column(CharSequence meters) {
        return "<span class=\"column\">" + meters + "</span>";
    }

    private String devices(NodeFigures node) {
        List<NodeFigures.Device> readable = node.devices().stream()
                .filter(gpu -> gpu.health().problem() == null)
                .toList();
        if (readable.isEmpty()) {
            return "–";
        }
        if (readable.size() > MAX_SEPARATE_DEVICES) {
            return combinedMeter(readable);
        }
        StringBuilder meters = new StringBuilder();
        for (NodeFigures.Device device : readable) {
            meters.append(Words.utilizationMeter(
                    device.busy(),
                    device.name() + " " + percent(device.busy()) + ", " + ByteSize.format(device.memoryUsed()) + " / "
                            + ByteSize.format(device.memoryTotal())));
        }
        return column(meters);
    }

    /**
     * Combines several GPUs in one meter. It shows the minimum and maximum utilization, so an idle GPU remains visible.
     */
    private String combinedMeter(List<NodeFigures.Device> devices) {
        DoubleSummaryStatistics utilization =
                devices.stream().mapToDouble(NodeFigures.Device::busy).summaryStatistics();
        long used = devices.stream().mapToLong(NodeFigures.Device::memoryUsed).sum();
        long total = devices.stream().mapToLong(NodeFigures.Device::memoryTotal).sum();
        return Words.utilizationMeter(
                utilization.getAverage(),
                words.translate(
                                "node.devices",
                                devices.size(),
                                Math.round(100 * utilization.getMin()),
                                percent(utilization.getMax()))
                        + ", " + ByteSize.format(used) + " / " + ByteSize.format(total));
    }
}
