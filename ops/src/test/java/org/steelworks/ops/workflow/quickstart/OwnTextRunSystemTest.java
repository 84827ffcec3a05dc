package org.steelworks.ops.workflow.quickstart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.read.unit.TextFileOptions;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.run.report.RunRecord;
import org.steelworks.ops.workflow.text.FittedLine;

/** Tests the quickstart on a user's own text: trains a model on files in mixed formats, with real worker processes. */
@Timeout(900)
class OwnTextRunSystemTest {
    @TempDir
    private Path folder;

    private record RecordingConsole(List<String> output) implements QuickstartConsole {
        @Override
        public void println(String line) {
            output.add(line);
        }

        @Override
        public void progress(String stage, double fraction, FittedLine detail) {}
    }

    private List<String> run(Path in, String dir, boolean resume) throws Exception {
        List<String> output = new ArrayList<>();
        OwnTextSpec spec = new OwnTextSpec(
                List.of(in), TextFileOptions.DEFAULT, folder.resolve(dir), Duration.ofMinutes(10), 2, resume, 0, null);
        new OwnTextRun(spec, new RecordingConsole(output)).run();
        return output;
    }

    private Path writeInputFiles() throws IOException {
        Path in = Files.createDirectories(folder.resolve("texts"));
        StringBuilder novel = new StringBuilder();
        StringBuilder table = new StringBuilder("id,text\n");
        for (int day = 1; day <= 200; day++) {
            novel.append("第")
                    .append(day)
                    .append("天，渔夫从第")
                    .append(day * 7 % 31)
                    .append("号码头出海，晚上带着")
                    .append(day * 13 % 17)
                    .append("条鱼回来。\n");
            table.append(day)
                    .append(",\"On day ")
                    .append(day)
                    .append(" the baker sold ")
                    .append(day * 11 % 29)
                    .append(" loaves, and the miller brought ")
                    .append(day * 5 % 13)
                    .append(" sacks of flour.\"\n");
        }
        Files.write(in.resolve("novel.TXT"), novel.toString().getBytes(Charset.forName("GB18030")));
        Files.writeString(in.resolve("diary.csv"), table);
        Files.writeString(
                in.resolve("page.html"),
                "<html><script>var x;</script><body><h1>The harbour</h1><p>Boats leave the harbour at dawn and come back"
                        + " when the lamps are lit.</p></body></html>");
        Files.write(in.resolve("photo.jpg"), new byte[] {(byte) 0xFF, (byte) 0xD8, 0, 1, 2, 3});
        return in;
    }

    /** The short forms are {@code QuickstartSystemTest} and {@code OwnTextSystemTest}. */
    @Test
    @Tag("long")
    void shouldTrainOnAFolderAndWriteARunnableRecipe() throws Exception {
        List<String> output = run(writeInputFiles(), "mine", false);

        assertThat(output)
                .anyMatch(line -> line.startsWith("  Tokenizer: "))
                .anyMatch(line -> line.startsWith("  Model: "))
                .anyMatch(line -> line.startsWith("  Steps: ") && line.contains("ends early"))
                .anyMatch(line -> line.contains("too small to train a useful model from scratch"))
                .anyMatch(line -> line.contains(" train " + folder.resolve("mine/pretrained.yaml")))
                .anyMatch(
                        line -> line.contains(" finetune ") && line.contains(" --data " + folder.resolve("mine/clean")))
                .anyMatch(line -> line.startsWith("Loss on held-out text"));
        Path runDir = folder.resolve("mine");
        JsonNode summary =
                new ObjectMapper().readTree(runDir.resolve("summary.json").toFile());
        assertThat(summary.path("documents_kept").asInt()).isGreaterThan(100);
        assertThat(summary.path("last_loss").asDouble())
                .isLessThan(summary.path("first_loss").asDouble() / 2);
        assertThat(summary.at("/held_out/loss").asDouble())
                .isPositive()
                .isLessThan(summary.at("/held_out/loss_before").asDouble());
        assertThat(summary.path("samples")).hasSize(3).doesNotHaveDuplicates();
        assertThat(runDir.resolve("model/tokenizer.json")).exists();
        assertThat(runDir.resolve("recipe.yaml")).content().contains("path: shards", "tokenizer: tokenizer");

        List<String> suggestedDocuments = new ArrayList<>();
        DataLayout suggested = DataLayout.of(List.of(runDir.resolve("clean")), Map.of(), false);
        assertThat(suggested.content())
                .as("the data of the suggested finetune command")
                .isEqualTo(DataLayout.Content.DOCUMENTS);
        assertThat(suggested.forEachDocument(suggestedDocuments::add)).isZero();
        assertThat(suggestedDocuments).hasSize(summary.path("documents_kept").asInt());

        List<String> again = run(folder.resolve("texts"), "mine", true);
        assertThat(again)
                .as("resuming a finished run still prints the loss")
                .anyMatch(line -> line.startsWith("Loss "));
        assertThat(new ObjectMapper()
                        .readTree(runDir.resolve("summary.json").toFile())
                        .path("weights_sha256"))
                .isEqualTo(summary.path("weights_sha256"));
    }

