package org.steelworks.ops.node.dashboard;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Dialog;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.LocatorAssertions;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.ops.browser.TestBrowser;
import org.steelworks.ops.node.http.RunningServer;
import org.steelworks.ops.node.status.StatusBoard;

/** Tests dashboard performance and usability in a real browser, with 1,000 workers, 1,250 actors and 200 jobs. */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("needs-chromium")
class LargeClusterTest {
    private static final Path SCREENSHOTS = Path.of("target", "pictures");
    /** The promised limit for the first paint. Two otherwise idle cores need about half of it. */
    private static final double MAX_FIRST_PAINT_MS = 1_000;
    /**
     * Timings are retried because the server, the browser and other tests share two cores. A slow page fails every
     * attempt.
     */
    private static final int MAX_ATTEMPTS = 5;

    private static final int MAX_BYTES = 300 * 1024;
    private static final int MAX_ROWS = 25;
    /** The maximum delay before a lost worker appears on the page, even during other updates. */
    private static final double MAX_UPDATE_LATENCY_MS = 2_000;

    private static final double LONG_TIMEOUT_MS = 20_000;
    private static final LocatorAssertions.ContainsTextOptions LONG_TIMEOUT =
            new LocatorAssertions.ContainsTextOptions().setTimeout(LONG_TIMEOUT_MS);

    /**
     * A clock that starts five minutes slow, so that the stuck job has already waited that long when the tests begin.
     */
    private static final class LaggingClock extends Clock {
        private volatile Duration lag = Duration.ofMinutes(5);

        @Override
        public Instant instant() {
            return Instant.now().minus(lag);
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            throw new UnsupportedOperationException();
        }
    }

