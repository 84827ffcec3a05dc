package org.steelworks.data.clean.recipe;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.data.clean.contamination.Question;
import org.steelworks.data.read.input.SkippedFiles;

/**
 * Reads the questions of benchmarks. The module that evaluates models knows their formats. It depends on this one, so
 * it provides the implementation as a service.
 */
public interface QuestionSource {
    /**
     * Returns the questions of a file or folder, in an order that depends only on its content.
     *
     * @param onOpen receives each file before it is read
     * @throws IOException if there is no question, or a file with questions is damaged. The message names the file.
     */
    List<Question> read(Path path, Consumer<Path> onOpen, SkippedFiles notes) throws IOException;
}
