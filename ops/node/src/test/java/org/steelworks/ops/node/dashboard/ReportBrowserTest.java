package org.steelworks.ops.node.dashboard;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import java.nio.file.Files;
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
import org.steelworks.ops.browser.BrowserSession;
import org.steelworks.ops.browser.TestBrowser;
import org.steelworks.ops.node.http.Role;
import org.steelworks.ops.node.http.RunningServer;
import org.steelworks.ops.run.report.Comparison;
import org.steelworks.ops.run.report.RunReport;

/** Tests the report on a run's page in a real browser. */
@Timeout(300)
@Tag("needs-chromium")
class ReportBrowserTest {
    private static final String MARKUP = "</p></ol><script>document.title='x'</script><img src=x> &amp; <|im_end|>";

    private static RunReport report() {
        ObjectNode measured = JSON.createObjectNode()
                .put("loss_before", 2.5)
                .put("loss_after", 0.25)
                .put("loss_teacher", 0.125)
                .put("exact_before", 0)
                .put("exact_after", 1)
                .put("teacher_worse_before", false);
        ArrayNode answers = measured.putArray("answers");
        answers.addObject()
                .put("prompt", "Two lattes")
                .put("expected", "2")
                .put("before", "Hello")
                .put("after", "2")
                .put("teacher", "两杯");
        answers.addObject()
                .put("prompt", MARKUP)
                .put("expected", "")
                .put("before", "w".repeat(300))
                .put("after", MARKUP)
                .put("teacher", "");
        return new RunReport(new Comparison(40, 60, true, false, false, List.of(), measured), null);
    }

    @Test
    void shouldShowTheScoresToAllAndTheAnswersOnlyToThoseWhoMayReadTheData(@TempDir Path folder) throws Exception {
        try (TestBrowser browser = new TestBrowser();
                RunningServer server = new RunningServer(folder)) {
            server.scheduler.tell(new JobScheduler.WorkersCounted(Map.of(DeviceKind.ANY, 1)));
            RunRequest run = server.start("cafe", null);
            String api = "/api/v1/jobs/" + run.job() + "/report";
            assertThat(server.get(api).statusCode()).isEqualTo(404);
            report().write(Files.createDirectories(run.dir()));
            assertThat(RunReport.parse(JSON.readTree(server.get(api).body()))).isEqualTo(report());
            BrowserSession visit = browser.newAccessibilitySession("en-GB", 1280, 900);
            Page page = visit.page();
            visit.signIn(server.url(), server.admin);
            // The pages learn of a job a moment after the scheduler has started it.
            assertThat(page.locator("#jobs")).containsText("cafe");
            String url = server.url() + "/ui/runs/" + run.job();

            page.navigate(url);
            Locator cells = page.locator("#report tbody th, #report tbody td");
            assertThat(cells)
                    .hasText(new String[] {"Loss", "2.500", "0.250", "0.125", "Exact matches", "0 / 2", "1 / 2", "–"});
            assertThat(page.locator("#report li").nth(1).locator("dd").nth(1)).hasText(MARKUP);
            assertThat(page.locator("#report script, #report img")).hasCount(0);
            check(visit, "report");

            page.setViewportSize(390, 844);
            page.locator("a.tongue").click();
            assertThat(page.locator("#report li").first().locator("dt")).hasText(new String[] {"训练前", "训练后", "教师模型"});
            check(visit, "report-phone-zh");

            visit.closeAndVerify(server.url());

            visit = browser.newAccessibilitySession("en-GB", 1280, 900);
            page = visit.page();
            visit.signIn(server.url(), server.newToken("reader", Role.VIEWER));
            page.navigate(url);
            assertThat(page.locator("#report tbody tr")).hasCount(2);
            assertThat(page.content()).doesNotContain("Two lattes");

            new RunReport(null, "Two lattes is invalid").write(run.dir());
            page.navigate(url);
            assertThat(page.locator("#report")).containsText("The report failed");
            assertThat(page.content()).doesNotContain("Two lattes");
            visit.closeAndVerify(server.url());
        }
    }

    private static void check(BrowserSession visit, String picture) {
        visit.page()
                .locator("#report")
                .screenshot(new Locator.ScreenshotOptions().setPath(Path.of("target", "pictures", picture + ".png")));
        assertThat(visit.cutOff()).isEmpty();
        assertThat(visit.accessibilityViolations()).isEmpty();
    }
}
