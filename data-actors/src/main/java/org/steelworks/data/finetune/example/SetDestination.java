package org.steelworks.data.finetune.example;

import java.nio.file.Path;
import org.steelworks.text.tokens.Tokenizer;

/**
 * The destination of one set of rows.
 *
 * @param out the parent folder of all sets
 * @param name the name of this set's folder
 * @param weight its mixture weight
 * @param tokenizer the tokenizer's folder
 * @param pad the token ID for padding, which is recognized by its mark and not by this ID
 */
record SetDestination(Path out, String name, double weight, Path tokenizer, int pad) {
    static SetDestination of(Path out, String name, double weight, Path folder, Tokenizer tokenizer) {
        return new SetDestination(
                out, name, weight, folder, tokenizer.special().pad().orElse(0));
    }

    Path folder() {
        return out.resolve(name);
    }
}
