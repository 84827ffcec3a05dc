package org.steelworks.ops.run.scores;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.device.Trust;
import org.steelworks.core.json.Mappers;
import org.steelworks.eval.run.EvalRun;
import org.steelworks.ops.run.trust.ModelTrust;
import org.steelworks.ops.run.trust.TrustJson;
import org.steelworks.ops.run.trust.TrustText;

/**
 * Adds the state of the evaluated weights to the results.
 *
 * @param chapters read before the evaluation loaded its model
 */
public record EvalTrust(ScoredChapters chapters) implements EvalRun.Annotator {
    @Override
    public void annotate(Path model, ObjectNode results, List<String> notes) throws IOException {
        ModelTrust origin = ModelTrust.of(model).orElse(null);
        if (origin == null) {
            return;
        }
        if (RunScores.step(model).isPresent() && chapters.fault().isEmpty()) {
            origin = origin.copiedIn(chapters.chapter(model, origin.step()));
        }
        Trust trust = origin.trust();
        results.set(TrustJson.FIELD, TrustJson.of(trust));
        TrustText.warning(model, trust).ifPresent(notes::add);
    }

    /** Returns the warning about the first results among these files whose model was doubtful when it was scored. */
    public static Optional<String> storedWarning(List<Path> files) throws IOException {
        for (Path file : files) {
            if (file.getFileName().toString().matches("results_.*\\.json")) {
                JsonNode results = read(file);
                Optional<String> warning = TrustText.warning(
                        "the evaluated model " + results.path("model_name").asText(), TrustJson.read(results));
                if (warning.isPresent()) {
                    return warning;
                }
            }
        }
        return Optional.empty();
    }

    private static JsonNode read(Path file) throws IOException {
        try {
            return Mappers.JSON.readTree(file.toFile());
        } catch (JsonProcessingException notResults) {
            return Mappers.JSON.nullNode();
        }
    }
}
