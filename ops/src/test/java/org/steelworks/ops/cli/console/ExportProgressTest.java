package org.steelworks.ops.cli.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.checkpoint.gguf.GgufType;
import org.steelworks.core.tensor.DType;
import org.steelworks.ops.run.export.ModelExporter;
import org.steelworks.ops.testkit.TinyModel;

class ExportProgressTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final AtomicLong nowNs = new AtomicLong();

    @TempDir
    Path folder;

    /** An exporter on a slow disk: a minute passes between any two readings of the clock. */
    private ModelExporter exporter(boolean terminal, boolean quiet) throws IOException {
        Streams streams =
                new Streams(InputStream.nullInputStream(), new PrintWriter(out), new PrintWriter(err), terminal);
        ExportProgress progress = new ExportProgress(
                streams.err(),
                () -> new ProgressLine(streams, quiet, "exporting", () -> nowNs.addAndGet(60_000_000_000L)));
        return new ModelExporter(TinyModel.write(folder.resolve("model")), null, null, progress);
    }

    private void assertRisesToTheEnd() {
        List<Integer> percentages = Pattern.compile("exporting +(\\d+)%")
                .matcher(err.toString())
                .results()
                .map(match -> Integer.valueOf(match.group(1)))
                .toList();
        assertThat(percentages).isSorted().endsWith(100).anyMatch(percent -> percent > 0 && percent < 50);
        assertThat(percentages).containsOnlyOnce(100);
        assertThat(out.toString()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"F32", "BF16"})
    void shouldShowTheProgressOfAFolderUntilItIsVerified(DType type) throws IOException {
        exporter(false, false).toFolder("a", type, false, List.of(), folder.resolve("out"));

        assertRisesToTheEnd();
        assertThat(err.toString().lines()).last().asString().startsWith("wrote ");
    }

    @Test
    void shouldShowTheProgressOfAGgufFileAndClearTheLine() throws IOException {
        exporter(true, false).toGguf("a", GgufType.F32, folder.resolve("a.gguf"));

        assertRisesToTheEnd();
        assertThat(err.toString()).endsWith("\r\033[K");
    }

    @Test
    void shouldShowNoProgressWhenQuiet() throws IOException {
        exporter(true, true).toFolder("a", DType.F32, false, List.of(), folder.resolve("out"));

        assertThat(err.toString()).contains("wrote ").doesNotContain("exporting");
    }
}