    private TestBrowser browser;
    private RunningServer server;
    private LargeCluster cluster;
    private Page page;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        browser = new TestBrowser();
        LaggingClock clock = new LaggingClock();
        server = new RunningServer(folder, clock);
        cluster = new LargeCluster(server.board::tell, folder.toString());
        cluster.writeMetrics();
        cluster.reportAll();
        StatusBoard.source(server.board, server.system())
                .snapshot()
                .toCompletableFuture()
                .get(20, TimeUnit.SECONDS);
        clock.lag = Duration.ZERO;
        cluster.reportMachines();
        cluster.step(2);
        page = browser.newSession("en-GB", 1280, 900).page();
        page.onDialog(Dialog::dismiss);
        page.navigate(server.url() + "/ui/login");
        page.fill("#token", server.admin);
        page.click("button[type=submit]");
        page.waitForURL(server.url() + "/");
        // The scheduler reports every 5 s, and the board considers it unresponsive until then.
        assertThat(page.locator("#attention .alarm"))
                .hasCount(1, new LocatorAssertions.HasCountOptions().setTimeout(20_000));
    }

    @AfterAll
    void stop() {
        server.close();
        browser.close();
    }

    private void open(String path) {
        page.navigate(server.url() + path);
        assertThat(page.locator("#link.on")).isVisible();
    }

    private double firstPaintMs() {
        String paint = "performance.getEntriesByName('first-contentful-paint')[0]?.startTime";
        // Poll from Java, because the page's Content Security Policy blocks waiting on a script inside the page.
        Object paintMs = Awaitility.await().pollInSameThread().until(() -> page.evaluate(paint), Objects::nonNull);
        return ((Number) paintMs).doubleValue();
    }

    private void screenshot(String name) {
        page.screenshot(new Page.ScreenshotOptions()
                .setPath(SCREENSHOTS.resolve("large-" + name + ".png"))
                .setFullPage(true));
    }

    private Locator row(String section, int number) {
        return page.locator("#" + section + " tbody tr").nth(number);
    }

    /** Runs first, because the other tests change the shared cluster and its alerts. */
    @Order(1)
    @ParameterizedTest
    @ValueSource(
            strings = {"/", "/ui/cluster", "/ui/runs/" + LargeCluster.LARGEST_JOB, "/ui/runs/" + LargeCluster.STUCK_JOB
            })
    void shouldPaintWithinASecondWithTheAlertOnTopAndPaginatedTables(String path) {
        List<Double> paintMs = new ArrayList<>();
        do {
            open(path);
            paintMs.add(firstPaintMs());
        } while (paintMs.get(paintMs.size() - 1) >= MAX_FIRST_PAINT_MS && paintMs.size() < MAX_ATTEMPTS);

        assertThat(paintMs).as("first paints, ms").last().satisfies(ms -> assertThat(ms)
                .isLessThan(MAX_FIRST_PAINT_MS));
        assertThat(((Number) page.evaluate("performance.getEntriesByType('navigation')[0].decodedBodySize")).intValue())
                .isLessThan(MAX_BYTES);
        for (Locator table : page.locator("main tbody:visible").all()) {
            assertThat(table.locator("tr").count()).isLessThanOrEqualTo(MAX_ROWS);
        }
        String name = path.replaceAll("\\W+", "-");
        screenshot("at" + name);
        page.setViewportSize(390, 844);
        screenshot("at" + name + "-phone");
        assertThat(((Number) page.evaluate("document.documentElement.scrollWidth")).intValue())
                .isLessThanOrEqualTo(390);
        if (!path.endsWith(LargeCluster.LARGEST_JOB)) {
            assertThat(page.locator(".alarm:visible")).hasCount(1);
            Locator alarm = page.locator(".alarm:visible");
            assertThat(alarm).containsText("Job sft-0107 is making no progress");
            assertThat(alarm).containsText("6 of the cluster's 1000 slots are ready, it needs 8");
            assertThat(alarm.boundingBox().y + alarm.boundingBox().height).isLessThan(844);
        }
        page.setViewportSize(1280, 900);
    }

    @Test
    void shouldListProblemsFirstAndLinkToTheOtherRows() {
        open("/");
        assertThat(page.locator("#tiles")).containsText("959 / 1\u202f000");
        assertThat(row("workers", 0)).containsText("node-097/w3");
        page.getByText("All 1\u202f000 workers").click();
        page.waitForURL(server.url() + "/ui/cluster#workers");

        assertThat(row("workers", 0)).containsText("The worker process was killed (signal 9)");
        assertThat(row("actors", 0)).containsText("journal timed out");
        assertThat(page.locator("#workers .pages")).containsText("page 1 of 40, 1\u202f000 in all");
        assertThat(page.locator("#actors .pages")).containsText("page 1 of 50, 1\u202f250 in all");
        page.locator("#members .pages a").click();
        assertThat(page.locator("#members .pages")).containsText("page 2 of 5, 125 in all");
        assertThat(row("members", 0)).containsText("node-026");
        page.locator("#workers .pages a").click();
        assertThat(page.locator("#workers .pages")).containsText("page 2 of 40");
        assertThat(page.locator("#members .pages")).containsText("page 2 of 5");

        page.fill("input[name=q]", "NODE-077");
        page.keyboard().press("Enter");
        assertThat(page.locator("#members tbody tr")).hasCount(1);
        assertThat(page.locator("#workers tbody tr")).hasCount(8);
        assertThat(page.locator("#actors tbody tr")).hasCount(10);

        open("/?state=failed");
        assertThat(page.locator("#jobs tbody tr")).hasCount(10);
        assertThat(page.locator("#jobs")).containsText("<b>model.json</b>: hidden_size 1000");
    }

    @Test
    void shouldStayUsableWhileAllWorkersStep() {
        open("/ui/cluster?workers=2");
        Locator step = row("workers", 3).locator("td.n").nth(1);
        Locator button = row("workers", 3).locator("button");
        button.scrollIntoViewIfNeeded();
        String worker = row("workers", 3).locator("th").innerText();
        List<String> dialogs = new ArrayList<>();
        page.onDialog(dialog -> dialogs.add(dialog.message()));
        button.hover();
        page.mouse().down();
        cluster.step(77);
        assertThat(step).hasText("40\u202f077", new LocatorAssertions.HasTextOptions().setTimeout(LONG_TIMEOUT_MS));
        page.mouse().up();
        assertThat(dialogs).singleElement().satisfies(question -> assertThat(question)
                .contains(worker));

        for (int next = 78; next < 98; next++) {
            cluster.step(next);
        }
        List<Double> latenciesMs = new ArrayList<>();
        do {
            long lostNs = System.nanoTime();
            cluster.reportWorkerLost(50, 5);
            assertThat(page.locator(".contents")).containsText("2 to look at", LONG_TIMEOUT);
            latenciesMs.add((System.nanoTime() - lostNs) / 1e6);
            cluster.step(98);
            assertThat(page.locator(".contents")).not().containsText("2 to look at", LONG_TIMEOUT);
        } while (latenciesMs.get(latenciesMs.size() - 1) >= MAX_UPDATE_LATENCY_MS && latenciesMs.size() < MAX_ATTEMPTS);
        assertThat(latenciesMs)
                .as("latency until a lost worker is shown, in ms")
                .last()
                .satisfies(ms -> assertThat(ms).isLessThan(MAX_UPDATE_LATENCY_MS));
        assertThat(page.locator("#link.on")).isVisible();
    }
}
