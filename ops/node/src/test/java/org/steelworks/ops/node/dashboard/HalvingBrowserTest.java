package org.steelworks.ops.node.dashboard;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Page;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalDouble;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.halving.HalvingRule;
import org.steelworks.core.halving.SweepPoint;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.LeadingMetric;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.ops.browser.BrowserSession;
import org.steelworks.ops.browser.TestBrowser;
import org.steelworks.ops.node.http.RunningServer;

/** The pages of a sweep that has dropped a point. */
@Timeout(300)
@Tag("long")
@Tag("needs-chromium")
class HalvingBrowserTest {
    @TempDir
    Path folder;

    @Test
    void shouldShowWhereAPointWasDropped() throws Exception {
        try (TestBrowser browser = new TestBrowser();
                RunningServer server = new RunningServer(folder)) {
            server.scheduler.tell(new JobScheduler.WorkersCounted(Map.of(DeviceKind.ANY, 1)));
            JobId dropped = reachRound(server, 0, 3.5);
            JobId kept = reachRound(server, 1, 2.5);
            server.nextRun();
            server.awaitOnBoard(dropped, job -> HalvingRule.droppedIn(job.cause()) != null);
            server.awaitOnBoard(kept);

            for (String language : new String[] {"en-GB", "zh-CN"}) {
                boolean english = language.startsWith("en");
                BrowserSession visit = browser.newAccessibilitySession(language, 1280, 900);
                Page page = visit.page();
                visit.signIn(server.url(), server.admin);
                page.navigate(server.url() + "/ui/runs/" + dropped);
                assertThat(page.locator("#head .reason")).containsText(english ? "Dropped in round 1 of 1" : "被淘汰");
                requireFits(visit, "run-" + language);
                page.navigate(server.url() + "/ui/runs/" + dropped + "/group");
                assertThat(page.locator("#group")).containsText(english ? "round 1, step 30" : "第 1 轮，第 30 步");
                requireFits(visit, "group-" + language);
                visit.closeAndVerify(server.url());
            }
        }
    }

    private JobId reachRound(RunningServer server, int index, double loss) throws Exception {
        String recipe =
                RunningServer.RECIPE.replace("sequence_length:", "validation: [{path: held-out}], sequence_length:");
        server.scheduler.tell(new JobScheduler.Submit(
                null,
                recipe,
                "recipe",
                folder.toString(),
                null,
                "point",
                0,
                null,
                null,
                "<b>rates",
                0,
                0,
                new SweepPoint("k", 2, index, 2, index, 2),
                server.system().ignoreRef()));
        RunRequest run = server.nextRun();
        run.replyTo()
                .tell(new RunUpdate.Measured(
                        new JobView.Results(loss, null, new LeadingMetric("validation_loss", loss))));
        run.replyTo().tell(new RunUpdate.Stopped(30, OptionalDouble.of(loss)));
        return run.job();
    }

    private static void requireFits(BrowserSession visit, String picture) {
        for (int width : new int[] {1280, 390}) {
            visit.page().setViewportSize(width, 700);
            visit.page()
                    .screenshot(new Page.ScreenshotOptions()
                            .setPath(Path.of("target", "pictures", "halving-" + picture + "-" + width + ".png")));
            Assertions.assertThat(visit.cutOff()).noneMatch("HTML"::equals);
        }
    }
}
