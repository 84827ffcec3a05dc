package org.steelworks.ops.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.device.Finding;
import org.steelworks.core.device.Participant;
import org.steelworks.core.device.Trust;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.eval.result.ResultFiles;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.scores.EvalTrust;
import org.steelworks.ops.run.trust.ModelTrust;
import org.steelworks.ops.testkit.TinyModel;

/** Tests that the commands which read a run's folder tell its state. Step 10 is audited, and step 20 is disputed. */
class TrustCommandsTest {
    static final String DISPUTED = """
            {"last_clean_step": 10, "unchecked": [], "unverified": [], "faulty": [], "superseded": [],
             "disputed": [{"worker": "n/w0", "from": 11, "to": 20}]}
            """;
    private static final String CLEAN = "step-00000010";

    @TempDir
    private Path folder;

    private Path run;

    @BeforeEach
    void writeRun() throws IOException {
        run = TinyModel.writeRun(folder.resolve("run"), 10, 20);
        Files.writeString(
                run.resolve(RunFolder.RECIPE),
                "# recipe digest recipe-a\nkind: pretrain\nmodel: {config: model/config.json}\n"
                        + "data: {train: [{path: /gone}]}\ntrain: {steps: 20, global_batch: 8}\n");
        Files.writeString(run.resolve(AuditFile.FILE), DISPUTED);
    }

    private static CliRun steel(Object... arguments) {
        CliRun result = CliRun.of(arguments);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result;
    }

    private Path checkpoint(String name) {
        return run.resolve("checkpoints").resolve(name);
    }

    private Trust inheritedFrom(Path init) throws IOException {
        Path child = folder.resolve("child");
        ModelTrust.inherit(init.toString(), child);
        return AuditFile.read(child).trustAt(Long.MAX_VALUE);
    }

    @Test
    void shouldListTheStateOfEachCheckpoint() throws IOException {
        CliRun list = steel("checkpoint", "ls", run);

        assertThat(list.out()).containsPattern("10 .* audited .*\n.* 20 .* doubtful ");
        assertThat(list.err()).contains("warning: ", "after 10 may be wrong", "steel resume");
        assertThat(Mappers.JSON
                        .readTree(steel("checkpoint", "ls", run, "--json").out())
                        .findValuesAsText("last_good_step"))
                .containsExactly("null", "10");
        assertThat(steel("checkpoint", "ls", checkpoint(CLEAN)).err()).isEmpty();
    }

    @Test
    void shouldExportADoubtfulModelWithAWarningThatStaysWithIt() throws IOException {
        Path model = folder.resolve("exported");
        Path gguf = folder.resolve("model.gguf");

        assertThat(List.of(CliRun.of("export", run, "--out", model), CliRun.of("serve", run, "--port=0")))
                .allSatisfy(refused -> {
                    assertThat(refused.exitCode()).isEqualTo(1);
                    assertThat(refused.err()).contains("may be wrong", "--allow-doubtful");
                });
        assertThat(model).doesNotExist();
        assertThat(steel("export", run, "--out", model, "--tokenizer", TinyModel.tokenizer(), "--allow-doubtful")
                        .err())
                .containsOnlyOnce("is doubtful");
        assertThat(model.resolve("README.md"))
                .content()
                .contains("- trust: doubtful", "after step 10")
                .doesNotContain("n/w0");
        assertThat(steel("chat", model).err()).contains("is doubtful: its model card");
        assertThat(steel("export", model, "--format", "gguf", "--out", gguf, "--allow-doubtful")
                        .err())
                .contains("is doubtful");
        // A GGUF key is followed by the type 8 for a string, in 4 bytes, and by the string's length, in 8 bytes.
        assertThat(gguf)
                .content(StandardCharsets.ISO_8859_1)
                .contains("steelworks.trust.state\b\0\0\0\b\0\0\0\0\0\0\0doubtful");
        assertThat(inheritedFrom(model).inherited()).isTrue();
    }

