package org.steelworks.ops.jobs.eval;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.run.report.ReportTask;

class ReportWorkTest {
    @Test
    void shouldJoinALargeReportOnlyFromAllOfItsPieces() {
        String report = "答案 😀\n".repeat(10_000);

        List<String> pieces = ReportWork.split(report);

        assertThat(pieces).hasSizeGreaterThan(2).noneMatch(piece -> piece.contains("\n"));
        assertThat(ReportWork.join(pieces)).contains(report);
        assertThat(ReportWork.join(pieces.subList(1, pieces.size()))).isEmpty();
    }

    @Test
    void shouldRefuseAFolderThatThisMachineLacks(@TempDir Path folder) {
        ReportTask task =
                new ReportTask("sft-0001", "", folder.resolve("sft-0001").toString(), false, true);
        List<String> replies = new ArrayList<>();

        assertThatThrownBy(() -> new ReportWork(task, 1, 4, "").serve(() -> null, replies::add))
                .hasMessageContaining("does not share the folder");
        assertThat(replies).isEmpty();
    }
}
