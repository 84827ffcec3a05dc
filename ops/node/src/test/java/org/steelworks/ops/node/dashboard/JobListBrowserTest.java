package org.steelworks.ops.node.dashboard;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.browser.BrowserSession;
import org.steelworks.ops.browser.TestBrowser;
import org.steelworks.ops.node.http.Role;
import org.steelworks.ops.node.http.RunningServer;
import org.steelworks.ops.node.status.StatusBoard;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.run.curves.SampleSteps;

/** A viewer sorts the job list and visits the other pages in a real browser. */
@Timeout(300)
@Tag("needs-chromium")
class JobListBrowserTest {
    private static final String NAMES = "#jobs tbody .job > a";

    @Test
    void shouldLetAViewerSortButOfferNoAction(@TempDir Path folder) throws Exception {
        try (TestBrowser browser = new TestBrowser();
                RunningServer server = new RunningServer(folder)) {
            server.scheduler.tell(new JobScheduler.WorkersCounted(Map.of(DeviceKind.ANY, 3)));
            String job = start(server, "run middle", 2.5);
            start(server, "run high", 10);
            start(server, "<b>low", 0.5);
            server.board.tell(new StatusBoard.MembersChanged(new ClusterView(List.of(
                    new ClusterView.Member("pekko://steel@127.0.0.1:1", "node-1", List.of("gpu"), "up", true)))));
            server.board.tell(new StatusBoard.WorkerChanged(new WorkerView(
                    "node-1/w0",
                    "node-1",
                    1,
                    "cpu:0",
                    job,
                    WorkerView.State.RESTARTING,
                    0,
                    0,
                    0,
                    null,
                    System.currentTimeMillis(),
                    0,
                    null)));
            String token = server.newToken("bob", Role.VIEWER);
            for (String language : List.of("en-GB", "zh-CN")) {
                BrowserSession viewer = browser.newAccessibilitySession(language, 1280, 900);
                Page page = viewer.page();
                viewer.signIn(server.url(), token);
                // The page learns of the last loss and of the worker a moment after the test has sent them.
                assertThat(page.locator("#jobs")).containsText("0.5000");
                assertThat(page.locator("#workers")).containsText("node-1/w0");

                page.click(".sorting a[href*='sort=metric']");
                assertThat(page.locator(NAMES)).hasText(new String[] {"<b>low", "run middle", "run high"});
                inspect(viewer);
                assertThat(viewer.accessibilityViolations()).isEmpty();

                page.click(".sorting a[aria-current]");
                assertThat(page.locator(NAMES)).hasText(new String[] {"run high", "run middle", "<b>low"});
                page.fill("input[name=q]", "run");
                page.keyboard().press("Enter");
                assertThat(page.locator(NAMES)).hasText(new String[] {"run high", "run middle"});

                page.navigate(server.url() + "/ui/cluster");
                inspect(viewer);
                page.navigate(server.url() + "/ui/runs/" + job);
                inspect(viewer);
                viewer.closeAndVerify(server.url());
            }
        }
    }

    private static String start(RunningServer server, String name, double loss) throws Exception {
        RunRequest run = server.start(name, null);
        SampleSteps.append(run.dir(), 1, Map.of("loss", loss));
        run.replyTo().tell(new RunUpdate.Progress(1, 200, loss, 2400, 1, 1, null));
        return run.job().value();
    }

    /** Leaves the page narrow. */
    private static void inspect(BrowserSession session) {
        for (int width : new int[] {1280, 390}) {
            session.page().setViewportSize(width, 900);
            session.assertNothingCutOff();
        }
        assertThat(session.page().locator("button[data-call]")).hasCount(0);
    }
}
