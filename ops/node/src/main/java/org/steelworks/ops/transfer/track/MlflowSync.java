package org.steelworks.ops.transfer.track;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.steelworks.core.device.Trust;
import org.steelworks.core.recipe.TrackKeys;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.ops.remote.mlflow.MlflowClient;
import org.steelworks.ops.remote.mlflow.MlflowRun;
import org.steelworks.ops.run.files.AuditFile;

/** Compares a run folder with its MLflow run, and sends the difference. Blocks. Not thread-safe. */
public final class MlflowSync {
    private static final String ID_TAG = "steelworks.run";
    private static final String PARENT_TAG = "mlflow.parentRunId";
    /** The longest value that MLflow 2.8 and later accept for both parameters and tags. */
    private static final int MAX_VALUE_LENGTH = 5000;

    private record Target(String url, String experiment, RunIdentity identity) {}

    private final Map<String, String> environment;
    /** The target of the last update if that succeeded, otherwise null. The client and the run ID belong to it. */
    private Target connected;

    private MlflowClient client;
    private String runId;

    public MlflowSync(Map<String, String> environment) {
        this.environment = environment;
    }

    /**
     * Returns the address of the run's page, or empty if the run has not started.
     *
     * @param progress receives the last step that the server has
     */
    public Optional<String> update(TrackedRun run, LongConsumer progress) throws IOException {
        RunIdentity identity = RunIdentity.of(run.dir()).orElse(null);
        if (identity == null) {
            return Optional.empty();
        }
        Target target = new Target(run.url(), run.experiment(), identity);
        boolean known = target.equals(connected);
        connected = null;
        MlflowRun remote = known ? client.get(runId) : connect(run, identity);
        if (remote.deleted()) {
            throw new IOException(
                    client.page(remote) + " was deleted: restore it, or choose another " + TrackKeys.EXPERIMENT);
        }
        runId = remote.id();
        TrackedState state = run.state();
        describe(run, remote);
        new MetricUpload(client, remote, identity.startMs()).send(run.dir().resolve("metrics.jsonl"), progress);
        if (!known || state.ended()) {
            linkParent(run, remote);
        }
        if (!remote.status().equals(state.status().name()) || remote.endMs() < state.endMs()) {
            client.setStatus(runId, state.status().name(), state.endMs());
        }
        connected = target;
        return Optional.of(client.page(remote));
    }

    private MlflowRun connect(TrackedRun run, RunIdentity identity) throws IOException {
        client = new MlflowClient(run.url(), environment);
        String experiment = client.experiment(run.experiment());
        Optional<MlflowRun> found = client.find(experiment, ID_TAG, identity.id());
        return found.isPresent()
                ? found.get()
                : client.create(experiment, run.name(), identity.startMs(), Map.of(ID_TAG, identity.id()));
    }

    /** Sends the recipe. MLflow's parameters cannot change, so a changed value becomes a tag. */
    private void describe(TrackedRun run, MlflowRun remote) throws IOException {
        Map<String, String> params = new TreeMap<>();
        Map<String, String> tags = new TreeMap<>();
        tags.put("steelworks.dir", run.dir().toString());
        tags.put("steelworks.reason", shortened(run.state().reason()));
        AuditRecord audits = AuditFile.read(run.dir());
        Trust trust = audits.trustAt(Long.MAX_VALUE);
        tags.put("steelworks.trust", trust.state().key());
        tags.put("steelworks.trust_reason", shortened(trust.reason().english()));
        tags.put("steelworks.superseded_steps", describeSteps(audits.superseded()));
        tags.put("steelworks.disputed_steps", describeSteps(audits.disputed()));
        tags.put("steelworks.unverified_steps", describeSteps(audits.unverified()));
        run.settings().forEach((key, text) -> {
            String value = shortened(text);
            String tag = "current." + key;
            if (!remote.params().containsKey(key)) {
                params.put(key, value);
            } else if (!remote.params().get(key).equals(value) || remote.tags().containsKey(tag)) {
                tags.put(tag, value);
            }
        });
        tags.entrySet().removeIf(tag -> tag.getValue().equals(remote.tags().getOrDefault(tag.getKey(), "")));
        client.logParams(runId, params);
        client.setTags(runId, tags);
    }

    private static String describeSteps(List<AuditRecord.Span> spans) {
        return shortened(spans.stream()
                .map(span -> span.from() + "-" + span.to() + " (" + span.worker() + ")")
                .collect(Collectors.joining(", ")));
    }

    private void linkParent(TrackedRun run, MlflowRun remote) throws IOException {
        String folder = run.settings().get("fork.run");
        if (folder == null || remote.tags().containsKey(PARENT_TAG)) {
            return;
        }
        Optional<RunIdentity> identity = RunIdentity.of(Path.of(folder));
        Optional<MlflowRun> parent = identity.isEmpty()
                ? Optional.empty()
                : client.find(remote.experimentId(), ID_TAG, identity.get().id());
        if (parent.isPresent() && !parent.get().id().equals(runId)) {
            client.setTags(runId, Map.of(PARENT_TAG, parent.get().id()));
        }
    }

    private static String shortened(String value) {
        return value.codePointCount(0, value.length()) <= MAX_VALUE_LENGTH
                ? value
                : value.substring(0, value.offsetByCodePoints(0, MAX_VALUE_LENGTH - 1)) + "…";
    }
}
