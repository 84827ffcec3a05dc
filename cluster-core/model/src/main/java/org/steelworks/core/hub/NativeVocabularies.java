package org.steelworks.core.hub;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files in which SentencePiece, tiktoken and mistral-common store a vocabulary. Steelworks does not read them, but
 * copies them with a tokenizer, because other programs need them. None of them is code or a pickle.
 */
public final class NativeVocabularies {
    private static final Pattern NAME = Pattern.compile("tokenizer\\.model(\\.v\\d\\w{0,8})?|tekken\\.json"
            + "|(spiece|sentencepiece(\\.bpe)?|tiktoken)\\.model|\\w[\\w-]{0,63}\\.tiktoken");

    private NativeVocabularies() {}

    public static boolean isOne(String fileName) {
        return NAME.matcher(fileName).matches();
    }

    /** Returns the sorted names of those in a folder, or none if the folder is missing. Blocks on disk I/O. */
    public static List<String> in(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> isOne(file.getFileName().toString()) && Files.isRegularFile(file))
                    .map(file -> file.getFileName().toString())
                    .sorted()
                    .toList();
        }
    }
}
