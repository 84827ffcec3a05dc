package org.steelworks.ops.jobs.eval;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonMappingException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.generation.Fingerprint;

/**
 * What a process says of an evaluation once model and data are loaded. All of one job must say the same, or their answers
 * would not be those of one machine.
 *
 * @param identity digest of model and settings
 * @param device what results depend on besides, by name
 * @param samples of each task or subject, in the order of the results
 * @param batches the batch size of each task that generates several answers at once
 */
record EvalAbout(
        String identity,
        Map<String, String> device,
        Map<String, Long> samples,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Integer> batches) {

    EvalAbout {
        samples = new LinkedHashMap<>(samples);
        batches = batches == null ? Map.of() : new LinkedHashMap<>(batches);
    }

    /** Why answers of the other do not belong to this, a sentence; empty where they do. */
    Optional<String> difference(EvalAbout other) {
        if (!identity.equals(other.identity) || !samples.equals(other.samples)) {
            return Optional.of("the model, tokenizer or data on that node differ from those that the evaluation"
                    + " started with: restore them, or submit the recipe again");
        }
        return new Fingerprint(device).difference(new Fingerprint(other.device));
    }

    String write() {
        try {
            return JSON.writeValueAsString(this);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("texts and numbers always have a JSON form", e);
        }
    }

    static EvalAbout read(String json) throws JsonProcessingException {
        EvalAbout about = JSON.readValue(json, EvalAbout.class);
        if (about == null || about.identity == null || about.device == null) {
            throw new JsonMappingException(null, "the fields identity and device are required");
        }
        return about;
    }
}
