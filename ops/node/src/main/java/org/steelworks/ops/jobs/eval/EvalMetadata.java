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
 * The metadata that an evaluation process reports after loading the model and data. All processes of a job must report
 * the same, so that their results equal those of a single machine.
 *
 * @param identity the digest of the model and settings
 * @param device the entries of the device's fingerprint
 * @param samples the sample count of each task or subject, in result order
 * @param batches the batch size of each task that uses batched generation
 */
record EvalMetadata(
        String identity,
        Map<String, String> device,
        Map<String, Long> samples,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Integer> batches) {

    EvalMetadata {
        samples = new LinkedHashMap<>(samples);
        batches = batches == null ? Map.of() : new LinkedHashMap<>(batches);
    }

    /** Returns a sentence on why the other process's results are incompatible, or empty if they are compatible. */
    Optional<String> difference(EvalMetadata other) {
        if (!identity.equals(other.identity) || !samples.equals(other.samples)) {
            return Optional.of("the model, tokenizer or data on that node differ from those that the evaluation"
                    + " started with: restore them, or submit the recipe again");
        }
        return new Fingerprint(device).describeFirstDifference(new Fingerprint(other.device));
    }

    String toJson() {
        try {
            return JSON.writeValueAsString(this);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("texts and numbers always have a JSON form", e);
        }
    }

    static EvalMetadata read(String json) throws JsonProcessingException {
        EvalMetadata metadata = JSON.readValue(json, EvalMetadata.class);
        if (metadata == null || metadata.identity == null || metadata.device == null) {
            throw new JsonMappingException(null, "the fields identity and device are required");
        }
        return metadata;
    }
}
