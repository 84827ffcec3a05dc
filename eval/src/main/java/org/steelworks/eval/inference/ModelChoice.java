package org.steelworks.eval.inference;

import java.nio.file.Path;
import org.steelworks.core.spec.Thinking;

/**
 * A model to load, with the user's overrides.
 *
 * @param path any path that {@link ModelFolder#open} accepts
 * @param tokenizer the tokenizer's folder, or null for the model's own
 * @param base the base model's folder, or null for the one named by the adapter
 */
public record ModelChoice(Path path, Path tokenizer, Path base, Thinking thinking) {}
