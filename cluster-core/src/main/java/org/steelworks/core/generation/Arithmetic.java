package org.steelworks.core.generation;

import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * The numerics version, which fixes a run's floating-point operations and their order. Versions round differently, and
 * V6 also changes GRPO's loss. The version is therefore part of the fingerprint, and a run changes it only in a new
 * chapter. Callers use the feature methods and never compare versions. See docs/internals/compatibility.md.
 */
public enum Arithmetic {
    /** The prompt is recomputed for each completion. This is the default for fingerprints that record no version. */
    V1,
    /**
     * The prompt is computed once per GRPO group or DPO pair, and the LM head runs only on target tokens. Several
     * groups are generated in one batch, and attention reads the KV cache in place. On a CPU, dense models generate
     * with the CPU decoder.
     */
    V2,
    /** SFT computes logits only for target tokens, in every model. */
    V3,
    /** SFT computes the common prefix of a micro-batch's examples once, and no padding. */
    V4,
    /** The update is exactly specified. A GPU run does not depend on its hosts, and may use the fused kernels. */
    V5,
    /** GRPO's loss uses the policy and the reference at the sampling temperature. */
    V6,
    /** The loss of V6 with the update and the kernels of V4, for {@code train.kernels: libtorch}. */
    V6_LIBTORCH,
    /**
     * The general block computes its examples, and the rows that it decodes, in batches. A job's new fine-tuning run
     * gets the validation rule {@code pooled}.
     */
    V7;

    /** The version used for inference, and by default for new runs. */
    public static final Arithmetic NEWEST = V7;

    /** The newest version of the releases whose jobs record none. */
    public static final Arithmetic OF_EARLIER_JOBS = V5;

    /** The newest version of the releases whose revisions of a job record none. */
    public static final Arithmetic OF_EARLIER_REVISIONS = V6;

    static final String FINGERPRINT_KEY = "arithmetic";

    /** Returns the version with which a new run starts in a release whose newest version is this one. */
    public Arithmetic forNewRun(RunSpec.Training run) {
        Arithmetic withLibtorch = tempersLogProbs() ? V6_LIBTORCH : V4;
        return (run.train().kernels() == TrainSpec.Kernels.LIBTORCH ? withLibtorch : this)
                .forRun(run.model().spec(), run.objective());
    }

    /**
     * Returns the version recorded in a fingerprint. An unknown version from a later release maps to the newest, so the
     * fingerprints will differ.
     */
    public static Arithmetic of(Fingerprint fingerprint) {
        String recorded = fingerprint.items().getOrDefault(FINGERPRINT_KEY, V1.number());
        return Arrays.stream(values())
                .filter(version -> version.number().equals(recorded))
                .findFirst()
                .orElse(NEWEST);
    }

    /** Whether a DPO pair or a GRPO group computes its prompt once, and logits only for its answers. */
    public boolean sharesPrompts() {
        return isAtLeast(V2);
    }

    /**
     * Whether DPO with precomputed reference log-probabilities runs one forward pass per pair, as the precomputation
     * did.
     */
    public boolean repeatsReferencePasses() {
        return isAtLeast(V2);
    }

    /** Whether GRPO generates several groups in one batch, with the CPU decoder where that applies. */
    public boolean batchesRollouts() {
        return isAtLeast(V2);
    }

    /** Whether GRPO shortens the pass of a group whose gradient is zero. */
    public boolean skipsZeroGradientGroups() {
        return isAtLeast(V2);
    }

    /** Whether single-token decoding reads the KV cache without copying it. */
    public boolean readsCacheInPlace() {
        return isAtLeast(V2);
    }

    /** Whether a training pass with the cross-entropy loss computes no logits for prompts and padding. */
    public boolean skipsMaskedLogits(ModelSpec model) {
        return isAtLeast(V3) || skippedBeforeV3(model);
    }

    /**
     * Whether SFT training and validation compute logits only for targets and, in a causal model, the common prefix of
     * a micro-batch's examples once and nothing after an example's last target.
     */
    public boolean sharesExamplePrefixes() {
        return isAtLeast(V4);
    }

    /** Whether a GPU run follows {@code train.kernels}, and records its kernels in the fingerprint. */
    public boolean choosesKernels() {
        return updatesExactly();
    }

    /**
     * Whether the update runs in Java, with the same bits on every CPU. The fingerprint of a GPU run then has no item about
     * the host.
     */
    public boolean updatesExactly() {
        return isAtLeast(V5) && this != V6_LIBTORCH;
    }

    /** Whether GRPO divides the logits of its loss by the sampling temperature. */
    public boolean tempersLogProbs() {
        return isAtLeast(V6);
    }

    /** Whether the general block computes the examples of a pass, and the rows that it decodes, in batches. */
    public boolean batchesSpans() {
        return isAtLeast(V7);
    }

    /** Whether the LM head's chunks on a GPU have fewer rows for a large vocabulary. */
    public boolean boundsGpuLogits() {
        return isAtLeast(V7);
    }

    /** Whether a job's new fine-tuning run has the validation rule {@code pooled} by default. */
    public boolean poolsValidation() {
        return isAtLeast(V7);
    }

    /**
     * Runs before V3 did not record whether the LM head skipped masked tokens. This rule infers it and must never
     * change.
     */
    private static boolean skippedBeforeV3(ModelSpec model) {
        return model.hasLora()
                || (model.feedForward().isSwiGlu() && !model.family().equals(ModelSpec.QWEN2));
    }

    /**
     * Returns the oldest version that gives bit-identical results to this one for the given run. Fingerprints record
     * that version, so a new version does not change the fingerprints of unaffected runs. GRPO at temperature 1 keeps
     * V6, because a fork inherits the version and may change the temperature.
     *
     * @param objective null for pretraining
     */
    public Arithmetic forRun(ModelSpec model, ObjectiveSpec objective) {
        RunKind kind = RunKind.ofObjective(objective);
        return switch (this) {
            case V1 -> V1;
            case V2 -> kind.comparesAnswers() ? V2 : V1;
            case V3 -> kind.imitatesAnswers() && !V2.skipsMaskedLogits(model) ? V3 : V2.forRun(model, objective);
            case V4 -> kind.imitatesAnswers() ? V4 : V3.forRun(model, objective);
            case V5 -> V5;
            case V6 -> kind.hasRewards() ? V6 : V5;
            case V6_LIBTORCH -> kind.hasRewards() ? V6_LIBTORCH : V4.forRun(model, objective);
            // The model alone does not tell whether V7 changes a run. The teacher and the length of a row count too.
            case V7 -> V7;
        };
    }

    /**
     * Returns the version to use after {@code --new-chapter}. It never upgrades beyond V2, so an SFT run stays
     * bit-identical on the same machine.
     */
    public Arithmetic inRequestedChapter() {
        return isAtLeast(V2) ? this : V2;
    }

    /** Returns the version that precomputes DPO's reference scores for a run of this one. Before V7, that was V6. */
    public Arithmetic forReference() {
        return isAtLeast(V7) ? this : V6;
    }

    private boolean isAtLeast(Arithmetic version) {
        return compareTo(version) >= 0;
    }

    /** Records this version in a fingerprint's items. */
    public void recordIn(Map<String, String> items) {
        if (this == V1) {
            items.remove(FINGERPRINT_KEY);
        } else {
            items.put(FINGERPRINT_KEY, number());
        }
    }

    String number() {
        return name().substring(1).toLowerCase(Locale.ROOT);
    }
}
