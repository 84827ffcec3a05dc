package org.steelworks.ops.cli.quickstart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.read.unit.TextFiles;
import org.steelworks.ops.cli.console.FittedLine;

/** A folder of files as people have them, to a model, with real worker processes. */
@Timeout(300)
class OwnTextRunSystemTest {
    @TempDir
    private Path folder;

    private record Recorder(List<String> said) implements QuickstartConsole {
        @Override
        public void say(String line) {
            said.add(line);
        }

        @Override
        public void progress(String stage, double share, FittedLine detail) {}
    }

    private List<String> run(Path in, String dir, boolean resume) throws Exception {
        List<String> said = new ArrayList<>();
        OwnTextSpec spec = new OwnTextSpec(List.of(in), TextFiles.USUAL, folder.resolve(dir), 1, 2, resume, 0);
        new OwnTextRun(spec, new Recorder(said)).run();
        return said;
    }

    private Path texts() throws IOException {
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

    @Test
    void shouldMakeAModelOfAFolderAndLeaveARecipeThatRuns() throws Exception {
        List<String> said = run(texts(), "mine", false);

        assertThat(said)
                .anyMatch(line -> line.startsWith("  Tokenizer: "))
                .anyMatch(line -> line.startsWith("  Model: "))
                .anyMatch(line -> line.startsWith("  Steps: "));
        Path mine = folder.resolve("mine");
        JsonNode summary =
                new ObjectMapper().readTree(mine.resolve("summary.json").toFile());
        assertThat(summary.path("documents_kept").asInt()).isGreaterThan(100);
        assertThat(summary.path("last_loss").asDouble())
                .isLessThan(summary.path("first_loss").asDouble() / 2);
        assertThat(mine.resolve("model/tokenizer.json")).exists();
        assertThat(mine.resolve("recipe.yaml")).content().contains("path: shards", "tokenizer: tokenizer");

        List<String> again = run(folder.resolve("texts"), "mine", true);
        assertThat(again).as("all is there").anyMatch(line -> line.startsWith("Loss "));
        assertThat(new ObjectMapper()
                        .readTree(mine.resolve("summary.json").toFile())
                        .path("weights_sha256"))
                .isEqualTo(summary.path("weights_sha256"));
    }

    @Test
    void shouldSayWhatTookAllOfAText() throws Exception {
        Path in = Files.createDirectories(folder.resolve("tables"));
        Files.writeString(in.resolve("numbers.txt"), "=== *** === *** === *** ### ### $$$ $$$ %%% %%%\n".repeat(20));

        assertThatThrownBy(() -> run(in, "none", false))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("nothing was kept of 1 documents")
                .hasMessageContaining("_filter dropped 1");
    }
}
