package org.steelworks.eval.inference;

import java.nio.file.Path;
import org.steelworks.core.spec.Thinking;

/**
 * A model to load, and the parts of it that the user replaces.
 *
 * @param path as {@link ModelFolder#open} takes it
 * @param tokenizer null for the model's own
 * @param base null for the base model that an adapter names
 */
public record ModelChoice(Path path, Path tokenizer, Path base, Thinking thinking) {}
