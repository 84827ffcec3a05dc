package org.steelworks.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.node.JournalRule.ControlNode;

class JournalRuleTest {
    private static String rejectionReason(String node, String journal, List<ControlNode> others) {
        return JournalRule.rejectionReason(new ControlNode(node, journal, "", false), others);
    }

    @Test
    void shouldRejectTheYoungerOfTwoControlNodesWithSeparateJournals() {
        assertThat(rejectionReason("beta", "beta", List.of(new ControlNode("alpha", "alpha", "", true))))
                .contains("alpha")
                .contains("beta")
                .contains("steel.jobs.database.kind")
                .contains("postgresql");
        assertThat(rejectionReason("alpha", "alpha", List.of(new ControlNode("beta", "beta", "", false))))
                .as("the older node is accepted")
                .isEmpty();
    }

    @Test
    void shouldRejectMixingSharedAndPrivateJournals() {
        assertThat(rejectionReason("beta", "shared", List.of(new ControlNode("alpha", "alpha", "", true))))
                .isNotEmpty();
    }

    @Test
    void shouldAcceptSharedOrUnreportedJournals() {
        assertThat(rejectionReason("beta", "shared", List.of(new ControlNode("alpha", "shared", "", true))))
                .isEmpty();
        assertThat(rejectionReason("beta", "beta", List.of(new ControlNode("alpha", "", "", true))))
                .isEmpty();
        assertThat(rejectionReason("beta", "beta", List.of())).isEmpty();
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

    private static String rejectionReason(String localMarker, String peerMarker) {
        return JournalRule.rejectionReason(
                new ControlNode("beta", "shared", localMarker, false),
                List.of(new ControlNode("alpha", "shared", peerMarker, true)));
    }

    @Test
    void shouldAcceptReplicatedJobFoldersOnlyAtTheSamePathOnSeparateDisks() {
        String marker = JournalRule.replicatedMarker(Path.of("/var/lib/steel/jobs"), "a1");

        assertThat(rejectionReason(marker, JournalRule.replicatedMarker(Path.of("/var/lib/steel/jobs"), "b2")))
                .isEmpty();
        assertThat(rejectionReason(marker, JournalRule.replicatedMarker(Path.of("/srv/jobs"), "b2")))
                .startsWith("control nodes alpha and beta have different paths in steel.jobs.dir");
        assertThat(rejectionReason(marker, marker)).contains("see the same storage");
        assertThat(rejectionReason(marker, "b2")).contains("have different values of steel.jobs.copies");
        assertThat(rejectionReason("b2", marker)).contains("have different values of steel.jobs.copies");
    }
}
