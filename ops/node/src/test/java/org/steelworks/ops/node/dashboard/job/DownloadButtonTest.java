package org.steelworks.ops.node.dashboard.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.html.Html;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.dashboard.experiment.ChartPanels;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.http.RunCurves;
import org.steelworks.ops.run.curves.SampleSteps;

class DownloadButtonTest {
    private static final Pattern QUERY = Pattern.compile("href=\"/ui/runs/sft-0001/download\\?([^\"]+)");

    @TempDir
    Path run;

    @Test
    void shouldLinkOnlyTheFormsThatARunHas() throws IOException {
        SampleSteps.append(run, 1, Map.of());
        assertThat(queries("0")).isEmpty();
        assertThat(queries("8")).containsExactly("adapter=true");

        SampleSteps.append(run, 2, Map.of("validation_loss", 2.0));
        assertThat(queries("0")).containsExactly("step=best");
        assertThat(queries("8")).containsExactly("step=best", "adapter=true", "step=best&amp;adapter=true");
    }

    private List<String> queries(String rank) {
        JobView job = new JobView(
                new JobId("sft-0001"),
                "a",
                "sft",
                JobState.RUNNING,
                Reason.NONE,
                0,
                1,
                100,
                null,
                null,
                1,
                1,
                run.toString(),
                0,
                0,
                null,
                null,
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
        Html html = new Html();
        DownloadButton.renderForms(
                html, new Words(Language.EN), ChartPanels.Run.of(job, new RunCurves()), Map.of("lora.rank", rank));
        return QUERY.matcher(html.toString())
                .results()
                .map(link -> link.group(1))
                .toList();
    }
}
