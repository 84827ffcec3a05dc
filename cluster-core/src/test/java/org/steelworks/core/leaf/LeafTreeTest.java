package org.steelworks.core.leaf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.leaf.LeafTree.Node;

/**
 * Tests the summation order of the reduction tree. The expected shapes are literals, because a different shape would
 * change the floating-point results.
 */
class LeafTreeTest {
    private static final String SUM_FORMAT = "(%s+%s)";

    /** Returns the summation expression for workers whose ranges start at the given leaves. */
    private static String sum(int leaves, int... firstLeaves) {
        LeafTree tree = new LeafTree(leaves);
        Map<Node, String> partialSums = new HashMap<>();
        for (int worker = 0; worker < firstLeaves.length; worker++) {
            int end = worker + 1 < firstLeaves.length ? firstLeaves[worker + 1] : leaves;
            for (Node root : tree.roots(new LeafRange(firstLeaves[worker], end))) {
                partialSums.put(root, localSum(tree, root));
            }
        }
        return tree.sum(tree.root(), partialSums, SUM_FORMAT::formatted);
    }

    /** Returns the expression that a worker sums locally for one root. */
    private static String localSum(LeafTree tree, Node root) {
        Map<Node, String> leaves = new HashMap<>();
        for (int leaf = 0; leaf < tree.leaves(); leaf++) {
            leaves.put(new Node(0, leaf), leaf >= root.first() && leaf < tree.end(root) ? "" + leaf : "-");
        }
        return tree.sum(tree.root(), leaves, (left, right) -> {
            boolean outsideRoot = left.equals("-") || right.equals("-");
            return outsideRoot ? (left.equals("-") ? right : left) : SUM_FORMAT.formatted(left, right);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "1, 0",
        "2, (0+1)",
        "3, ((0+1)+2)",
        "4, ((0+1)+(2+3))",
        "5, (((0+1)+(2+3))+4)",
        "6, (((0+1)+(2+3))+(4+5))",
        "7, (((0+1)+(2+3))+((4+5)+6))",
        "8, (((0+1)+(2+3))+((4+5)+(6+7)))",
        "9, ((((0+1)+(2+3))+((4+5)+(6+7)))+8)"
    })
    void shouldSumInTheSameOrderForAnyAssignment(int leaves, String shape) {
        assertThat(sum(leaves, 0)).isEqualTo(shape);
        for (int second = 1; second < leaves; second++) {
            assertThat(sum(leaves, 0, second))
                    .as("a second worker from leaf %s", second)
                    .isEqualTo(shape);
            for (int third = second + 1; third < leaves; third++) {
                assertThat(sum(leaves, 0, second, third)).isEqualTo(shape);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "8, 0, 8, 3/0",
        "8, 1, 8, 0/1 1/1 2/1",
        "8, 0, 3, 1/0 0/2",
        "8, 3, 6, 0/3 1/2",
        "8, 2, 2, ''",
        "7, 4, 7, 2/1",
        "5, 4, 5, 2/1",
        "3, 2, 3, 1/1",
        "64, 16, 40, 4/1 3/4"
    })
    void shouldCoverALeafRangeWithMaximalSubtrees(int leaves, int from, int to, String roots) {
        assertThat(new LeafTree(leaves)
                        .roots(new LeafRange(from, to)).stream()
                                .map(node -> node.level() + "/" + node.index())
                                .collect(Collectors.joining(" ")))
                .isEqualTo(roots);
    }

    @Test
    void shouldReportMissingLeaves() {
        LeafTree tree = new LeafTree(4);

        assertThatThrownBy(() -> tree.sum(tree.root(), Map.of(new Node(1, 0), "left"), SUM_FORMAT::formatted))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("do not cover all 4 leaves");
        assertThatThrownBy(() -> tree.roots(new LeafRange(2, 5))).hasMessageContaining("beyond the last of 4");
        assertThatThrownBy(() -> new LeafTree(0)).hasMessageContaining("at least one leaf");
    }

    @Test
    void shouldFindSiblingAndParent() {
        LeafTree tree = new LeafTree(8);

        assertThat(List.of(tree.sibling(new Node(1, 2)), tree.sibling(new Node(1, 3)), tree.parent(new Node(1, 3))))
                .containsExactly(new Node(1, 3), new Node(1, 2), new Node(2, 1));
    }

    @Test
    void shouldCountRootsConsistently() {
        for (int leaves = 1; leaves <= 40; leaves++) {
            LeafTree tree = new LeafTree(leaves);
            for (int from = 0; from < leaves; from++) {
                for (int to = from; to <= leaves; to++) {
                    assertThat(tree.rootCount(from, to))
                            .as("[%s, %s) of %s", from, to, leaves)
                            .isEqualTo(tree.roots(new LeafRange(from, to)).size());
                }
            }
        }
    }
}
