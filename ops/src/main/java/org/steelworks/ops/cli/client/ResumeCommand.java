package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.steelworks.ops.cli.recipe.NewChapter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel resume}. */
@Command(name = "resume", description = "Go on with a stopped or failed job.", mixinStandardHelpOptions = true)
public final class ResumeCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster;

    @Parameters(index = "0", paramLabel = "ID", description = "The job.")
    private String id;

    @Mixin
    private NewChapter chapter;

    @Override
    public Integer call() throws IOException {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        if (chapter.asked()) {
            body.put("new_chapter", true);
        }
        spec.commandLine()
                .getErr()
                .println("Job " + id + ": "
                        + cluster.client()
                                .change(id, "resume", body)
                                .path("state")
                                .asText());
        return 0;
    }
}
