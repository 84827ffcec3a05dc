package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.WorkerId;

class AuditCoverageTest {
    @Test
    void shouldRecordALoneSurvivorsStepsAsUnverifiedAfterARollbackToTheStart() {
        List<WorkerId> workers = List.of(new WorkerId("a", 0), new WorkerId("a", 1), new WorkerId("a", 2));
        AuditCoverage coverage = new AuditCoverage(AuditRecord.EMPTY, 0);
        coverage.onMembers(workers, 0);
        coverage.onChapter(0, 1);
        coverage.onMembers(workers.subList(0, 1), 0);

        assertThat(coverage.closeUnchecked(3)).containsExactly(new AuditRecord.Span("a/w0", 1, 3L));
    }
}
