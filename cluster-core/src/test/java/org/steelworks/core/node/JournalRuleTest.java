package org.steelworks.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.node.JournalRule.ControlNode;

class JournalRuleTest {
    private static String refusal(String node, String journal, List<ControlNode> others) {
        return JournalRule.rejectionReason(new ControlNode(node, journal, "", false), others);
    }

    @Test
    void shouldRefuseTheYoungerOfTwoControlNodesWithJournalsOfTheirOwn() {
        assertThat(refusal("beta", "beta", List.of(new ControlNode("alpha", "alpha", "", true))))
                .contains("alpha")
                .contains("beta")
                .contains("steel.jobs.database.kind")
                .contains("postgresql");
        assertThat(refusal("alpha", "alpha", List.of(new ControlNode("beta", "beta", "", false))))
                .as("the older node is accepted")
                .isEmpty();
    }

    @Test
    void shouldRejectMixingSharedAndPrivateJournals() {
        assertThat(refusal("beta", "shared", List.of(new ControlNode("alpha", "alpha", "", true))))
                .isNotEmpty();
    }

    @Test
    void shouldAcceptSharedOrUnreportedJournals() {
        assertThat(refusal("beta", "shared", List.of(new ControlNode("alpha", "shared", "", true))))
                .isEmpty();
        assertThat(refusal("beta", "beta", List.of(new ControlNode("alpha", "", "", true))))
                .isEmpty();
        assertThat(refusal("beta", "beta", List.of())).isEmpty();
    }

    @Test
    void shouldRejectTheYoungerNodeIfJobFoldersDiffer() {
        ControlNode younger = new ControlNode("beta", "shared", "b2", false);

        assertThat(JournalRule.rejectionReason(younger, List.of(new ControlNode("alpha", "shared", "a1", true))))
                .startsWith("control nodes alpha and beta have different folders under steel.jobs.dir");
        assertThat(JournalRule.rejectionReason(younger, List.of(new ControlNode("alpha", "shared", "b2", true))))
                .isEmpty();
        assertThat(JournalRule.rejectionReason(younger, List.of(new ControlNode("alpha", "shared", "", true))))
                .as("the other node reports no shared folder")
                .isEmpty();
    }

    private static String refusal(String own, String other) {
        return JournalRule.rejectionReason(
                new ControlNode("beta", "shared", own, false),
                List.of(new ControlNode("alpha", "shared", other, true)));
    }

    @Test
    void shouldLetControlNodesKeepCopiesOnDisksOfTheirOwn() {
        String path = JournalRule.replicatedMarker(Path.of("/var/lib/steel/jobs"), "a1");

        assertThat(refusal(path, JournalRule.replicatedMarker(Path.of("/var/lib/steel/jobs"), "b2")))
                .isEmpty();
        assertThat(refusal(path, JournalRule.replicatedMarker(Path.of("/srv/jobs"), "b2")))
                .startsWith("control nodes alpha and beta have different paths in steel.jobs.dir");
        assertThat(refusal(path, path)).contains("see the same storage");
        assertThat(refusal(path, "b2")).contains("have different values of steel.jobs.copies");
        assertThat(refusal("b2", path)).contains("have different values of steel.jobs.copies");
    }
}