    @Test
    void shouldNotWarnAboutAnAuditedOrUncheckedModel() throws IOException {
        assertThat(steel("export", checkpoint(CLEAN), "--out", folder.resolve("a"))
                        .err())
                .doesNotContain("warning");
        Files.delete(run.resolve(AuditFile.FILE));
        assertThat(steel("export", run, "--out", folder.resolve("u")).err()).doesNotContain("warning");

        assertThat(folder.resolve("a/README.md")).content().contains("- trust: audited");
        assertThat(folder.resolve("u/README.md")).content().contains("- trust: unchecked");
    }

    @Test
    void shouldStoreTheStateWithTheResultsOfAnEvaluation() throws IOException {
        Path text = Files.writeString(folder.resolve("text.jsonl"), "{\"text\": \"one two\"}\n");
        Path scores = folder.resolve("scores");

        CliRun eval = steel(
                "eval", run, "--tokenizer", TinyModel.tokenizer(), "--tasks", "bpb", "--data", text, "--out", scores);

        assertThat(eval.err()).containsOnlyOnce("is doubtful");
        ResultFiles results = ResultFiles.newest(scores);
        assertThat(results.read().at("/trust/state").asText()).isEqualTo("doubtful");
        assertThat(EvalTrust.storedWarning(List.of(results.results())).orElseThrow())
                .contains("after 10 may be wrong");
    }

    @Test
    void shouldInheritTheStateOfTheStartingStep() throws IOException {
        for (Path init : List.of(run, run.resolve("checkpoints"), checkpoint("step-00000020"), Path.of(run + "@11"))) {
            assertThat(inheritedFrom(init).inherited()).as("%s", init).isTrue();
        }
        for (Path init : List.of(checkpoint(CLEAN), Path.of(run + "@10"))) {
            assertThat(inheritedFrom(init).isDoubtful()).as("%s", init).isFalse();
        }
        inheritedFrom(run);
        assertThat(inheritedFrom(run.resolve("model")).isDoubtful())
                .as("a model from elsewhere")
                .isFalse();
    }

    @Test
    void shouldDoubtAnExportInsideARunThatWasMarkedOrRepairedLater() throws IOException {
        Path export = run.resolve("export");
        Files.delete(run.resolve(AuditFile.FILE));
        steel("export", run, "--out", export);
        assertThat(ModelTrust.warning(export)).isEmpty();

        Files.writeString(run.resolve(AuditFile.FILE), DISPUTED);
        assertThat(inheritedFrom(export).inherited()).isTrue();

        Files.writeString(run.resolve(AuditFile.FILE), """
                {"last_clean_step": 20, "superseded_generation": 1, "unchecked": [], "unverified": [], "faulty": [],
                 "superseded": [], "disputed": []}
                """);
        Files.writeString(
                run.resolve("ledger.jsonl"),
                "{\"chapter\":2,\"after_step\":0,\"supersedes\":{\"from\":1,\"to\":20},\"fingerprint\":null}\n");
        assertThat(ModelTrust.warning(run)).isEmpty();
        assertThat(ModelTrust.warning(export).orElseThrow()).contains("use the model of the repaired run");
    }

    @Test
    void shouldSayInTheCardThatAChapterReplacedTheEarlierSteps() throws IOException {
        Files.delete(run.resolve(AuditFile.FILE));
        Files.writeString(
                run.resolve("ledger.jsonl"),
                "{\"chapter\":2,\"after_step\":0,\"supersedes\":{\"from\":1,\"to\":20},\"fingerprint\":null}\n");

        steel("export", run, "--out", folder.resolve("o"));

        assertThat(folder.resolve("o/README.md")).content().contains("after step 0, and replaced any earlier results");
    }

    @Test
    void shouldDoubtACheckpointThatARepairHasSetAside() throws IOException {
        Files.delete(run.resolve(AuditFile.FILE));
        Path aside = Files.move(checkpoint("step-00000020"), checkpoint("step-00000020.doubtful"));

        assertThat(steel("checkpoint", "ls", aside).err()).contains("is doubtful: a rollback");
        assertThat(steel("export", aside, "--out", folder.resolve("o"), "--allow-doubtful")
                        .err())
                .contains("is doubtful: a rollback");
        assertThat(steel("checkpoint", "ls", run).err()).isEmpty();
    }

