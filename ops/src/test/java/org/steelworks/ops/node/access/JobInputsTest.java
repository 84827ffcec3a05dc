package org.steelworks.ops.node.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.core.job.JobInputs;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.ops.cli.TinyModel;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.remote.hub.HubSettings;

/**
 * Tests access control for a job's inputs, which are authorized at submission and checked again when the job starts.
 */
class JobInputsTest {
    private static final JobOwner ADA = new JobOwner("ada", 0, 0, "1", true);
    private static final String UNLISTED = "not among the job's checked inputs";

    @TempDir
    Path root;

    @TempDir
    Path outside;

    private AccessControl access;
    private Path base;
    private Path dir;

    @BeforeEach
    void setUp() throws IOException {
        Config config = ConfigFactory.parseMap(Map.of(
                        AccessSettings.READ_ROOTS,
                        List.of(root.toString()),
                        AccessSettings.S3_READ_PREFIXES,
                        List.of("s3://corpus/open/"),
                        AccessSettings.HUB_MODELS,
                        List.of("acme/*")))
                .withFallback(ConfigFactory.load());
        HubSettings hub = new HubSettings(
                Map.of("HF_HOME", outside.resolve("hf").toString(), "HF_HUB_OFFLINE", "1"), Duration.ZERO);
        access = new AccessControl(
                AccessSettings.from(config, outside.resolve("node"), outside.resolve("node/jobs")),
                hub,
                ChildTasks.IN_PROCESS);
        base = write("base/config.json", "{}").getParent();
        dir = outside.resolve("node/jobs/job");
    }

    @Test
    void aJobReachesOnlyListedPrefixes() throws IOException {
        String recipe =
                "kind: sft\nmodel: {init: 's3://corpus/open/base'}\ndata: {train: [{path: 's3://corpus/open/rows'}]}\ntrain: {global_batch: 1}\n";
        JobInputs inputs = submit(recipe);
        assertThat(inputs.reads()).containsExactly("s3://corpus/open/base", "s3://corpus/open/rows");
        assertThat(start(recipe, inputs)).isEqualTo(inputs);
        assertThatThrownBy(() -> start(recipe.replace("/rows", "/rows2"), inputs))
                .hasMessageContaining(UNLISTED);

        for (String url : inputs.reads()) {
            for (String other : List.of(
                    "s3://corpus/open2",
                    "s3://corpus",
                    "s3://other/open",
                    S3Cache.fromEnvironment().toLocalPath(url))) {
                assertThatThrownBy(() -> submit(recipe.replace(url, other)))
                        .hasMessageContaining("may not read " + other);
            }
        }
        assertThatThrownBy(() -> submit(recipe.replace("/rows", "/../rows"))).hasMessageContaining("'..'");
        Path run = write("run/recipe.resolved.yaml", recipe.replace("open/rows", "closed"))
                .getParent();
        assertThatThrownBy(() -> submit(recipe + "fork: {run: " + run + ", step: 1}"))
                .hasMessageContaining("may not read s3://corpus/closed");
    }

    @Test
    void aMirrorNeedsAWritePrefix() {
        assertThatThrownBy(() -> submit(
                        "kind: sft\nmodel: {init: acme/base}\ndata: {train: [{path: rows}]}\ntrain: {global_batch: 1}\n"
                                + "checkpoint: {mirror: 's3://corpus/open/run'}"))
                .hasMessageContainingAll("checkpoint.mirror", "may not write to s3://corpus/open/run");
    }

    @Test
    void aBaseIsNeverTakenFromTheWorkingFolder() throws IOException {
        assertThat(Path.of("src")).isDirectory();
        for (String name : List.of("./src", "./absent")) {
            String recipe = sft(adapter(name));
            assertThatThrownBy(() -> submit(recipe)).hasMessageContaining("there is no " + root);
            write("adapter/" + name, "a file with the name of the base");
            assertThatThrownBy(() -> submit(recipe)).hasMessageContaining("is not a folder at " + root);
        }
    }

    @Test
    void aDeletedBaseIsNotReplacedByOneInTheWorkingFolder() throws IOException {
        String recipe = sft(adapter("./src"));
        Path localBase = Files.createDirectory(root.resolve("adapter/src"));
        JobInputs inputs = submit(recipe);
        Files.delete(localBase);
        assertThatThrownBy(() -> start(recipe, inputs)).hasMessageContaining("is not a folder at " + localBase);
    }

    @Test
    void aJobStartsOnlyWithTheBaseThatWasListed() throws IOException {
        String recipe = sft(adapter("../base"));
        JobInputs inputs = submit(recipe);
        assertThat(inputs.reads()).containsExactly(root + "/adapter", root + "/base", root + "/rows");
        assertThat(start(recipe, inputs)).isEqualTo(inputs);

        for (String other : List.of(outside.toString(), root + "/base2", "acme/other")) {
            adapter(other);
            assertThatThrownBy(() -> start(recipe, inputs)).hasMessageContainingAll("model.init", other, UNLISTED);
        }
    }

