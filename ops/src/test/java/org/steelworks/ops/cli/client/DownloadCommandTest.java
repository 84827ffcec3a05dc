package org.steelworks.ops.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FaultyRelay;
import org.steelworks.ops.cli.FaultyRelay.Fault;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.TinyLora;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.node.http.RunningServer;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.start.RunLicence;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.ops.testkit.RandomFiles;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.ops.transfer.download.DownloadProtocol;

/** Tests {@code steel download} against a server with fake runs. Each test writes the job's output files itself. */
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DownloadCommandTest {
    /** A byte offset in the archive's second block. */
    private static final long FAULT_OFFSET = 560_000;

    private static final String EVAL = "kind: eval\neval: {model: model, tasks: [gsm8k], data: data}\n";

    private final List<RunRequest> started = new ArrayList<>();

    private RunningServer server;
    private Path clientDir;
    private Path out;

    @BeforeAll
    void start(@TempDir Path node) throws Exception {
        server = new RunningServer(node);
        server.scheduler.tell(new JobScheduler.WorkersCounted(Map.of(DeviceKind.ANY, 50)));
        TinyModel.write(node.resolve("model"));
    }

    @AfterAll
    void stop() {
        server.close();
    }

    @BeforeEach
    void chooseFolder(@TempDir Path folder) throws IOException {
        clientDir = Files.createDirectory(folder.resolve("laptop"));
        out = clientDir.resolve("我的 model");
    }

    /** The scheduler runs only so many jobs at once. */
    @AfterEach
    void endJobs() {
        started.forEach(this::finish);
        started.clear();
    }

    private CliRun steelAt(String url, Path token, Object... arguments) {
        List<Object> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--cluster", url, "--token-file", token));
        return CliRun.of(all.toArray());
    }

    private CliRun steel(Object... arguments) {
        return steelAt(server.url(), server.tokens.tokenFile(), arguments);
    }

    private CliRun download(RunRequest run) {
        return steel("download", run.job(), "--out", out);
    }

    private CliRun download(RunRequest run, FaultyRelay relay) {
        return steelAt(relay.url(), server.tokens.tokenFile(), "download", run.job(), "--out", out);
    }

    /** The job's owner is the token named ada. */
    private RunRequest submit(String recipe) throws Exception {
        JobAnswer answer = AskPattern.<JobScheduler.Command, JobAnswer>ask(
                        server.scheduler,
                        replyTo -> new JobScheduler.Submit(
                                null,
                                recipe,
                                "recipe",
                                server.folder.toString(),
                                null,
                                null,
                                0,
                                new JobOwner("ada", 0, 0),
                                replyTo),
                        Duration.ofSeconds(20),
                        server.system().scheduler())
                .toCompletableFuture()
                .get();
        assertThat(answer).isInstanceOf(JobAnswer.Accepted.class);
        RunRequest run = server.nextRun();
        started.add(run);
        Files.createDirectories(run.dir());
        return run;
    }

    private RunRequest submitWithCheckpoints(long... steps) throws Exception {
        RunRequest run = submit(RunningServer.RECIPE);
        writeWideModel(run.dir().resolve("model"));
        TinyModel.writeCheckpoints(run.dir(), steps);
        return run;
    }

    @Test
    void shouldIncludeTheMergedAdaptersOfAQloraRun() throws Exception {
        RunRequest run = submitQlora();
        Path exported = clientDir.resolve("exported");
        Steel.ok("export", run.dir(), "--out", exported);

        assertThat(download(run).exitCode()).isZero();

        assertThat(out.resolve(MergedAdapterFile.FILE))
                .hasSameBinaryContentAs(exported.resolve(MergedAdapterFile.FILE));
    }

    private RunRequest submitQlora() throws Exception {
        RunRequest run = submit(RunningServer.RECIPE);
        TinyLora.writeRun(run.dir(), TinyModel.write(run.dir().resolve("start")), 1, LoraSpec.BaseFormat.NF4);
        return run;
    }

    @ParameterizedTest
    @ValueSource(strings = {"float32", "bfloat16"})
    void shouldEqualTheExportOfAnAdapter(String dtype) throws Exception {
        RunRequest run = submitQlora();

        CliRun download = steel("download", run.job(), "--out", out, "--adapter", "--dtype", dtype);

        assertDownloaded(download, exportDigests(run.dir(), "--adapter", "--dtype", dtype));
        assertThat(out.resolve("adapter_model.safetensors")).exists();
    }

    /** The short form is {@link #shouldResumeAGgufFileAndKeepAnotherModelfile}, with one type. */
    @Test
    @Tag("long")
    void shouldEqualTheGgufExportOfEveryType() throws Exception {
        RunRequest run = submitQlora();
        Path exported = clientDir.resolveSibling("exported");

        // f16 and bf16 have one size, and the cluster still has the first open when the second is asked for.
        for (String dtype : List.of("f32", "f16", "bf16", "q8_0", "q4_k_m")) {
            String file = dtype + "/我的 model.gguf";
            Steel.ok("export", run.dir(), "--out", exported.resolve(file), "--format=gguf", "--dtype", dtype);
            CliRun download =
                    steel("download", run.job(), "--out", clientDir.resolve(file), "--format=gguf", "--dtype", dtype);
            assertThat(download.exitCode()).as(download.err()).isZero();
        }

        assertThat(digests(clientDir)).hasSize(10).isEqualTo(digests(exported));
        assertThat(clientDir.resolve("f32").toFile().list()).hasSize(2);
    }

    @Test
    void shouldResumeAGgufFileAndKeepAnotherModelfile() throws Exception {
        RunRequest run = submitWithCheckpoints(10);
        RunTokenizer.copy(TinyModel.tokenizer(), run.dir());
        Path exported = clientDir.resolveSibling("exported");
        write(exported.resolve("Modelfile"), "mine");
        write(clientDir.resolve("Modelfile"), "mine");
        Steel.ok("export", run.dir(), "--out", exported.resolve("m.gguf"), "--format=gguf");
        Path file = clientDir.resolve("m.gguf");

        try (FaultyRelay relay = new FaultyRelay(server.url(), Fault.CUT, FAULT_OFFSET, 1, () -> null)) {
            CliRun download = steelAt(
                    relay.url(), server.tokens.tokenFile(), "download", run.job(), "--out", file, "--format=gguf");
            assertThat(download.err()).contains("the download resumes", "m.gguf.Modelfile for ollama create");
        }

        assertThat(digests(clientDir)).hasSize(3).isEqualTo(digests(exported));
        assertThat(steel("download", run.job(), "--out", file, "--format=gguf").err())
                .contains("already exists");
    }

    @Test
    void shouldRefuseAFormThatTheJobDoesNotHave() throws Exception {
        RunRequest run = submitWithCheckpoints(10);
        RunRequest evaluation = submit(EVAL);

        assertRefused(steel("download", run.job(), "--out", out, "--adapter"), "is not a LoRA run");
        assertRefused(steel("download", run.job(), "--out", out, "--format=gguf"), "needs a tokenizer");
        assertRefused(steel("download", run.job(), "--out", out, "--format=gguf", "--adapter"), "the merged model");
        assertRefused(steel("download", run.job(), "--out", out, "--dtype=q8_0"), "float32 or bfloat16");
        assertRefused(steel("download", run.job(), "--out", out, "--step=last"), "the number of a step, or best");
        for (String option : List.of("--adapter", "--format=gguf", "--step=best")) {
            assertRefused(steel("download", evaluation.job(), "--out", out, option), "only a training job");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "format=onnx",
                "adapter=yes",
                "dtype=q8_0",
                "file=a.gguf",
                "format=gguf&adapter=true",
                "format=gguf&dtype=q2",
                "format=gguf&file=a/b",
                "format=gguf&file=.."
            })
    void shouldRefuseAnInvalidFormInTheApi(String query) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(server.url() + "/api/v1/jobs/pretrain-9999/download?" + query))
                .header("Authorization", "Bearer " + server.admin)
                .build();

        HttpResponse<String> response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(response.body()).contains("query parameter");
    }

    @Test
    void shouldRefuseTheMergedModelOfAClusterThatIgnoresTheForm() throws Exception {
        HttpServer earlier = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        earlier.createContext("/", exchange -> {
            try (exchange) {
                byte[] job = "{\"state\": \"succeeded\"}".getBytes(StandardCharsets.UTF_8);
                exchange.getResponseHeaders().add("X-Archive-Version", "ab");
                exchange.getResponseHeaders().add("X-Archive-Bytes", "1024");
                exchange.sendResponseHeaders(200, job.length);
                exchange.getResponseBody().write(job);
            }
        });
        earlier.start();
        try {
            String url = "http://127.0.0.1:" + earlier.getAddress().getPort();
            for (String option : List.of("--adapter", "--format=gguf")) {
                assertRefused(
                        steelAt(url, server.tokens.tokenFile(), "download", "sft-0001", "--out", out, option),
                        "the cluster has an earlier release");
            }
        } finally {
            earlier.stop(0);
        }
    }

    @Test
    void shouldTakeTheBestStepThatHasAUsableCheckpoint() throws Exception {
        RunRequest run = submitWithCheckpoints(10, 20, 30);
        assertBestStep(run, 30, "no usable checkpoint has a validation");

        write(run.dir().resolve("metrics.jsonl"), """
                {"step":10,"validation_loss":2.5}
                {"step":15,"validation_loss":1.0}
                {"step":20,"validation_loss":2.0}
                {"step":30,"validation_loss":null}
                """);
        assertBestStep(run, 20, "step 15 has the best validation, but no checkpoint");

        Files.delete(run.dir().resolve("checkpoints/step-00000020/buckets-node-w0.safetensors"));
        assertBestStep(run, 10, "step 20 has a better validation, but cannot be used");
    }

    private void assertBestStep(RunRequest run, int step, String note) throws IOException {
        CliRun download = steel("download", run.job(), "--out", out, "--step", "best");

        assertDownloaded(download, exportDigests(run.dir().resolve("checkpoints/step-000000" + step)));
        assertThat(download.err()).contains("the model of step " + step, note);
        new DirectoryStore(clientDir).delete(out.getFileName().toString());
    }

    @Test
    void shouldIncludeTheLicenceSavedWithTheRun() throws Exception {
        RunRequest run = submitWithCheckpoints(1);
        Path licenceDir = Files.createDirectory(run.dir().resolve(RunLicence.FOLDER));
        Files.writeString(licenceDir.resolve("README.md"), "---\nlicense: other\n---\n");
        Files.writeString(licenceDir.resolve("LICENSE"), "Research only.");

        assertThat(download(run).exitCode()).isZero();
        assertThat(out.resolve("LICENSE")).hasContent("Research only.");
        assertThat(out.resolve("README.md")).content().startsWith("---\nlicense: other\n");
    }

    @Test
    void shouldDownloadTheCheckpointOfAStep() throws Exception {
        RunRequest run = submitWithCheckpoints(10, 20);

        assertThat(steel("download", run.job(), "--out", out, "--step", 15).err())
                .contains("has no checkpoint of step 15");
        assertThat(out).doesNotExist();
        assertThat(steel("download", run.job(), "--out", out, "--step", 10).exitCode())
                .isZero();
        assertThat(out.resolve("README.md")).content().contains("- step 10 of recipe");
    }

    @Test
    void shouldHandOutADoubtfulModelOnlyOnRequest() throws Exception {
        RunRequest run = submitWithCheckpoints(10);
        Files.writeString(run.dir().resolve(AuditFile.FILE), """
                {"unchecked": [], "unverified": [], "faulty": [], "superseded": [],
                 "disputed": [{"worker": "n/w0", "from": 3, "to": 10}]}
                """);

        CliRun refused = download(run);
        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(refused.err()).contains("is doubtful", "steel resume " + run.job(), "--allow-doubtful");
        assertThat(out).doesNotExist();

        CliRun download = steel("download", run.job(), "--out", out, "--allow-doubtful");

        assertThat(download.exitCode()).isZero();
        assertThat(download.err()).contains("is doubtful", "steel resume " + run.job());
        assertThat(out.resolve("README.md")).content().contains("- trust: doubtful", "after step 2");
    }

    /** A model of about 9 MB, which is more than the server reads ahead of the client. */
    private void writeWideModel(Path folder) throws IOException {
        ObjectNode config = (ObjectNode) new ObjectMapper()
                .readTree(TinyModel.golden("raw_raw/config.json").toFile());
        Path configFile = write(
                clientDir.resolveSibling("shape/config.json"),
                config.put("vocab_size", 16_384).toString());
        ModelCard card = new ModelCard("wide", List.of(), List.of());
        new ModelExport(new ModelExport.Settings(DType.F32, ModelExport.DEFAULT_SHARD_BYTES, null, card))
                .export(
                        ModelImport.readSpec(configFile.getParent()),
                        (parameter, first, weights) -> {
                            for (long i = first; weights.hasRemaining(); i++) {
                                weights.putFloat(parameter.name().length() + i * 1e-3f);
                            }
                        },
                        folder);
    }

    private void finish(RunRequest run) {
        run.replyTo().tell(new RunUpdate.Finished(200));
        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(10))
                .until(() -> server.job(run.job()).state().ended());
    }

    private Map<String, String> exportDigests(Path run, String... options) throws IOException {
        Path folder = Files.createTempDirectory(clientDir.getParent(), "export").resolve(out.getFileName());
        CliRun export = CliRun.of(Stream.concat(Stream.of("export", run, "--out", folder), Stream.of(options))
                .toArray());
        assertThat(export.exitCode()).as(export.err()).isZero();
        return digests(folder);
    }

    private static Map<String, String> digests(Path folder) throws IOException {
        Map<String, String> digests = new TreeMap<>();
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                digests.put(
                        folder.relativize(file).toString(),
                        Digest128.of(ByteBuffer.wrap(Files.readAllBytes(file))).hex());
            }
        }
        return digests;
    }

    private void assertDownloaded(CliRun download, Map<String, String> expected) throws IOException {
        assertThat(download.exitCode()).as(download.err()).isZero();
        assertThat(digests(out)).isEqualTo(expected);
        assertThat(clientDir.toFile().list()).containsExactly(out.getFileName().toString());
    }

    private void assertRefused(CliRun download, String message) {
        assertThat(download.exitCode()).isNotZero();
        assertThat(download.err()).contains(message);
        assertThat(clientDir).isEmptyDirectory();
    }

    private static Path write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }

    @Test
    void shouldEqualTheExportOfARunningJobWithoutATokenizer() throws Exception {
        RunRequest run = submitWithCheckpoints(10, 20);
        Map<String, String> onNode = digests(run.dir());
        CliRun download = download(run);
        assertDownloaded(download, exportDigests(run.dir()));
        assertThat(Files.mismatch(out.resolve("model.safetensors"), run.dir().resolve("model/model.safetensors")))
                .as("the checkpoint holds this model, which has more than sixteen blocks")
                .isEqualTo(-1);
        assertThat(download.err()).contains("step 20", "has no tokenizer", "has not finished");
        assertThat(download.out().strip()).isEqualTo(out.toString());
        assertThat(digests(run.dir())).isEqualTo(onNode);

        Files.writeString(out.resolve("config.json"), "mine");
        assertThat(download(run).err()).contains("already exists");
        assertThat(out.resolve("config.json")).hasContent("mine");
    }

    @Test
    void shouldWaitForCompletionAndMatchTheBfloat16Export() throws Exception {
        RunRequest run = submit(RunningServer.RECIPE);
        assertRefused(download(run), "has no checkpoint yet");
        CompletableFuture<CliRun> waiting = CompletableFuture.supplyAsync(
                () -> steel("download", run.job(), "--out", out, "--wait", "--dtype", "bfloat16"),
                Thread.ofPlatform().daemon()::start);
        TinyModel.writeRun(run.dir(), 200);
        RunTokenizer.copy(TinyModel.tokenizer(), run.dir());
        assertThat(waiting).isNotDone();
        finish(run);
        assertDownloaded(waiting.get(), exportDigests(run.dir(), "--dtype", "bfloat16"));
        assertThat(out.resolve("vocab.json")).exists();
    }

    @Test
    void shouldFailIfTheAwaitedJobFailed() throws Exception {
        RunRequest run = submitWithCheckpoints(10);
        run.replyTo().tell(new RunUpdate.Failed(12, "the disk is full"));
        assertRefused(steel("download", run.job(), "--out", out, "--wait"), "failed: the disk is full");
    }

    @Test
    void shouldServeOnlyTheOwnerAndOperators() throws Exception {
        Path owner = token("submitter", "ada");
        RunRequest run = submitWithCheckpoints(10);
        for (Path unauthorizedToken : List.of(token("submitter", "bob"), token("viewer", "eve"))) {
            CliRun download = steelAt(server.url(), unauthorizedToken, "download", run.job(), "--out", out);
            assertRefused(download, "STEEL-3003");
            assertThat(download.exitCode()).isEqualTo(CommandFailure.UNAUTHORISED);
        }
        for (Path allowed : List.of(owner, token("operator", "olga"))) {
            CliRun download = steelAt(server.url(), allowed, "download", run.job(), "--out", out);
            assertThat(download.exitCode()).as(download.err()).isZero();
            new DirectoryStore(clientDir).delete(out.getFileName().toString());
        }
    }

    private Path token(String role, String name) throws IOException {
        return Files.writeString(
                clientDir.resolveSibling(name),
                steel("token", "create", "--role", role, "--name", name).out());
    }

    @Test
    void shouldResumeAfterTheConnectionBrokeAndTheRunDeletedTheCheckpoint() throws Exception {
        RunRequest run = submitWithCheckpoints(10);
        Map<String, String> expected = exportDigests(run.dir());
        try (FaultyRelay relay = new FaultyRelay(server.url(), Fault.CUT, FAULT_OFFSET, 1, () -> {
            TinyModel.writeCheckpoints(run.dir(), 20);
            new DirectoryStore(run.dir()).delete("checkpoints/step-00000010");
            return null;
        })) {
            CliRun download = download(run, relay);
            assertDownloaded(download, expected);
            assertThat(download.err()).contains("the download resumes").doesNotContain("Starting again");
            assertThat(relay.relayedBytes()).isLessThan(Files.size(out.resolve("model.safetensors")) + 100_000);
        }
    }

    @Test
    void shouldRetryACorruptBlockAndFailOnPersistentCorruption() throws Exception {
        RunRequest run = submitWithCheckpoints(10);
        try (FaultyRelay relay = new FaultyRelay(server.url(), Fault.FLIP, 100_000, 99, () -> null)) {
            assertRefused(download(run, relay), "arrived damaged 3 times");
        }
        try (FaultyRelay relay = new FaultyRelay(server.url(), Fault.FLIP, FAULT_OFFSET, 1, () -> null)) {
            CliRun download = download(run, relay);
            assertDownloaded(download, exportDigests(run.dir()));
            assertThat(download.err()).contains("byte 524288 arrived damaged");
        }
    }

    @Test
    void shouldSkipACheckpointWithDamagedWeightsAsExportDoes() throws Exception {
        RunRequest run = submitWithCheckpoints(10, 20);
        Path file = run.dir().resolve("checkpoints/step-00000020/buckets-node-w0.safetensors");
        byte[] bytes = Files.readAllBytes(file);
        for (int i = bytes.length / 8; i < bytes.length; i += 1000) {
            bytes[i] ^= 4;
        }
        Files.write(file, bytes);
        CliRun download = download(run);
        assertDownloaded(download, exportDigests(run.dir()));
        assertThat(download.err()).contains("step 20 was skipped", "the model of step 10");
    }

    @Test
    void shouldReadNothingThroughLinksOrOutsideTheJobsFolder() throws Exception {
        Path marker = write(clientDir.resolveSibling("private/marker"), "not for the owner");
        RunRequest run = submitWithCheckpoints(10);
        RunTokenizer.copy(TinyModel.tokenizer(), run.dir());
        for (String name : List.of(
                "tokenizer/chat_template.jinja", "examples", "recipe.resolved.yaml", "checkpoints/step-00000011")) {
            Path link = Files.createSymbolicLink(run.dir().resolve(name), marker);
            CliRun download = download(run);
            assertRefused(download, name + " is a symbolic link");
            assertThat(download.err()).doesNotContain("not for the owner");
            Files.delete(link);
        }
        Path elsewhere =
                TinyModel.writeRun(clientDir.resolveSibling("other"), 30).resolve("checkpoints");
        write(run.dir().resolve("recipe.resolved.yaml"), "checkpoint: {dir: " + elsewhere + "}");
        assertRefused(download(run), "is outside the job's folder");
    }

    @Test
    void shouldFetchOnlyTheResultsOfAnEvaluation() throws Exception {
        RunRequest run = submit(EVAL);
        String samples = "模型/samples_" + "long".repeat(30) + ".jsonl";
        write(run.dir().resolve("results/" + samples), "");
        write(run.dir().resolve("results/模型/results_1.json"), "{}");
        Map<String, String> expected = digests(run.dir().resolve("results"));
        write(run.dir().resolve("results/token"), "was here before the job");
        write(run.dir().resolve("token"), "was here before the job");
        assertRefused(download(run), "has no results yet");
        finish(run);
        assertDownloaded(download(run), expected);
    }

    @Test
    void shouldFetchTheDocumentsOfAPrepareJob() throws Exception {
        Path input = write(
                clientDir.resolveSibling("stories.jsonl"), "{\"text\": \"Once upon a time there was a mill.\"}\n");
        String recipe = "kind: prepare\nprepare: {in: [" + input + "], recipe: steel-text-corrected}\n";
        RunRequest run = submit(recipe);
        CliRun prepare =
                CliRun.of("prepare", write(clientDir.resolveSibling("clean.yaml"), recipe), "--out", run.dir());
        assertThat(prepare.exitCode()).as(prepare.err()).isZero();
        finish(run);
        Map<String, String> expected = digests(run.dir());
        expected.keySet()
                .retainAll(List.of("stories.jsonl", "quarantine.jsonl", "report.json", "report.html", "trace.jsonl"));
        assertThat(expected).containsKeys("stories.jsonl", "report.json");
        assertDownloaded(download(run), expected);
    }

    @Test
    void shouldStreamAPipelinesStagesAsAnArchiveThatTarUnpacks() throws Exception {
        RunRequest run = submit("""
                kind: pipeline
                stages:
                  - kind: sft
                    model: {init: model}
                    data: {train: [{path: chat.jsonl}], template: qwen}
                    train: {steps: 5, global_batch: 4, micro_batch: 2}
                  - {kind: eval, eval: {tasks: [gsm8k], data: data}}
                """);
        TinyModel.writeRun(run.dir().resolve("1-sft"), 5);
        write(run.dir().resolve("2-eval/results/m/results_1.json"), "{}");
        finish(run);
        Path tar = clientDir.resolve("job.tar");
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(server.url() + "/api/v1/jobs/" + run.job() + "/download"))
                .header("Authorization", "Bearer " + server.admin)
                .build();
        HttpClient client = HttpClient.newHttpClient();
        HttpResponse<byte[]> response;
        // The status is 202 if the export takes more than a few seconds. The node holds each request for that time.
        do {
            response = client.send(request, HttpResponse.BodyHandlers.ofByteArray());
        } while (response.statusCode() == 202);
        assertThat(response.statusCode()).isEqualTo(200);
        Files.write(tar, response.body());
        Process unpack = new ProcessBuilder("tar", "-xf", tar.toString(), "-C", clientDir.toString())
                .redirectErrorStream(true)
                .start();
        assertThat(unpack.getInputStream()).isEmpty();
        assertThat(unpack.waitFor()).isZero();
        Path job = clientDir.resolve(run.job().value());
        assertThat(digests(job.resolve("1-sft")))
                .isEqualTo(exportDigests(
                        run.dir().resolve("1-sft"), "--name", run.job().value()));
        assertThat(job.resolve("2-eval/m/results_1.json")).hasContent("{}");
    }

    @ParameterizedTest
    // The archive ends inside a block, at its end, and with an end marker that spans two blocks.
    @ValueSource(ints = {1001, -1536, -1024})
    void shouldResumeInALateBlockAndDeliverEveryByte(int remainder) throws Exception {
        int block = DownloadProtocol.BLOCK_BYTES;
        RunRequest run = submit(EVAL);
        Path results = run.dir().resolve("results");
        // The second file's header is the first record of a block. The rest needs three rounds of prefetching.
        RandomFiles.write(results.resolve("m/results_1.json"), 3 * block - 512);
        RandomFiles.write(results.resolve("m/samples_1.jsonl"), 14 * block + remainder);
        finish(run);

        try (FaultyRelay relay = new FaultyRelay(server.url(), Fault.CUT, 3L * block + 100_000, 1, () -> null)) {
            CliRun download = download(run, relay);

            assertThat(download.exitCode()).as(download.err()).isZero();
            assertThat(download.err()).contains("the download resumes").doesNotContain("damaged");
            assertThat(relay.relayedBytes()).isLessThan(18L * block);
        }
        RandomFiles.assertSameFiles(out, results);
    }
}
