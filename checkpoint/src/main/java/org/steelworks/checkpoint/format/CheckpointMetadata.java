package org.steelworks.checkpoint.format;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Locale;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.OptimizerName;

/**
 * A checkpoint's metadata.
 *
 * @param recipeDigest the digest of the run's recipe
 * @param fingerprint the hardware and software properties that bit-exact results depend on
 * @param step the stable step that was saved, or 0 for the initial state
 * @param appliedSteps the number of steps that changed the weights, used for AdamW's bias correction
 * @param dataLedger the data ledger as canonical JSON, without paths
 * @param nextSample the index of the first sample not yet trained on
 * @param model the architecture, stored so that the checkpoint can be exported on its own
 * @param tokenizerDigest the digest of the tokenizer files, or null if the run has no tokenizer
 * @param base the frozen base model if the checkpoint holds only an adapter, otherwise null
 * @param optimizer the optimizer whose state the checkpoint holds
 */
@RecordBuilder
public record CheckpointMetadata(
        String recipeDigest,
        Fingerprint fingerprint,
        long step,
        long appliedSteps,
        String dataLedger,
        long nextSample,
        ModelSpec model,
        String tokenizerDigest,
        BaseModel base,
        OptimizerName optimizer)
        implements CheckpointMetadataBuilder.With {

    /** Creates the metadata of a full-model AdamW checkpoint, which has no base model. */
    public CheckpointMetadata(
            String recipeDigest,
            Fingerprint fingerprint,
            long step,
            long appliedSteps,
            String dataLedger,
            long nextSample,
            ModelSpec model,
            String tokenizerDigest) {
        this(
                recipeDigest,
                fingerprint,
                step,
                appliedSteps,
                dataLedger,
                nextSample,
                model,
                tokenizerDigest,
                null,
                OptimizerName.ADAMW);
    }

    public CheckpointMetadata {
        if (model.hasLora() != (base != null)) {
            throw new IllegalArgumentException("a checkpoint names a base model exactly if it holds an adapter");
        }
        if (recipeDigest.isBlank()) {
            throw new IllegalArgumentException("recipe digest is empty");
        }
        if (step < 0 || step > 99_999_999) {
            throw new IllegalArgumentException("step is " + step + ", must be in 0..99999999");
        }
        if (appliedSteps < 0 || appliedSteps > step) {
            throw new IllegalArgumentException(
                    "applied_steps is " + appliedSteps + ", must be in 0.." + step + " (the step)");
        }
        if (nextSample < 0) {
            throw new IllegalArgumentException("next sample is " + nextSample + ", must not be negative");
        }
        if (!CanonicalJson.write(CanonicalJson.read(dataLedger, "data ledger")).equals(dataLedger)) {
            throw new IllegalArgumentException(
                    "data ledger is not canonical JSON (sorted keys, no white space): " + abbreviate(dataLedger));
        }
    }

    /** The whole data state, ledger and next sample, as canonical JSON without paths. */
    public String dataState() {
        return "{\"ledger\":" + dataLedger + ",\"next_sample\":" + nextSample + "}";
    }

    /** Name of the published folder. */
    public String folder() {
        return folder(step);
    }

    /** Name of the published folder of a step. */
    public static String folder(long step) {
        return String.format(Locale.ROOT, "step-%08d", step);
    }

    /** Name of the folder in which members write before publication. */
    public static String temporaryFolder(long step) {
        return folder(step) + ".tmp";
    }

    private static String abbreviate(String text) {
        return text.length() <= 200 ? text : text.substring(0, 200) + "...";
    }
}
