package org.steelworks.ops.workflow.quickstart;

import java.util.Map;
import java.util.stream.Stream;

/** The language in which the quickstart shows its model. The bundled corpus has both, so training does not depend on it. */
enum DemoLanguage {
    ENGLISH("The apple is"),
    CHINESE("苹果属于");

    private final String prompt;

    DemoLanguage(String prompt) {
        this.prompt = prompt;
    }

    /** Reads the variables directly, because the JVM ignores a locale that is not installed. */
    static DemoLanguage of(Map<String, String> environment) {
        String locale = Stream.of("LC_ALL", "LC_MESSAGES", "LANG")
                .map(variable -> environment.getOrDefault(variable, ""))
                .filter(value -> !value.isEmpty())
                .findFirst()
                .orElse("");
        return locale.startsWith("zh") ? CHINESE : ENGLISH;
    }

    /** The start of a text that the trained model continues sensibly. */
    String prompt() {
        return prompt;
    }
}
