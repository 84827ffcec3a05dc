package org.steelworks.ops.cli.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.TinyModel;

class FinetuneSystemTest {
    @TempDir
    Path folder;

    @Test
    void shouldImproveAModelOnATableWithUnusualColumnsAndResume() throws IOException {
        String rows = IntStream.range(0, 60)
                .mapToObj(i -> i + ",Parcel " + i + (i % 2 == 0 ? " came,good" : " broke,bad"))
                .collect(Collectors.joining("\n", "id,remark,mood\n", "\n"));
        Path data = Files.writeString(folder.resolve("remarks.csv"), rows);
        Path model = TinyModel.write(folder.resolve("start"));
        Path out = folder.resolve("out");

        CliRun first = CliRun.of("finetune", model, "--data", data, "--out", out);

        assertThat(first.exitCode()).as(first.err()).isZero();
        assertThat(first.err()).contains("used remark as prompt", "51 to train on and 9 held out");
        assertThat(first.out()).contains("exact matches", "0 of 9", "  after:");
        JsonNode summary =
                new ObjectMapper().readTree(out.resolve("summary.json").toFile());
        assertThat(summary.path("loss_after").asDouble())
                .isPositive()
                .isLessThan(summary.path("loss_before").asDouble() / 2);
        assertThat(out.resolve("model/model.safetensors")).exists();
        assertThat(CliRun.of("data", "show", out.resolve("recipe.yaml")).out()).contains("60 of 60 rows used");

        assertThat(CliRun.of("finetune", model, "--data", data, "--out", out).err())
                .contains("add --resume");
        assertThat(CliRun.of("finetune", model, "--data", data, "--out", out, "--resume", "--lora")
                        .err())
                .contains("other options");
        assertThat(CliRun.of("finetune", model, "--data", data, "--out", out, "--resume")
                        .out())
                .isEqualTo(first.out());
    }
}
