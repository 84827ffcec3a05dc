package org.steelworks.eval.inference;

import java.nio.file.Path;
import org.steelworks.core.spec.Thinking;

/**
 * A model to load, with the user's overrides.
 *
 * @param path any path that {@link ModelFolder#open} accepts
 * @param tokenizer the tokenizer's folder, or null for the model's own
 * @param base the base model's folder, or null for the one named by the adapter
 * @param nf4 whether to quantize the model as the base of QLoRA. An adapter knows the format of its base by itself
 */
public record ModelChoice(Path path, Path tokenizer, Path base, Thinking thinking, boolean nf4) {
    public ModelChoice(Path path, Path tokenizer, Path base, Thinking thinking) {
        this(path, tokenizer, base, thinking, false);
    }
}
