package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Dialog;
import com.microsoft.playwright.Page;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.browser.BrowserSession;
import org.steelworks.ops.browser.TestBrowser;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/** Follows "Excluding one GPU" of the operations guide, with CPU workers. {@code WorkerActorTest} is the short form. */
@Tag("long")
@Timeout(900)
class GpuRepairSystemTest {
    private static final String NODE = "gpu-2";
    private static final String WORKER = "gpu-2/w1";

    @TempDir
    Path dir;

    @Test
    void shouldTrainThroughARepairAndKeepTheBits() throws Exception {
        Path recipe = TinyRun.write(dir, TinyRun.ENDLESS);
        Files.writeString(recipe, Files.readString(recipe).replace("max: 1}", "max: 2}"));
        TrainedRun run = new TrainedRun(dir.resolve("run"));
        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"))) {
            nodes.start(NodeProcesses.CONTROL, "control, data");
            nodes.start(NODE, "gpu", "worker.slots = 2");
            nodes.awaitWorkers("idle", "idle");
            String job = nodes.ok("submit", recipe, "--dir", run.dir());
            nodes.awaitWorkers("running", "running");

            nodes.ok("drain", WORKER, "--reason", "a false alarm");
            nodes.awaitWorkers("running", "excluded");
            nodes.ok("drain", WORKER, "--undo");
            nodes.awaitWorkers("running", "running");

            nodes.ok("drain", WORKER, "--reason", "ECC errors");
            nodes.awaitWorkers("running", "excluded");
            run.awaitStep(run.steps() + 5);
            nodes.ok("drain", NODE);
            nodes.awaitWorkers("drained", "drained");
            nodes.kill(NODE);
            nodes.start(NODE, "gpu", "worker.slots = 2");
            nodes.awaitOk("drain", NODE, "--undo");
            nodes.awaitWorkers("running", "excluded");
            nodes.ok("drain", WORKER, "--undo");
            nodes.awaitWorkers("running", "running");

            run.awaitStep(run.steps() + 5);
            nodes.ok("stop", job);
            nodes.awaitJob(job, "stopped", ".*");
            assertThat(nodes.json("job", job, "--json").path("lost_steps").asLong())
                    .isZero();
        }
        run.assertHealthy(recipe, dir.resolve("alone"));
    }

    @Test
    @Tag("needs-chromium")
    void shouldExcludeAndReadmitAWorkerFromTheDashboard() throws Exception {
        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"));
                TestBrowser browser = new TestBrowser()) {
            nodes.start(NodeProcesses.CONTROL, "control, data");
            nodes.start(NODE, "gpu", "worker.slots = 2");
            nodes.awaitWorkers("idle", "idle");
            BrowserSession session = browser.newAccessibilitySession("en-US", 1280, 900);
            Page page = session.page();
            page.onDialog(Dialog::accept);
            session.signIn(nodes.url(), nodes.adminToken());
            page.navigate(nodes.url() + "/ui/cluster");

            page.click(workerButton("Exclude"));
            page.waitForSelector(workerButton("Readmit"));
            nodes.awaitWorkers("idle", "excluded");
            assertThat(session.accessibilityViolations()).isEmpty();
            page.screenshot(new Page.ScreenshotOptions()
                    .setFullPage(true)
                    .setPath(Path.of("target", "pictures", "excluded-worker.png")));

            page.click(workerButton("Readmit"));
            page.waitForSelector(workerButton("Exclude"));
            nodes.awaitWorkers("idle", "idle");
            session.closeAndVerify(nodes.url());
        }
    }

    private static String workerButton(String label) {
        return "#workers tr:has-text('%s') button:text-is('%s')".formatted(WORKER, label);
    }
}
