package org.steelworks.core.testkit;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A malformed-input test whose readers are also run by the {@link Fuzzer}. */
public interface Fuzzed {
    /**
     * Creates the readers to fuzz. The fuzzer's process calls this on an instance that JUnit has not initialised.
     * Opened resources last until that process exits.
     */
    List<MalformedInputs> readers(Path folder) throws Exception;

    /**
     * Runs the coverage-guided fuzzer. Each implementing test also has a quick variant that calls
     * {@link MalformedInputs#run}.
     */
    @Test
    @Tag("long")
    default void shouldSurviveFuzzing(@TempDir Path folder) throws Exception {
        Fuzzer.run(getClass(), folder);
    }
}