    /**
     * The planned step count is overwritten with one that is far too low, so the run is extended at least once. The
     * clock counts steps. {@code TimeRuleTest} checks when such a run ends.
     */
    @Test
    @Tag("long")
    @Timeout(1200)
    void shouldUseTheTimeBudgetDespiteABadEstimateAndStayReproducible() throws Exception {
        Random random = new Random(1);
        List<String> lines = new ArrayList<>();
        // random words, because cleaning drops a text that repeats its phrases
        for (int line = 0; line < 3000; line++) {
            StringBuilder sentence = new StringBuilder("The");
            for (int word = 0; word < 10; word++) {
                sentence.append(' ');
                random.ints(3 + random.nextInt(4), 'a', 'z' + 1).forEach(sentence::appendCodePoint);
            }
            lines.add(sentence + ".");
        }
        Path in = Files.write(folder.resolve("ledger.txt"), lines);
        Path runDir = folder.resolve("timed");
        OwnTextSpec spec =
                new OwnTextSpec(List.of(in), TextFileOptions.DEFAULT, runDir, Duration.ofMinutes(1), 1, true, 0, 5L);
        assertThatThrownBy(() -> new OwnTextRun(spec, new CancelAfterPlanningConsole()).run())
                .isInstanceOf(CancellationException.class);
        OwnTextRecipe.steps(runDir).change(250, 250);

        List<String> output = new ArrayList<>();
        OwnTextSpec resumed =
                new OwnTextSpec(List.of(in), TextFileOptions.DEFAULT, runDir, Duration.ofMinutes(10), 1, true, 0, 5L);
        // After 40 % of the budget, a large error is corrected at once, long before the decay starts.
        new OwnTextRun(resumed, new RecordingConsole(output))
                .withTrainingClock(() -> 240 + 0.6 * recordedSteps(runDir))
                .run();

        assertThat(recordedSteps(runDir)).as("%s", output).isGreaterThan(250);
        assertThat(output).anyMatch(line -> line.contains("steps fit the time"));
        Path again = folder.resolve("again");
        CliRun train = CliRun.of("train", runDir.resolve("recipe.yaml"), "--dir", again, "--workers", "1");
        assertThat(train.exitCode()).as(train.err()).isZero();
        assertThat(CliRun.of("checkpoint", "hash", again).out())
                .contains("sha256")
                .isEqualTo(
                        CliRun.of("checkpoint", "hash", runDir.resolve("run")).out());
    }

    private static long recordedSteps(Path dir) {
        try {
            return RunRecord.read(dir.resolve("run")).steps();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class CancelAfterPlanningConsole implements QuickstartConsole {
        @Override
        public void println(String line) {
            if (line.startsWith("Choose: done")) {
                throw new CancellationException();
            }
        }

        @Override
        public void progress(String stage, double fraction, FittedLine detail) {}
    }

    @Test
    void shouldNameTheFilterThatDroppedAllText() throws Exception {
        Path in = Files.createDirectories(folder.resolve("tables"));
        Files.writeString(in.resolve("numbers.txt"), "=== *** === *** === *** ### ### $$$ $$$ %%% %%%\n".repeat(20));

        assertThatThrownBy(() -> run(in, "none", false))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("nothing was kept of 1 documents")
                .hasMessageContaining("_filter dropped 1");
    }
}
