package org.steelworks.ops.node.status;

import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.platform.machine.NodeFigures;

/** Finds the nodes whose build differs from the control node's. */
public final class BuildRule {
    private static final String CONTROL = "control";

    private BuildRule() {}

    /**
     * Returns the names of the nodes whose build differs from the control node's. Empty until a control node has
     * reported its build.
     */
    public static Set<String> mismatchedNodes(List<ClusterView.Member> members, List<NodeFigures> nodes) {
        Optional<String> build = members.stream()
                .filter(member -> member.roles().contains(CONTROL))
                .flatMap(member -> nodes.stream().filter(node -> node.node().equals(member.node())))
                .map(NodeFigures::build)
                .filter(Objects::nonNull)
                .findFirst();
        Set<String> mismatchedNodes = new HashSet<>();
        build.ifPresent(controlBuild -> nodes.stream()
                .filter(node -> !controlBuild.equals(node.build()))
                .forEach(node -> mismatchedNodes.add(node.node())));
        return mismatchedNodes;
    }
}
