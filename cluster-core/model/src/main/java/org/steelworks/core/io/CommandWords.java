package org.steelworks.core.io;

import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;

/** Finds the files among the words of a command line in a recipe. */
public final class CommandWords {
    private CommandWords() {}

    /** Returns the absolute path of the file that a word names, relative to the recipe's folder, if there is one. */
    public static Optional<Path> file(String word, Path folder) {
        try {
            return !word.isBlank() && Files.isRegularFile(folder.resolve(word))
                    ? Optional.of(folder.resolve(word).toAbsolutePath().normalize())
                    : Optional.empty();
        } catch (InvalidPathException e) {
            return Optional.empty();
        }
    }
}
