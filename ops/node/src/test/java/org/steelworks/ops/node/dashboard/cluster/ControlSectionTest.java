package org.steelworks.ops.node.dashboard.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.SchedulerNotice;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.status.ControlPlane;
import org.steelworks.ops.node.status.NodeDuties;
import org.steelworks.ops.transfer.standby.CopyHealth;

class ControlSectionTest {
    private static String text(String leader, boolean accepting, NodeDuties... nodes) {
        Html html = new Html();
        SchedulerNotice.Journal journal =
                new SchedulerNotice.Journal("jdbc:postgresql://db/steel", 12, null, List.of());
        new ControlSection(html, new Words(Language.EN))
                .render(new ControlPlane(leader, accepting, journal, List.of(nodes)));
        return html.toString().replaceAll("(<[^>]*>)+", " ");
    }

    @Test
    void shouldShowTheLeaderTheDatabaseAndEachCopy() {
        assertThat(text(
                        "a",
                        true,
                        new NodeDuties("b", 0, null, new CopyHealth.Report(400_000, 0, "")),
                        new NodeDuties("c", 0, null, new CopyHealth.Report(1_500, 1, "<disk> is full"))))
                .contains("a runs the job scheduler", "Answers in 12 ms", "jdbc:postgresql://db/steel")
                .contains("Copy on b ◔ Behind At most 400.0 s behind", "Copy on c ✕ Failed", "&lt;disk&gt; is full");
    }

    @Test
    void shouldNotVouchForTheDatabaseWithoutALeader() {
        assertThat(text("a", false)).contains("Database ✕ Failed Unavailable");
        assertThat(text("", false))
                .contains("No job scheduler has reported", "State unknown")
                .doesNotContain("12 ms");
    }
}
