package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import org.steelworks.ops.cli.recipe.NewChapterOption;
import org.steelworks.ops.cli.recipe.TimeLimitOption;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code steel resume}. */
@Command(
        name = "resume",
        description = {
            "Resume a stopped or failed job from its checkpoint.",
            "The command also computes a job's doubtful or revoked steps, or its failed report, again."
        },
        mixinStandardHelpOptions = true)
public final class ResumeCommand implements Callable<Integer> {
    @Mixin
    private JobOptions job;

    @Mixin
    private NewChapterOption chapter;

    @Mixin
    private TimeLimitOption timeLimit;

    @Override
    public Integer call() throws IOException {
        return job.change("resume", body -> {
            timeLimit.addTo(body);
            if (chapter.requested()) {
                body.put("new_chapter", true);
            }
        });
    }
}
