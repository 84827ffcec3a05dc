package org.steelworks.data.finetune.example;

import java.nio.file.Path;
import org.steelworks.text.tokens.Tokenizer;

/**
 * The output location of one encoded dataset.
 *
 * @param out the parent folder of all datasets
 * @param name the name of this dataset's folder
 * @param weight its weight in the data mixture
 * @param tokenizer the tokenizer's folder
 * @param padTokenId the padding token ID. Padding is identified by a {@link MarkedToken} flag rather than by this ID.
 */
record SetDestination(Path out, String name, double weight, Path tokenizer, int padTokenId) {
    static SetDestination of(Path out, String name, double weight, Path folder, Tokenizer tokenizer) {
        return new SetDestination(
                out, name, weight, folder, tokenizer.specialTokens().pad().orElse(0));
    }

    Path folder() {
        return out.resolve(name);
    }
}
