package org.steelworks.ops.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.BoundingBox;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.browser.BrowserSession;
import org.steelworks.ops.browser.TestBrowser;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Tests that {@code steel blame} and the web UI trace a loss spike to its document, and that a fork can skip it. The
 * training data is the LICENSE file, which never changes, plus one junk document.
 */
@Timeout(900)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class BlameSystemTest {

    private static final Path DOCS = Path.of("../docs").toAbsolutePath().normalize();
    private static final Path SCREENSHOTS = Path.of("target", "pictures");
    private static final String JOB = "pretrain-0001";
    private static final String JUNK_FILE = "z-<b>junk.jsonl";
    private static final String MARKUP = "<script>alert(1)</script>\u001b[2J";
    private static final int STEPS = 100;
    private static final int BATCH = 8;
    private static final int SPIKE_STEP = 70;

    private static Path folder;
    private static Path run;
    private static Process node;
    private static String url;

    @BeforeAll
    static void train(@TempDir Path temporary) throws Exception {
        folder = temporary;
        Path text = Files.createDirectories(folder.resolve("text"));
        String prose = Files.readString(DOCS.resolveSibling("LICENSE")).replaceAll(" +", " ");
        Files.writeString(text.resolve("licence.txt"), prose);
        Steel.ok("tokenizer", "train", "--in", text, "--vocab-size", 512, "--out", folder.resolve("tokenizer"));
        Files.copy(DOCS.resolve("examples/tutorial.json"), folder.resolve("tutorial.json"));
        Path recipe = Files.copy(DOCS.resolve("examples/tutorial.yaml"), folder.resolve("tutorial.yaml"));
        packDataWithJunk(prose.repeat(20));
        int port = FreePort.find();
        url = "http://127.0.0.1:" + port;
        node = SteelProcess.start(
                folder.resolve("up.log"),
                List.of("-XX:TieredStopAtLevel=1"),
                List.of("up", "--dir", folder.resolve("cluster"), "--workers", 1, "--port", port, "--no-save"));
        await(() ->
                Files.exists(token()) && CliRun.of(withClusterOptions("status")).exitCode() == 0);
        Steel.ok(withClusterOptions(
                "submit",
                recipe,
                "--no-upload",
                "--set=train.steps=" + STEPS,
                "--set=data.order=sequential",
                "--set=checkpoint.keep_every=20"));
        run = awaitSuccess(JOB);
    }

    /**
     * Packs the training data with a junk document. The junk starts in the second sample of step {@link #SPIKE_STEP} and
     * spans about two samples.
     */
    private static void packDataWithJunk(String prose) throws IOException {
        Path data = Files.createDirectories(folder.resolve("data"));
        try (Tokenizer tokenizer = Tokenizer.open(folder.resolve("tokenizer"))) {
            int[] ids = tokenizer.encode(prose);
            int junkOffset = ((SPIKE_STEP - 1) * BATCH + 1) * 65 + 20;
            Files.writeString(data.resolve("a.jsonl"), row(tokenizer.decode(Arrays.copyOf(ids, junkOffset), false)));
            Files.writeString(
                    data.resolve("zz.jsonl"),
                    row(tokenizer.decode(Arrays.copyOfRange(ids, junkOffset, ids.length), false)));
        }
        int[] letters = new Random(1).ints(50, 0x0400, 0x0500).toArray();
        Files.writeString(data.resolve(JUNK_FILE), row(new String(letters, 0, letters.length) + MARKUP));
        Steel.ok(
                "pack",
                "--in",
                data,
                "--tokenizer",
                folder.resolve("tokenizer"),
                "--block",
                65,
                "--out",
                folder.resolve("shards"));
    }

    private static String row(String text) {
        return Steel.JSON.createObjectNode().put("text", text) + "\n";
    }

    @AfterAll
    static void stop() throws InterruptedException {
        SteelProcess.kill(node);
    }

    @Test
    @Order(1)
    void blameFindsTheJunkAndTheForkWithoutItHasNoSpike() throws Exception {
        assertThat(lossSpikes(run)).contains(SPIKE_STEP);
        JsonNode blame = Steel.json("blame", run, "--step", SPIKE_STEP, "--json");
        JsonNode samples = blame.path("samples");

        assertThat(samples.at("/0/sources").findValuesAsText("file")).contains(JUNK_FILE);
        assertThat(samples.at("/0/marked_text").asText()).contains("⟦");
        // All samples have 64 targets, so their mean loss is the step's loss. Batch sizes 1 and 4 round differently.
        assertThat(samples.findValues("loss").stream()
                        .mapToDouble(JsonNode::asDouble)
                        .average()
                        .orElseThrow())
                .isCloseTo(Steel.metric(run, SPIKE_STEP, "loss"), within(1e-4));
        // The step's gradient is the mean of the per-sample gradients, so its norm is below their mean norm.
        assertThat(samples.findValues("gradient_norm").stream()
                        .mapToDouble(JsonNode::asDouble)
                        .average()
                        .orElseThrow())
                .isGreaterThan(Steel.metric(run, SPIKE_STEP, "grad_norm"));
        assertThat(Steel.ok("blame", run, "--step", SPIKE_STEP, "--samples", BATCH))
                .contains("steel fork " + run + " --at " + (SPIKE_STEP - 1), JUNK_FILE + ":1")
                .doesNotContain("\u001b");

        Path fork = forkWithoutBlamedSamples(blame);

        assertThat(lossSpikes(fork)).doesNotContain(SPIKE_STEP, SPIKE_STEP + 1);
        assertThat(Steel.metric(fork, SPIKE_STEP, "loss")).isLessThan(Steel.metric(run, SPIKE_STEP, "loss") - 0.5);
        assertThat(Steel.ok("data", "show", fork, "--step", SPIKE_STEP + 1))
                .isEqualTo(Steel.ok("data", "show", run, "--step", SPIKE_STEP + 1));
    }

    private static Path forkWithoutBlamedSamples(JsonNode blame) throws IOException {
        List<String> skip = new ArrayList<>();
        blame.path("skip").forEach(sample -> skip.add(sample.asText()));
        return awaitSuccess(
                Steel.ok(withClusterOptions("fork", JOB, "--at", SPIKE_STEP - 1, "--skip", String.join(",", skip)))
                        .strip());
    }

    private static List<Integer> lossSpikes(Path dir) throws IOException {
        return Steel.json("blame", dir, "--json").path("spikes").findParents("usual_loss").stream()
                .map(spike -> spike.path("step").asInt())
                .toList();
    }

    /** The short form is the test above, which forks from the command line. */
    @Test
    @Tag("long")
    @Order(2)
    @Tag("needs-chromium")
    void theButtonForksAndThePagesShowTreeChartAndSamples() throws Exception {
        // The pages also show the fork of the test above, which --long does not run.
        if (!Files.exists(run.resolveSibling("pretrain-0002"))) {
            forkWithoutBlamedSamples(Steel.json("blame", run, "--step", SPIKE_STEP, "--json"));
        }
        try (TestBrowser browser = new TestBrowser()) {
            BrowserSession first = signIn(browser, "en-US", 1280);
            Page page = first.page();
            page.fill("#fork [name=at]", "40");
            page.fill("#fork [name=set]", "train.global_batch=4");
            page.click("#fork button");
            page.waitForSelector("#fork .answer.bad:has-text('train.global_batch cannot change')");
            first.ignoreErrors("409");
            page.fill("#fork [name=set]", "train.optimizer.lr=1e-3 train.optimizer.betas=[0.9, 0.99]");
            page.click("#fork button");
            page.waitForURL(url + "/ui/runs/pretrain-0003");
            awaitSuccess("pretrain-0003");
            first.closeAndVerify(url);
            for (String language : List.of("en-US", "zh-CN")) {
                for (int width : List.of(1280, 390)) {
                    checkPages(signIn(browser, language, width), language + "-" + width);
                }
            }
        }
    }

    private static void checkPages(BrowserSession visit, String name) {
        Page page = visit.page();
        assertThat(page.locator("#forks ul ul li").count()).isEqualTo(2);
        checkAndScreenshot(visit, "forks-" + name);

        page.click("#forks a.button");
        page.waitForSelector("#legend");
        page.locator("#chart-loss .u-over").hover();
        page.waitForSelector("#chart-loss .readout div");
        assertThat(page.locator("#chart-loss .readout div").count()).isEqualTo(3);
        assertThat(page.innerText("#legend")).contains(" 70", " 42");
        assertThat(page.innerText("#keys")).contains("train.optimizer.betas", "[0.9, 0.99]", "train.skip_samples");
        checkAndScreenshot(visit, "runs-" + name);

        page.navigate(url + page.getAttribute("#legend li:first-child a", "href") + "?from=1&to=" + STEPS);
        Locator chart = page.locator("#chart-loss .u-over");
        chart.waitFor();
        BoundingBox box = chart.boundingBox();
        double x = (SPIKE_STEP - 1) * box.width / (STEPS - 1);
        chart.click(new Locator.ClickOptions().setPosition(x, box.height / 2));
        page.waitForURL(url + "/ui/runs/" + JOB + "/samples?step=" + SPIKE_STEP);
        assertThat(page.locator("#samples > li").count()).isEqualTo(BATCH);
        assertThat(page.innerText("#samples")).contains(JUNK_FILE + ":1");
        assertThat(page.locator("#samples b, #samples script").count()).isZero();
        checkAndScreenshot(visit, "samples-" + name);
        visit.closeAndVerify(url);
    }

    private static void checkAndScreenshot(BrowserSession visit, String screenshotName) {
        assertThat(visit.accessibilityViolations()).isEmpty();
        assertThat(visit.page().evaluate("document.documentElement.scrollWidth <= innerWidth"))
                .isEqualTo(true);
        visit.page()
                .screenshot(new Page.ScreenshotOptions()
                        .setFullPage(true)
                        .setPath(SCREENSHOTS.resolve(screenshotName + ".png")));
    }

    private static BrowserSession signIn(TestBrowser browser, String language, int width) throws IOException {
        BrowserSession visit = browser.newAccessibilitySession(language, width, 900);
        Page page = visit.page();
        visit.signIn(url, Files.readString(token()).strip());
        page.navigate(url + "/ui/runs/" + JOB);
        page.waitForSelector("#link.on");
        return visit;
    }

    @Test
    @Order(3)
    void aTokenThatMayNotReadTheDataGetsNeitherSamplesNorAFork() throws Exception {
        HttpClient client = HttpClient.newHttpClient();
        for (String role : List.of("viewer", "submitter", "operator")) {
            String token = Steel.ok(withClusterOptions("token", "create", "--role", role, "--name", role))
                    .strip();
            for (String path : List.of(
                    "/api/v1/jobs/" + JOB + "/samples?step=1",
                    "/ui/runs/" + JOB + "/samples",
                    "/api/v1/jobs/" + JOB + "/fork")) {
                HttpRequest.Builder request =
                        HttpRequest.newBuilder(URI.create(url + path)).header("Authorization", "Bearer " + token);
                if (path.endsWith("fork")) {
                    request.POST(HttpRequest.BodyPublishers.ofString("{\"at\": 20}"));
                }
                assertThat(client.send(request.build(), HttpResponse.BodyHandlers.discarding())
                                .statusCode())
                        .as("%s %s", role, path)
                        .isEqualTo(403);
            }
        }
    }

    private static Path awaitSuccess(String id) throws IOException {
        await(() -> Steel.json(withClusterOptions("job", id, "--json"))
                .path("state")
                .asText()
                .matches("succeeded|failed"));
        JsonNode job = Steel.json(withClusterOptions("job", id, "--json"));
        assertThat(job.path("state").asText()).as(job.toString()).isEqualTo("succeeded");
        return Path.of(job.path("dir").asText());
    }

    private static Path token() {
        return folder.resolve("cluster/node/token");
    }

    private static Object[] withClusterOptions(Object... arguments) {
        return Stream.concat(Stream.of(arguments), Stream.of("--cluster", url, "--token-file", token()))
                .toArray();
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(300))
                .atMost(Duration.ofMinutes(3))
                .until(condition);
    }
}
