package org.steelworks.core.testkit;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A test of wrong inputs whose readers are also given to the {@link Fuzzer}. */
public interface Fuzzed {
    /** Called in the fuzzer's process, on an instance that JUnit has not prepared; what it opens ends with that process. */
    List<WrongInputs> readers(Path folder) throws Exception;

    /** The short form is the test that calls {@link WrongInputs#give} with the same readers. */
    @Test
    @Tag("long")
    default void shouldStandUpToAFuzzer(@TempDir Path folder) throws Exception {
        Fuzzer.run(getClass(), folder);
    }
}