    @Test
    void shouldNeverTakeADamagedRecordForACleanOne() throws IOException {
        for (String text : List.of(
                "{", DISPUTED.replace("n/w0", "n/wx"), DISPUTED.replace("\"faulty\": []", "\"faulty\": [\"..\"]"))) {
            Files.writeString(run.resolve(AuditFile.FILE), text);

            assertThat(steel("checkpoint", "ls", checkpoint(CLEAN)).err())
                    .contains("is doubtful", "audits.json is damaged");
            assertThatThrownBy(() -> inheritedFrom(checkpoint(CLEAN))).hasMessageContaining("audits.json is damaged");
        }
    }

    private void auditAllSteps() throws IOException {
        DeviceHistory history = DeviceHistory.EMPTY
                .onGeneration(1, List.of(new Participant.NamedDevice("n/w0")), 0, 0, 0, 100)
                .onGeneration(
                        2,
                        List.of(new Participant.NamedDevice("n/w0"), new Participant.NamedDevice("n/w1")),
                        10,
                        1,
                        10,
                        150)
                .onCleanAudit(20, 200)
                .onEnd(20, 200);
        Files.write(
                run.resolve(AuditFile.FILE),
                Mappers.JSON
                        .copy()
                        .setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                        .writeValueAsBytes(AuditRecord.EMPTY.withDevices(history)));
    }

    private static Trust convict(Path folder) throws IOException {
        Finding finding = new Finding("n/w1", "n/w1", "finder", Reason.plain("wrong"), true, 300, 200, 0);
        return AuditFile.review(folder, List.of(finding)).orElseThrow().trust();
    }

    @Test
    void shouldTellEverywhereThatAFindingHasRevokedTheLabel() throws IOException {
        auditAllSteps();
        Path inside = run.resolve("export");
        steel("export", run, "--out", inside);
        convict(run);

        CliRun list = steel("checkpoint", "ls", run);
        CliRun export = steel("export", run, "--out", folder.resolve("model"));
        CliRun mean = steel("export", checkpoint(CLEAN), "--average-with", run, "--out", folder.resolve("mean"));

        assertThat(list.out()).containsPattern("10 .* audited .*\n.* 20 .* unchecked ");
        assertThat(List.of(list, export, mean))
                .allSatisfy(command -> assertThat(command.err())
                        .contains(
                                "is unchecked: n/w1 took part in steps 11 to 20", "steel ledger verify RUN --from 11"));
        assertThat(List.of("model", "mean"))
                .allSatisfy(name -> assertThat(folder.resolve(name + "/README.md"))
                        .content()
                        .contains("- trust: unchecked. A device that was later found faulty")
                        .doesNotContain("n/w1"));
        assertThat(inheritedFrom(inside).isRevoked()).isTrue();
        assertThat(inheritedFrom(checkpoint(CLEAN)).isRevoked()).isFalse();
        assertThat(inheritedFrom(folder.resolve("model")).reason().english()).contains("starts from step 20");
    }

    @Test
    void shouldLetAnyFindingReachARunThatStartsOrLearnsFromAnAuditedExportElsewhere() throws IOException {
        auditAllSteps();
        Path mean = folder.resolve("mean");
        steel("export", run, "--average-with", checkpoint(CLEAN), "--out", mean);
        ModelTrust.inherit(mean.toString(), folder.resolve("child"));
        ModelTrust.inheritFromTeacher(mean.toString(), folder.resolve("student"));

        for (Path child : List.of(folder.resolve("child"), folder.resolve("student"))) {
            assertThat(ModelTrust.at(child, 1).reason().is(ReasonCode.TRUST_START_UNCHECKED))
                    .isFalse();
            assertThat(convict(child).reason().is(ReasonCode.TRUST_START_UNCHECKED))
                    .isTrue();
        }
    }
}
