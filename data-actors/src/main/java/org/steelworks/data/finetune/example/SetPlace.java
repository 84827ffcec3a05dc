package org.steelworks.data.finetune.example;

import java.nio.file.Path;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Where a set of rows goes.
 *
 * @param out folder of all sets
 * @param name of this one's folder
 * @param weight its share of the mixture
 * @param tokenizer folder of the tokenizer
 * @param pad id that fills rows up, which are known by their marks
 */
record SetPlace(Path out, String name, double weight, Path tokenizer, int pad) {
    static SetPlace of(Path out, String name, double weight, Path folder, Tokenizer tokenizer) {
        return new SetPlace(out, name, weight, folder, tokenizer.special().pad().orElse(0));
    }

    Path folder() {
        return out.resolve(name);
    }
}
