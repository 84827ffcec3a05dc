package org.steelworks.ops.run.data;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Checks that a recipe's model, tokenizer and shard sets agree on the token ids. Sets without an index do not record
 * their tokenizer and are not checked.
 */
final class TokenizerCompatibility {
    private TokenizerCompatibility() {}

    /**
     * Runs the check.
     *
     * @param packingSettings the packing settings from the indexes of all the run's shards
     * @return the digest of the recipe's tokenizer, or null if it names none
     * @throws InvalidShard on a mismatch; the message names both sides
     */
    static String check(RunSpec.Training spec, List<PackedWith> packingSettings) throws IOException {
        int vocabSize = spec.model().spec().vocabSize();
        String configDescription = "model.config " + spec.model().config() + " has vocab_size " + vocabSize;
        for (PackedWith set : packingSettings) {
            if (set.vocabularySize() > vocabSize) {
                throw new InvalidShard("the shards in " + set.folder() + " were packed with a tokenizer of "
                        + set.vocabularySize() + " ids, but " + configDescription
                        + ": raise vocab_size, or pack with the model's tokenizer");
            }
        }
        checkBlocks(packingSettings);
        if (spec.model().tokenizer() == null) {
            checkSets(packingSettings);
            return null;
        }
        return checkTokenizer(Path.of(spec.model().tokenizer()), vocabSize, configDescription, packingSettings);
    }

    private static void checkBlocks(List<PackedWith> packingSettings) throws InvalidShard {
        for (PackedWith set : packingSettings) {
            PackedWith first = packingSettings.get(0);
            if (set.blockLength() != first.blockLength() || set.vocabularySize() != first.vocabularySize()) {
                throw mismatch(set, first);
            }
        }
    }

    private static void checkSets(List<PackedWith> packingSettings) throws IOException {
        for (PackedWith set : packingSettings) {
            PackedWith first = packingSettings.get(0);
            if (!set.tokenizerDigest().equals(first.tokenizerDigest())
                    && !storedTokenizerMatches(set, first.tokenizerDigest())
                    && !storedTokenizerMatches(first, set.tokenizerDigest())) {
                throw mismatch(set, first);
            }
        }
    }

    /**
     * Whether the tokenizer stored with a set matches both the set's digest and the given one. False if this node
     * cannot see that tokenizer.
     */
    private static boolean storedTokenizerMatches(PackedWith set, String digest) throws IOException {
        Path copy = Path.of(set.folder()).resolve("tokenizer");
        if (!Files.isDirectory(copy)) {
            return false;
        }
        try (Tokenizer tokenizer = Tokenizer.open(copy)) {
            return tokenizer.hasDigest(set.tokenizerDigest()) && tokenizer.hasDigest(digest);
        }
    }

    private static InvalidShard mismatch(PackedWith set, PackedWith first) {
        return new InvalidShard("the shards in " + set.folder() + " were packed with " + describe(set) + ", those in "
                + first.folder() + " with " + describe(first)
                + ": pack the sets of a run with the same tokenizer and block length; if only the tokenizer's file was saved"
                + " again, name model.tokenizer in the recipe");
    }

    private static String describe(PackedWith set) {
        return "blocks of " + set.blockLength() + " tokens and a tokenizer of " + set.vocabularySize() + " ids (digest "
                + set.tokenizerDigest() + ")";
    }

    private static String checkTokenizer(
            Path folder, int vocabSize, String configDescription, List<PackedWith> packingSettings) throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(folder)) {
            if (tokenizer.largestId() >= vocabSize) {
                throw new InvalidShard("model.tokenizer " + folder + " has ids up to " + tokenizer.largestId()
                        + ", but " + configDescription + ": they do not match");
            }
            for (PackedWith set : packingSettings) {
                if (!tokenizer.hasDigest(set.tokenizerDigest())) {
                    throw new InvalidShard("the shards in " + set.folder()
                            + " were packed with another tokenizer (digest "
                            + set.tokenizerDigest() + ") than model.tokenizer " + folder + " (digest "
                            + tokenizer.digest() + "): name the one they were packed with, or pack again");
                }
            }
            return tokenizer.digest();
        }
    }
}
