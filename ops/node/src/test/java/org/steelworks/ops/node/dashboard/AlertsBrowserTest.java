package org.steelworks.ops.node.dashboard;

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
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.browser.BrowserSession;
import org.steelworks.ops.browser.TestBrowser;
import org.steelworks.ops.node.http.Role;
import org.steelworks.ops.node.http.RunningServer;

/** Acknowledges alerts in a real browser. */
@Timeout(180)
@Tag("needs-chromium")
class AlertsBrowserTest {
    private static final Path SCREENSHOTS = Path.of("target", "pictures");
    private static final String BUTTONS = "button[data-call='/api/v1/alerts/acknowledge']";

    @TempDir
    Path folder;

    @Test
    void shouldLetOnlyAnOperatorAcknowledgeASweepsFailures() throws Exception {
        try (TestBrowser browser = new TestBrowser();
                RunningServer server = new RunningServer(folder)) {
            server.scheduler.tell(new JobScheduler.WorkersCounted(Map.of(DeviceKind.ANY, 2)));
            for (String name : List.of("low", "high")) {
                server.start(name, "rates")
                        .replyTo()
                        .tell(new RunUpdate.Failed(0, Reason.plain("the loss is not finite")));
            }
            BrowserSession operator = browser.newAccessibilitySession("en-GB", 1280, 900);
            BrowserSession viewer = browser.newAccessibilitySession("zh-CN", 390, 800);
            operator.signIn(server.url(), server.newToken("ada", Role.OPERATOR));
            viewer.signIn(server.url(), server.newToken("bob", Role.VIEWER));
            operator.page()
                    .getByText("2 jobs of group rates have failed")
                    .first()
                    .waitFor();
            viewer.page().locator("[data-kind=job_failed]").waitFor();
            assertThat(viewer.page().locator(BUTTONS).count()).isZero();
            photograph(operator, "alert-open");

            operator.page().locator(BUTTONS).click();

            operator.page().getByText("Acknowledged alerts: 2").click();
            operator.page().getByText("Acknowledged by ada").first().waitFor();
            viewer.page().getByText("已确认的告警：2").click();
            viewer.page().getByText("已由 ada 确认").first().waitFor();
            assertThat(viewer.page()
                            .locator(BUTTONS + ", [data-kind=job_failed]")
                            .count())
                    .isZero();
            photograph(operator, "alert-acknowledged");
            photograph(viewer, "alert-acknowledged-zh");

            operator.page().getByText("Open again").first().click();

            viewer.page().locator("[data-kind=job_failed]").waitFor();
            operator.closeAndVerify(server.url());
            viewer.closeAndVerify(server.url());
        }
    }

    private static void photograph(BrowserSession session, String name) {
        session.page().screenshot(new Page.ScreenshotOptions().setPath(SCREENSHOTS.resolve(name + ".png")));
        assertThat(session.accessibilityViolations()).isEmpty();
        assertThat(session.cutOff()).isEmpty();
    }
}
