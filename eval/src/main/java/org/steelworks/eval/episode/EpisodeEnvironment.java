package org.steelworks.eval.episode;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.eval.inference.LanguageModel;

/** The environment of an evaluation, with its limits and its reward program. */
public interface EpisodeEnvironment {
    /**
     * @param rows the valid rows, as JSON
     * @param notes which fields were used, and which rows were left out
     */
    record Rows(List<String> rows, List<String> notes) {}

    /** The settings that scores depend on, by their names in a results file. */
    Map<String, String> settings();

    /** The same settings as options of {@code steel eval}, each after a space. */
    String arguments();

    /** Differs between environments that may score differently, such as before and after an edit of the program. */
    String identity();

    /** The names of the reward program's named rewards. */
    List<String> rewardNames();

    /** Reads the tasks, and checks that the environment answers. */
    Rows read(List<Path> files, Map<FieldRole, String> columns) throws IOException;

    EpisodeRunner open(LanguageModel model) throws IOException;
}
