package org.steelworks.ops.node.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.ops.remote.hub.LocalHub.FIRST_COMMIT;
import static org.steelworks.ops.remote.hub.LocalHub.REPO_ID;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.job.JobOwner;
import org.steelworks.ops.cli.TinyLora;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubProgress;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.remote.hub.LocalHub;
import org.steelworks.ops.testkit.TinyModel;

/**
 * Tests which Hugging Face Hub models a restricted API token may use, on a node whose cache was filled with the
 * administrator's Hub credentials.
 */
class HubAccessTest {
    @TempDir
    Path folder;

    private LocalHub server;
    private HubSettings hub;
    private Path snapshot;

    @BeforeEach
    void fillTheCache() throws IOException {
        server = new LocalHub();
        server.push("main", FIRST_COMMIT, LocalHub.tinyModel(folder.resolve("model")));
        Path home = Files.createDirectories(folder.resolve("home"));
        Files.writeString(home.resolve("token"), "marker-of-file");
        hub = server.settings(home, "HF_TOKEN", "marker-of-environment");
        snapshot = new Hub(hub, HubProgress.NONE).fetch(new HubName(REPO_ID, ""), HubPart.MODEL);
        assertThat(server.seen)
                .extracting(LocalHub.RecordedRequest::authorization)
                .contains("Bearer marker-of-environment");
        server.seen.clear();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void shouldAllowAPublicModelWithoutSendingTheNodesToken() {
        checkAccess(REPO_ID, "");
        assertThat(server.seen)
                .isNotEmpty()
                .extracting(LocalHub.RecordedRequest::authorization)
                .containsOnlyNulls();
    }

    /**
     * Covers a private model, for which the Hub rejects every request, and a gated model, for which it rejects only
     * file downloads.
     */
    @ParameterizedTest
    @ValueSource(strings = {"/", "/resolve/"})
    void shouldRefuseACachedModelThatNeedsAToken(String refusedPaths) {
        server.fault = exchange -> exchange.getRequestURI().getPath().contains(refusedPaths)
                && !exchange.getRequestHeaders().containsKey("Authorization")
                && LocalHub.sendEmptyResponse(
                        exchange, 401, "X-Error-Code", refusedPaths.equals("/") ? "RepoNotFound" : "GatedRepo");
        for (String name : List.of(REPO_ID, REPO_ID + "@" + FIRST_COMMIT)) {
            assertRefused(name, "hub-models = [\"other/*\"]", "steel.access.hub-models");
            checkAccess(name, "hub-models = [\"acme/tiny\"]");
            checkAccess(name, "hub-models = [\"acme/*\"]");
        }
        assertRefused(snapshot.toString(), "", "steel.access.read-roots");
    }

    @Test
    void shouldCheckTheBaseOfAnAdapter(@TempDir Path outsideReadRoots) throws IOException {
        Path allowedBase = TinyModel.write(folder.resolve("base"));
        TinyLora.writeAdapter(folder.resolve("open"), allowedBase, 1);
        TinyLora.writeAdapter(folder.resolve("closed"), TinyModel.write(outsideReadRoots), 1);

        checkAccess("open", "");
        checkAccess("open-run", "");
        for (String model : List.of("closed", "closed-run", "closed-run/checkpoints/step-00000001")) {
            assertRefused(model, "", "steel.access.read-roots");
        }
    }

    @Test
    void shouldReportARateLimitAsUnavailable() {
        server.fault = exchange -> LocalHub.sendEmptyResponse(exchange, 429, "RateLimit", "\"api\";r=0;t=55");
        assertThatThrownBy(() -> checkAccess(REPO_ID, "")).isInstanceOfSatisfying(AccessRefused.class, e -> {
            assertThat(e.kind()).isEqualTo(AccessRefused.Kind.UNAVAILABLE);
            assertThat(e.hint()).startsWith("Try again");
        });
    }

    @Test
    void shouldNotTrustTheCacheWhileTheHubIsDown() {
        server.fault = exchange -> LocalHub.sendEmptyResponse(exchange, 503, "Retry-After", "0");
        assertRefused(REPO_ID, "", "steel.access.hub-models");
    }

    @ParameterizedTest
    @ValueSource(strings = {"read-roots = [data]", "reward-commands = [\"python3 r.py\"]", "hub-models = [acme]"})
    void shouldReportAnInvalidSetting(String setting) {
        assertThatThrownBy(() -> checkAccess(REPO_ID, setting))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("steel.access." + setting.substring(0, setting.indexOf(' ')));
    }

    @Test
    void shouldRefuseAGatedDataSetUnlessItIsListed() {
        String data = "hf://datasets/acme/tiny";
        server.push("main", FIRST_COMMIT, Map.of("README.md", new byte[1], "data/train.csv", new byte[2]));
        checkAccess("model", data, "");
        server.fault = exchange -> exchange.getRequestURI().getPath().endsWith(".csv")
                && LocalHub.sendEmptyResponse(exchange, 401, "X-Error-Code", "GatedRepo");
        assertThatThrownBy(() -> checkAccess("model", data, "hub-models = [\"acme/*\", \"datasets/*\"]"))
                .hasMessageContaining("the data set is gated");
        checkAccess("model", data, "hub-models = [\"datasets/acme/*\"]");
    }

    private void assertRefused(String model, String settings, String expectedHint) {
        assertThatThrownBy(() -> checkAccess(model, settings))
                .isInstanceOfSatisfying(
                        AccessRefused.class, e -> assertThat(e.hint()).contains(expectedHint));
    }

    private void checkAccess(String model, String settings) {
        checkAccess(model, "rows", settings);
    }

    private void checkAccess(String model, String data, String settings) {
        AccessSettings access = AccessSettings.from(
                ConfigFactory.parseString("steel.access {read-roots = [\"" + folder + "\"]\n" + settings + "}")
                        .withFallback(ConfigFactory.load()),
                folder.resolve("node"),
                folder.resolve("node/jobs"));
        String recipe = "{kind: sft, model: {init: " + model + "}, data: {train: [{path: '" + data
                + "'}]}, train: {global_batch: 8}}";
        new AccessControl(access, hub, ChildTasks.IN_PROCESS)
                .of(new JobOwner("ada", 0, 0, "1", true), List.of())
                .requireRecipe(recipe, "recipe", folder, null);
    }
}
