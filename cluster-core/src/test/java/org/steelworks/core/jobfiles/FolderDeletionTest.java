package org.steelworks.core.jobfiles;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.RunKind;

class FolderDeletionTest {
    @TempDir
    Path temp;

    private JobFolder job(String dir, String model, boolean succeeded) {
        String recipe = "kind: sft\nmodel: {init: '%s'}\ndata: {train: [{path: '%s'}]}\ntrain: {global_batch: 8}\n"
                .formatted(temp.resolve(model), temp.resolve(dir).resolve("own/data.jsonl"));
        return new JobFolder(new JobId("sft-0002"), temp.resolve(dir), recipe, RunKind.SFT, true, succeeded);
    }

    private Path write(String file) throws IOException {
        Files.createDirectories(temp.resolve(file).getParent());
        return Files.writeString(temp.resolve(file), "12345");
    }

    private void delete(String dir, JobFolder... others) throws IOException {
        new FolderDeletion(job(dir, "base", true), List.of(others), temp.resolve("node/jobs")).run();
    }

    @Test
    void shouldKeepTheJobsInputsAndTheTargetsOfLinks() throws IOException {
        Path outside = write("elsewhere/weights");
        Path data = write("run/own/data.jsonl");
        write("run/checkpoints/step-1/part");
        Files.createSymbolicLink(temp.resolve("run/link"), outside.getParent());

        delete("run", job("finished", "run", true), job("run-2", "run-3", false));

        assertThat(Disk.list(temp.resolve("run"))).containsExactly(data.getParent());
        assertThat(List.of(outside, data)).allMatch(Files::exists);
    }

    @ParameterizedTest
    @CsvSource({"other, run", "other, run@7", "other, alias/checkpoints", "run, base", "run/inner, base"})
    void shouldRefuseWhileAnotherJobNeedsTheFolder(String dir, String model) throws IOException {
        Path file = write("run/checkpoints/part");
        Files.createSymbolicLink(temp.resolve("alias"), temp.resolve("run"));

        assertThatThrownBy(() -> delete("run", job(dir, model, false))).hasMessageContaining("job sft-0002 needs");
        assertThat(file).exists();
    }

    @Test
    void shouldRefuseALinkAndTheClustersFolder() throws IOException {
        Path journal = write("node/journal");
        Files.createSymbolicLink(temp.resolve("run"), write("elsewhere/weights").getParent());

        assertThatThrownBy(() -> delete("run")).hasMessageContaining("symbolic link");
        assertThatThrownBy(() -> delete("node")).hasMessageContaining("the cluster's own files");
        assertThat(journal).exists();
    }

    @Test
    void shouldCountEachFileOnce() throws IOException {
        Files.createLink(temp.resolve("run/pin"), write("run/part"));
        write("run/stage/part");

        assertThat(FolderSizes.bytesByOwner(
                        Map.of(temp + "/run", "ada", temp + "/run/stage", "ada", temp + "/gone", "bob")))
                .isEqualTo(Map.of("ada", 10L, "bob", 0L));
    }
}
