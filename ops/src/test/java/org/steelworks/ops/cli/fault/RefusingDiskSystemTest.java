package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.node.wiring.LocalNode;

/** Tests recovery from failed checkpoint writes, which are caused by replacing the checkpoint folder with a file. */
@Timeout(900)
@Faults(48)
class RefusingDiskSystemTest {
    private static final int STEPS = 150;

    @TempDir
    Path dir;

    @Test
    void shouldKeepTrainingReportTheFailedSaveAndRecover() throws Exception {
        Path recipe = TinyRun.write(Files.createDirectories(dir.resolve("work")), STEPS);
        Path run = dir.resolve("run");
        Path checkpoints = run.resolve("checkpoints");
        Path movedCheckpoints = run.resolve("aside");
        try (LocalNode node = LocalNode.start(new LocalNode.Options(dir.resolve("node"), 1, 1, 0, Map.of()))) {
            JobId job = submit(node, recipe, run);
            await(node, job, view -> view.step() >= 5);
            Files.move(checkpoints, movedCheckpoints);
            Files.writeString(checkpoints, "in the way");

            JobView waiting = await(
                    node,
                    job,
                    view -> view.step() == STEPS
                            && view.reason().startsWith("the checkpoint of step " + STEPS + " could not be written"));
            assertThat(waiting.state()).isEqualTo(JobState.RUNNING);
            Files.delete(checkpoints);
            Files.move(movedCheckpoints, checkpoints);

            assertThat(await(node, job, view -> view.state().ended()).state()).isEqualTo(JobState.SUCCEEDED);
        }
        assertThat(Files.readAllLines(run.resolve("ledger.jsonl"))).hasSize(STEPS);
    }

    private static JobId submit(LocalNode node, Path recipe, Path run) throws Exception {
        String text = Files.readString(recipe);
        String folder = recipe.getParent().toString();
        JobAnswer answer = node.ask(replyTo -> new JobScheduler.Submit(
                null, text, recipe.toString(), folder, run.toString(), "disk", 0, null, replyTo));
        return ((JobAnswer.Accepted) answer).job().id();
    }

    private static JobView await(LocalNode node, JobId job, Predicate<JobView> condition) {
        return Awaitility.await()
                .atMost(Duration.ofMinutes(2))
                .until(
                        () -> ((JobAnswer.Found) node.ask(replyTo -> new JobScheduler.Get(job, replyTo))).job(),
                        condition);
    }
}
