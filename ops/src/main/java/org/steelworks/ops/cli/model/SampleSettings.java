package org.steelworks.ops.cli.model;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.cli.console.CommandFailure;

/**
 * The inputs and options of {@code steel sample}, which it stores in its output folder.
 *
 * @param reward the built-in reward, which is used if {@code rewardCommand} is empty
 */
record SampleSettings(
        ModelChoice model,
        Path prompts,
        int completions,
        int maxNewTokens,
        String reward,
        List<String> rewardCommand,
        Sampling sampling) {
    private static final String FILE = "sample.json";

    /**
     * Records the settings, or checks them when resuming, so that one file never mixes answers from different settings.
     */
    void recordOrCheck(Path out) throws IOException {
        ObjectNode settings = JsonNodeFactory.instance.objectNode();
        settings.put("model", model.path().toAbsolutePath().normalize().toString());
        if (model.base() != null) {
            settings.put("base", model.base().toAbsolutePath().normalize().toString());
        }
        settings.put("prompts", prompts.toAbsolutePath().normalize().toString());
        settings.put("completions", completions).put("max_new_tokens", maxNewTokens);
        settings.put("reward", rewardCommand.isEmpty() ? reward : String.join(" ", rewardCommand));
        settings.put("sampling", sampling.toString());
        Path file = out.resolve(FILE);
        if (Files.exists(file)) {
            JsonNode savedSettings = JSON.readTree(Files.readAllBytes(file));
            if (!savedSettings.equals(settings)) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        out + " has answers that were generated with " + savedSettings + ", not with " + settings
                                + ": use the same options to resume, or choose another folder");
            }
            return;
        }
        Files.createDirectories(out);
        new AtomicPublish(new DirectoryStore(out)).file("", FILE, JSON.writeValueAsBytes(settings));
    }
}
