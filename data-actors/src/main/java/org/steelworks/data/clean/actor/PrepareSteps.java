package org.steelworks.data.clean.actor;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.IntConsumer;
import org.steelworks.data.clean.duplicates.SearchStage;
import org.steelworks.data.clean.flow.PreparePlan;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.clean.flow.ReportFile;
import org.steelworks.data.clean.flow.ResultPublisher;
import org.steelworks.data.clean.flow.SearchGroup;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitStore;

/**
 * The planning and publishing steps of a preprocessing job, which read user files. All methods block. By default they
 * run in this process.
 */
public interface PrepareSteps {
    PrepareSteps IN_PROCESS = new PrepareSteps() {};

    /** See {@link PreparePlan#of}. */
    default PreparePlan plan(PrepareSpec spec) {
        return PreparePlan.of(spec);
    }

    /** See {@link ReportFile#readIfComplete}. */
    default Optional<PrepareReport> readCompletedReport(Path out, String planDigest) throws IOException {
        return ReportFile.readIfComplete(out, planDigest);
    }

    /** See {@link SearchGroup#plan}. */
    default List<SearchStage> planSearch(PreparePlan plan, UnitFolder folder, UnitStore store) throws IOException {
        return SearchGroup.plan(plan, folder, store);
    }

    /** See {@link ResultPublisher#publish}. */
    default PrepareReport publish(PreparePlan plan, UnitFolder folder, UnitStore store, IntConsumer progress)
            throws IOException {
        return new ResultPublisher(plan, folder, store).publish(plan.spec().parallelism(), progress);
    }
}
