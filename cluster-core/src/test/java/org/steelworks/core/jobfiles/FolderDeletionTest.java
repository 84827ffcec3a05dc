package org.steelworks.core.jobfiles;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.RunKind;

class FolderDeletionTest {
    @TempDir
    Path temp;

    private final Map<Path, List<Path>> added = new HashMap<>();

    private void add(String run, String path) {
        added.put(temp.resolve(run), List.of(temp.resolve(path)));
    }

    private void link(String name, String target) throws IOException {
        Files.createDirectories(temp.resolve(name).getParent());
        Files.createSymbolicLink(temp.resolve(name), Path.of(target));
    }

    private JobFolder job(String dir, String model, boolean succeeded) {
        String recipe = "kind: sft\nmodel: {init: '%s'}\ndata: {train: [{path: '%s'}]}\ntrain: {global_batch: 8}\n"
                .formatted(temp.resolve(model), temp.resolve(dir).resolve("own/data.jsonl"));
        return new JobFolder(new JobId("sft-0002"), temp.resolve(dir), recipe, RunKind.SFT, true, succeeded);
    }

    private Path write(String file) throws IOException {
        Files.createDirectories(temp.resolve(file).getParent());
        return Files.writeString(temp.resolve(file), "12345");
    }

    private List<String> delete(String dir, JobFolder... others) throws IOException {
        return new FolderDeletion(
                        job(dir, "base", true),
                        List.of(others),
                        List.of(),
                        temp.resolve("node/jobs"),
                        run -> added.getOrDefault(run, List.of()))
                .run();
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

    @ParameterizedTest
    @ValueSource(
            strings = {
                "runs/old/more",
                "runs/old/more/a.bin",
                "runs",
                "alias/more",
                "picked",
                "picked/part/b.bin",
                "runs/old/out",
                "indirect"
            })
    void shouldRefuseWhileAnotherJobHasAddedShardsThatNeedTheFolder(String path) throws IOException {
        Path shard = write("runs/old/more/a.bin");
        write("runs/old/top.bin");
        write("elsewhere/c.bin");
        link("alias", "runs/old");
        link("picked/part/b.bin", "../../runs/old/more/a.bin");
        link("runs/old/out", "../../elsewhere");
        link("indirect", temp + "/runs/old/out");
        add("other", path);

        assertThatThrownBy(() -> delete("runs/old", job("other", "base", false)))
                .hasMessageContaining("job sft-0002 needs");
        assertThat(shard).exists();

        delete("runs/old", job("other", "base", true));
        assertThat(shard).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"runs", "runs/older", "loop", "gone"})
    void shouldDeleteAFolderBesideAddedShards(String path) throws IOException {
        Path log = write("runs/old/log.txt");
        write("runs/older/a.bin");
        link("loop", "loop");
        add("other", path);

        delete("runs/old", job("other", "base", false));

        assertThat(log).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "kind: verify\nverify: {run: '%s/parent'}",
                "kind: sft\nmodel: {init: '%s/parent@7'}\ndata: {train: [{path: /rows}]}\ntrain: {global_batch: 8}",
                "kind: sft\nfork: {run: '%s/parent', step: 7}\nmodel: {init: /base}\ndata: {train: [{path: /rows}]}\ntrain: {global_batch: 8}",
                "kind: sft\nmodel: {init: /base}\ndata: {train: [{path: /rows}], validation: [{path: '%s/picked'}]}\ntrain: {global_batch: 8}"
            })
    void shouldRefuseWhileAQueuedJobWillReplayOrValidateOnTheShards(String recipe) throws IOException {
        write("run/more/a.bin");
        link("picked/a.bin", "../run/more/a.bin");
        add("parent", "run/more");
        JobFolder queued = new JobFolder(
                new JobId("sft-0003"), temp.resolve("new"), recipe.formatted(temp), RunKind.SFT, false, false);

        assertThatThrownBy(() -> delete("run", job("parent", "base", true), queued))
                .hasMessageStartingWith("job sft-0003 needs");
    }

    @Test
    void shouldKeepTheShardsThatWereAddedToTheJobItself() throws IOException {
        Path shard = write("run/more/a.bin");
        write("run/checkpoints/part");
        add("run", "run/more");

        delete("run");

        assertThat(Disk.list(temp.resolve("run"))).containsExactly(shard.getParent());
    }

    @Test
    void shouldNameTheUsersFilesThatOnlyACopyHas() throws IOException {
        assertThat(delete("run")).as("without a folder").containsExactly("own/data.jsonl");

        write("run/checkpoints/part");
        add("run", "run/more");
        assertThat(delete("run")).containsExactly("own/data.jsonl", "more");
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
