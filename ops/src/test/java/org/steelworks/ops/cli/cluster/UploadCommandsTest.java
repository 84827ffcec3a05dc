package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.TinyLora;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.node.http.RunningServer;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.testkit.RandomFiles;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.ops.transfer.upload.UploadReferences;
import org.steelworks.ops.transfer.upload.UploadReplicator;
import org.steelworks.ops.transfer.upload.UploadStore;
import org.steelworks.ops.transfer.upload.Uploads;

/**
 * Tests that {@code steel submit} uploads local files that the job is not allowed to read directly. Each test has its
 * own submitter token.
 */
@Timeout(120)
class UploadCommandsTest {
    private static RunningServer server;

    @TempDir
    Path folder;

    private Path token;
    private Path recipe;

    @BeforeAll
    static void start(@TempDir Path node) throws Exception {
        server = new RunningServer(node);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void write(TestInfo test) throws IOException {
        token = token(test.getDisplayName());
        recipe = writeProject("laptop");
    }

    private Path token(String name) throws IOException {
        String secret =
                ok(steelAsAdmin("token", "create", "--role", "submitter", "--name", name, "--upload-quota", "32MiB"));
        return Files.writeString(Files.createTempFile(folder, "token", ""), secret);
    }

    private Path writeProject(String name) throws IOException {
        Path dir = folder.resolve(name);
        Files.writeString(Files.createDirectories(dir.resolve("shards")).resolve("一 \"1\".bin"), "tokens");
        Files.copy(TinyModel.golden("raw_raw/config.json"), dir.resolve("tiny.json"));
        return Files.writeString(dir.resolve("job.yaml"), RunningServer.RECIPE);
    }

    private static CliRun steelAt(String url, Path token, Object... arguments) {
        return CliRun.of(Stream.concat(Stream.of(arguments), Stream.of("--cluster", url, "--token-file", token))
                .toArray());
    }

    private static CliRun steelAsAdmin(Object... arguments) {
        return steelAt(server.url(), server.tokens.tokenFile(), arguments);
    }

    private CliRun steel(Object... arguments) {
        return steelAt(server.url(), token, arguments);
    }

    private static String ok(CliRun run) {
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out().strip();
    }

    private static String recipeOf(String job) {
        JobAnswer answer = AskPattern.<JobScheduler.Command, JobAnswer>ask(
                        server.scheduler,
                        replyTo -> new JobScheduler.GetRecipe(new JobId(job), replyTo),
                        Duration.ofSeconds(20),
                        server.system().scheduler())
                .toCompletableFuture()
                .join();
        return ((JobAnswer.RecipeText) answer).text();
    }

    private static Path shardsOf(String job) {
        return Path.of(recipeOf(job).replaceFirst("(?s).*path: \"([^\"]*/shards)\".*", "$1"));
    }

    private JsonNode uploads() throws IOException {
        return new ObjectMapper().readTree(ok(steel("uploads", "ls", "--json"))).path("uploads");
    }

    @Test
    void shouldDeduplicateUploadsAndJobsByContent() throws IOException {
        CliRun first = steel("submit", recipe, "--key", "same");
        CliRun again = steel("submit", writeProject("desktop"), "--key", "same");

        assertThat(ok(again)).isEqualTo(ok(first));
        assertThat(first.err()).contains("Uploading " + recipe.resolveSibling("shards") + " (6 B)");
        assertThat(again.err()).contains("Already uploaded").doesNotContain("Uploading");
        assertThat(recipeOf(ok(first))).doesNotContain(folder.toString()).contains("/tiny.json\"");
        assertThat(shardsOf(ok(first)).resolve("一 \"1\".bin")).hasContent("tokens");

        Files.writeString(recipe.resolveSibling("shards/一 \"1\".bin"), "TOKENS");
        assertThat(steel("submit", recipe, "--key", "same").err()).contains("was used for another request");
    }

    @Test
    void shouldUploadFilesOfPipelineStagesAndOverrides() throws IOException {
        Path other = Files.writeString(
                Files.createDirectories(folder.resolve("held-out")).resolve("a.bin"), "held out");
        Path pipeline = Files.writeString(folder.resolve("all.yaml"), "kind: pipeline\nstages: [laptop/job.yaml]\n");

        String job = ok(steel("submit", pipeline, "--set", "stages.1.data.validation=[{path: " + other + "}]"));

        assertThat(recipeOf(job)).doesNotContain(folder.toString());
        assertThat(uploads().findValuesAsText("name")).containsExactlyInAnyOrder("tiny.json", "shards", "a.bin");
    }

    @Test
    void shouldLetAnAdminUsePathsWithoutUploading() {
        CliRun submitted = steelAsAdmin("submit", recipe, "--set", "data.validation=[{path: /only/on/the/cluster}]");

        assertThat(shardsOf(ok(submitted))).isEqualTo(recipe.resolveSibling("shards"));
        assertThat(recipeOf(ok(submitted))).contains("\"/only/on/the/cluster\"");
        assertThat(submitted.err()).doesNotContainIgnoringCase("upload");
        assertThat(steel("submit", recipe, "--no-upload").exitCode()).isEqualTo(CommandFailure.UNAUTHORISED);
    }

    @Test
    void hidesAnUploadFromOtherTokens() throws IOException {
        String job = ok(steel("submit", recipe));
        Path shards = shardsOf(job);
        String config = recipeOf(job).replaceFirst("(?s).*config: \"([^\"]*)\".*", "$1");
        Path eve = token("eve");

        CliRun foreignPathSubmit =
                steelAt(server.url(), eve, "submit", recipe, "--no-upload", "--set", "model.config=" + config);
        CliRun removed =
                steelAt(server.url(), eve, "uploads", "rm", shards.getParent().getFileName());
        CliRun ownUpload = steelAt(server.url(), eve, "submit", recipe);

        assertThat(foreignPathSubmit.err()).contains("may not read " + config);
        assertThat(removed.exitCode()).isEqualTo(CommandFailure.NOT_FOUND);
        assertThat(ownUpload.err()).contains("Uploading").doesNotContain("Already");
        assertThat(shardsOf(ok(ownUpload))).isNotEqualTo(shards);
    }

    @Test
    void shouldRejectUploadsOverQuotaWithoutLeavingFiles() throws IOException {
        Files.write(recipe.resolveSibling("shards/large.dat"), new byte[(32 << 20) - 6]);
        CliRun totalOverQuota = steel("submit", recipe);
        Files.write(recipe.resolveSibling("shards/more.dat"), new byte[1]);
        CliRun singleUploadOverQuota = steel("submit", recipe);

        for (CliRun refused : List.of(totalOverQuota, singleUploadOverQuota)) {
            assertThat(refused.exitCode()).isEqualTo(CommandFailure.USAGE);
            assertThat(refused.err())
                    .contains("shards", "quota of 32.0 MiB", "steel.uploads.quota")
                    .doesNotContain("Uploading");
        }
        assertThat(uploads()).isEmpty();
    }

    @Test
    void shouldFollowSymlinksButRejectBrokenLinksAndRunFolders() throws IOException {
        Path shards = recipe.resolveSibling("shards");
        Path target = folder.resolve("elsewhere");
        Files.createSymbolicLink(shards.resolve("linked.bin"), target);
        assertThat(steel("submit", recipe).err()).contains("linked.bin is a broken link");
        Files.writeString(target, "linked");
        Path loop = Files.createSymbolicLink(shards.resolve("loop"), shards);
        assertThat(steel("submit", recipe).err()).contains("loop links to a folder that contains it");
        Files.move(loop, shards.resolve(".hidden"));
        Path run = Files.createDirectories(folder.resolve("run/checkpoints")).getParent();
        Files.writeString(run.resolve("recipe.resolved.yaml"), "");
        assertThat(steel("submit", recipe, "--set", "model.init=" + run).err()).contains("steel export " + run);
        assertThat(uploads()).isEmpty();

        Path uploaded = shardsOf(ok(steel("submit", recipe)));

        assertThat(uploaded.toFile().list()).containsExactlyInAnyOrder("linked.bin", "一 \"1\".bin");
        assertThat(Files.isSymbolicLink(uploaded.resolve("linked.bin"))).isFalse();
        assertThat(uploaded.resolve("linked.bin")).hasContent("linked");
    }

    @Test
    void keepsUploadsWhileTheirJobCanResume() throws IOException {
        String job = ok(steel("submit", recipe));
        Path shards = shardsOf(job);
        ok(steelAsAdmin("stop", job));

        sweepAfter(Duration.ofDays(30));
        assertThat(shards).isNotEmptyDirectory();
        assertThat(steel("uploads", "rm", shards.getParent().getFileName()).err())
                .contains("job " + job + " needs upload");
        assertThat(ok(steel("uploads", "ls"))).contains("for " + job, "of 32.0 MiB used");

        ok(steelAsAdmin("delete", job));
        sweepAfter(Duration.ofDays(36));
        assertThat(shards).isNotEmptyDirectory();
        sweepAfter(Duration.ofDays(38));
        assertThat(uploads()).isEmpty();
        assertThat(shards).doesNotExist();
    }

    /** Sweeps the uploads at a later time, with a new store as after a restart. */
    private static void sweepAfter(Duration time) {
        UploadStore later = new UploadStore(server.uploads.store().settings(), Clock.offset(Clock.systemUTC(), time));
        new Uploads(later, server.uploads.references(), UploadReplicator.NONE).sweep();
    }

    @Test
    void resumesWhenTheConnectionBreaks() throws Exception {
        byte[] content = new byte[(12 << 20) + 1001];
        new Random(1).nextBytes(content);
        Files.write(recipe.resolveSibling("shards/large.dat"), content);
        AtomicLong sent = new AtomicLong();
        CliRun submitted;
        try (ServerSocket relay = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            background(() -> relay(relay, 10 << 20, sent));
            submitted = steelAt("http://127.0.0.1:" + relay.getLocalPort(), token, "submit", recipe);
        }

        assertThat(submitted.err()).contains("interrupted; trying to resume");
        assertThat(shardsOf(ok(submitted)).resolve("large.dat")).hasBinaryContent(content);
        assertThat(sent.get())
                .as("bytes sent; starting again would take 22 MiB")
                .isLessThan(18 << 20);
    }

    @Test
    void uploadsEveryFileOfAMergedQloraModel() throws IOException {
        Path base = TinyModel.write(folder.resolve("base"));
        Path run = TinyLora.writeRun(folder.resolve("run"), base, 1, LoraSpec.BaseFormat.NF4);
        Path merged = folder.resolve("merged");
        Steel.ok("export", run, "--out", merged);

        String job = ok(steel("submit", recipe, "--set", "model.init=" + merged));

        Path uploaded = Path.of(recipeOf(job).replaceFirst("(?s).*init: \"([^\"]*)\".*", "$1"));
        assertThat(uploaded).isNotEqualTo(merged);
        assertThat(uploaded.resolve(MergedAdapterFile.FILE)).exists();
        RandomFiles.assertSameFiles(uploaded, merged);
    }

    @Test
    void findsTheJobsOfAnUploadOnEveryPage() throws IOException {
        List<JobId> jobs = new ArrayList<>();
        for (int i = 0; i < 7; i++) {
            jobs.add(new JobId(ok(steel("submit", recipe))));
        }
        UploadId upload = UploadId.findAll(shardsOf(jobs.get(0).value()).toString())
                .iterator()
                .next();

        assertThat(new UploadReferences(server.system(), server.scheduler, 2)
                        .find()
                        .get(upload))
                .containsExactlyInAnyOrderElementsOf(jobs);
    }

    /** Forwards connections to the server, and closes each one after {@code maxBytes} request bytes. */
    private static void relay(ServerSocket relay, long maxBytes, AtomicLong sent) throws IOException {
        URI to = URI.create(server.url());
        while (true) {
            Socket client = relay.accept();
            Socket node = new Socket(to.getHost(), to.getPort());
            background(() -> node.getInputStream().transferTo(client.getOutputStream()));
            background(() -> {
                try (client;
                        node) {
                    byte[] buffer = new byte[1 << 16];
                    int read;
                    for (long remaining = maxBytes;
                            remaining > 0 && (read = client.getInputStream().read(buffer)) > 0;
                            remaining -= read) {
                        node.getOutputStream().write(buffer, 0, read);
                        sent.addAndGet(read);
                    }
                }
            });
        }
    }

    private interface SocketWork {
        void run() throws IOException;
    }

    private static void background(SocketWork work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (IOException closed) {
                // the connection or the relay was closed
            }
        });
        thread.setDaemon(true);
        thread.start();
    }
}