    @Test
    void aLinkThatAppearsAfterTheSubmitMustStayInTheRoots() throws IOException {
        JobInputs inputs = submit(sft(base));
        Files.createSymbolicLink(root.resolve("rows"), write("blob", ""));
        start(sft(base), inputs);
        Files.createSymbolicLink(base.resolve("model.safetensors"), outside.resolve("weights"));
        assertThatThrownBy(() -> start(sft(base), inputs)).hasMessageContaining("leads out of the allowed folders");
    }

    @Test
    void aRunCanBeForkedAfterItsStartingModelIsDeleted() throws IOException {
        Path run = write("run/recipe.resolved.yaml", sft(base)).getParent();
        write("run/ledger.jsonl", "{}");
        Disk.delete(base);
        String fork = sft(base).replace("kind: sft", "kind: sft\nfork: {run: " + run + ", step: 1}");

        assertThat(start(fork, submit(fork)).reads()).contains(run.toString());
        assertThatThrownBy(() -> submit(sft(base))).hasMessageContaining("there is no " + base);
    }

    @Test
    void aJobResumesAfterTheRunOfItsStartingStepIsDeleted() throws IOException {
        Path run = write("run/recipe.resolved.yaml", sft(base)).getParent();
        JobInputs inputs = submit(sft(run + "@1"));
        Disk.delete(run);

        assertThat(start(sft(run + "@1"), inputs).reads()).doesNotContain(base.toString());
    }

    @Test
    void aRunThatHasBegunDoesNotDependOnItsOriginals() throws IOException {
        Path parent = write("run/recipe.resolved.yaml", sft(base));
        String recipe = sft(adapter("../base")) + "fork: {run: " + parent.getParent() + "}";
        JobInputs inputs = submit(recipe);
        Files.copy(TinyModel.write(dir.resolve("start")).resolve("config.json"), dir.resolve(RunInputCopies.CONFIG));
        write(dir + "/recipe.resolved.yaml", recipe);
        write(dir + "/examples/rows.json", "{}");
        write(dir + "/ledger.jsonl", "{}\n");

        adapter(outside.toString());
        Files.writeString(parent, sft(outside));
        assertThat(start(recipe, inputs).reads()).containsExactly(root + "/rows");
    }

    @Test
    void aHubModelMayBePinnedAfterTheCheck() throws IOException {
        assertThat(start(sft("acme/tiny@" + "a".repeat(40)), submit(sft("acme/tiny")))
                        .hubModels())
                .containsExactly("acme/tiny");
    }

    @Test
    void aStageMayUseItsPipelinesInputsAndResults() throws IOException {
        JobInputs inputs = submit("{kind: pipeline, stages: [" + write("stage.yaml", sft(base)) + "]}")
                .with(dir);
        Path first = Files.createDirectories(dir.resolve("1-sft"));
        dir = dir.resolve("2-sft");
        start(sft(base), inputs);
        start(sft(first), inputs);
        assertThatThrownBy(() -> start(sft(outside), inputs)).hasMessageContaining(UNLISTED);
    }

    @Test
    void aForkDoesNotRunAProgramThatItsParentNamesAfterTheSubmit() throws IOException {
        Path parent = write("run/recipe.resolved.yaml", sft(base));
        String fork = sft(base) + "fork: {run: " + parent.getParent() + "}";
        JobInputs inputs = submit(fork);
        Files.writeString(parent, sft(base).replace("kind: sft", "kind: grpo") + "grpo: {reward: {command: [judge]}}");
        assertThatThrownBy(() -> start(fork, inputs)).hasMessageContainingAll("[judge]", UNLISTED);
    }

    @Test
    void aLoraRunWithoutACheckpointLeadsToItsHubBase() throws IOException {
        Path run = write("run/recipe.resolved.yaml", sft("acme/tiny") + "lora: {rank: 2}")
                .getParent();
        assertThat(submit(sft(run)).hubModels()).containsExactly("acme/tiny");
    }

    private JobInputs submit(String recipe) {
        return access.of(ADA, List.of())
                .requireRecipe(recipe, "recipe", root, null)
                .inputs();
    }

    private JobInputs start(String recipe, JobInputs inputs) throws IOException {
        return ChildTasks.IN_PROCESS.run(access.startCheck(recipe, dir, ADA, inputs));
    }

    private String sft(Object model) {
        return "kind: sft\nmodel: {init: '%s'}\ndata: {train: [{path: '%s/rows'}]}\ntrain: {global_batch: 8}\n"
                .formatted(model, root);
    }

    private Path adapter(String baseName) throws IOException {
        String config = "{\"peft_type\": \"LORA\", \"r\": 1, \"lora_alpha\": 1, \"base_model_name_or_path\": \"%s\"}";
        return write("adapter/adapter_config.json", config.formatted(baseName)).getParent();
    }

    private Path write(String name, String text) throws IOException {
        Path file = root.resolve(name).normalize();
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }
}
