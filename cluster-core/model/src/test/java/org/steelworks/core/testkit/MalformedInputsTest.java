package org.steelworks.core.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MalformedInputsTest {
    private static final byte[] SAMPLE = "steps: 200, seed: 42".getBytes(UTF_8);

    /** A reader that fails only on one keyword, which random mutation would not find. */
    private static final class KeywordTriggeredBug implements Fuzzed {
        @Override
        public List<MalformedInputs> readers(Path folder) {
            return List.of(inputs(input -> {
                if (new String(input, ISO_8859_1).contains("slag")) {
                    throw new NullPointerException("behind a word");
                }
            }));
        }
    }

    private static MalformedInputs inputs(MalformedInputs.Reader reader) {
        return new MalformedInputs(List.of(SAMPLE), IllegalStateException.class, 1 << 20, reader);
    }

    @Test
    void shouldFindAKeywordTriggeredBugByFuzzing(@TempDir Path folder) {
        assertThatThrownBy(() -> Fuzzer.run(KeywordTriggeredBug.class, folder))
                .hasMessageContaining("is neither read nor refused")
                .hasMessageContaining("behind a word");
    }

    @Test
    void shouldGenerateVariedReproducibleInputs() {
        Mutator first = new Mutator(List.of(SAMPLE), new Random(4));
        Mutator second = new Mutator(List.of(SAMPLE), new Random(4));
        Set<String> distinctInputs = new HashSet<>();
        for (int i = 0; i < 1000; i++) {
            byte[] input = first.next();
            assertThat(second.next()).isEqualTo(input);
            assertThat(input.length).isLessThanOrEqualTo(1 << 16);
            distinctInputs.add(new String(input, ISO_8859_1));
        }
        assertThat(distinctInputs).hasSizeGreaterThan(800);
    }

    @Test
    void shouldReportHowAReaderFails() throws InterruptedException {
        inputs(throwingReader(new IllegalStateException("not 20 bytes"))).run(100, new Random(1));

        assertThatThrownBy(() ->
                        inputs(throwingReader(new NullPointerException("x"))).run(100, new Random(1)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("is neither read nor refused");
        assertThatThrownBy(() ->
                        inputs(throwingReader(new IllegalStateException())).run(100, new Random(1)))
                .hasMessageContaining("is refused without a reason");
        assertThatThrownBy(() -> inputs(input -> assertThat(
                                        new Random(input.length).ints(1 << 19).toArray())
                                .isNotEmpty())
                        .run(1, new Random(1)))
                .hasMessageContaining(" took ");
    }

    private static MalformedInputs.Reader throwingReader(RuntimeException exception) {
        return input -> {
            if (input.length != SAMPLE.length) {
                throw exception;
            }
        };
    }
}
