package org.steelworks.ops.run.episode;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.ops.run.episode.ActionFailures.History;
import org.steelworks.ops.run.episode.ActionFailures.Result;
import org.steelworks.ops.run.episode.ActionFailures.Sent;
import org.steelworks.ops.run.episode.Environment.Action;
import org.steelworks.ops.run.episode.Environment.Opening;
import org.steelworks.ops.run.episode.Environment.Reply;
import org.steelworks.ops.run.episode.Environment.Start;
import org.steelworks.ops.run.episode.EnvironmentFault.Kind;

/** Speaks OpenEnv's protocol on open sockets, one for each episode. Throws {@link EnvironmentFault}s. Not thread-safe. */
final class OpenEnvSessions implements Environment.Sessions {
    private final List<OpenEnvSocket> sockets;
    private final OpenEnvWaits waits;
    private final List<ObservationView> views;
    private final Runnable onProgress;
    private final boolean[] isDone;
    private List<ActionSpace> spaces = List.of();
    private List<Opening> openings = List.of();
    private List<History> histories = List.of();
    private int round;

    /** @param fields the fields of observations that the model sees, or empty for the default */
    OpenEnvSessions(List<OpenEnvSocket> sockets, OpenEnvWaits waits, String fields, Runnable onProgress) {
        this.sockets = sockets;
        this.waits = waits;
        this.views = sockets.stream().map(_ -> new ObservationView(fields)).toList();
        this.onProgress = onProgress;
        this.isDone = new boolean[sockets.size()];
    }

    /**
     * Starts the episodes.
     *
     * @param known the actions of a server that is known to have no tools, or null
     * @return the actions of a server without tools, or null
     */
    @Nullable
    ActionSpace begin(List<Start> starts, @Nullable ActionSpace known, OpenEnvServer server) {
        List<JsonNode> resets = reset(starts);
        ActionSpace common = known;
        if (common == null) {
            ObjectNode request = JSON.createObjectNode().put("type", "list_tools");
            List<JsonNode> lists = each("list_tools", i -> sockets.get(i).ask("step", request));
            JsonNode other = lists.stream()
                    .filter(list -> !list.at("/data/observation/tools").isArray())
                    .findFirst()
                    .orElse(null);
            if (other == null) {
                spaces = lists.stream().map(OpenEnvSessions::listedTools).toList();
            } else {
                ObjectNode schema = waits.all(List.of(server.actionSchema()), "GET /schema", onProgress)
                        .getFirst();
                if (ActionSpace.isForTools(schema)) {
                    spaces = toolsByMcp(other);
                } else {
                    common = ActionSpace.ofSchema(schema);
                }
                if (!OpenEnvSocket.errorCode(other).equals("VALIDATION_ERROR")) {
                    // The server took the request for a move.
                    resets = reset(starts);
                }
            }
        }
        if (common != null) {
            spaces = Collections.nCopies(sockets.size(), common);
        }
        List<Opening> opened = new ArrayList<>();
        for (int i = 0; i < sockets.size(); i++) {
            isDone[i] = resets.get(i).path("done").asBoolean();
            JsonNode observation = resets.get(i).path("observation");
            String text = views.get(i).first(observation);
            String error = ObservationRule.reportedError(resets.get(i));
            if (!error.isEmpty() && (isDone[i] || text.isEmpty())) {
                throw new EnvironmentFault(
                        Kind.BROKEN, "could not begin an episode: '" + EnvironmentFault.quote(error) + "'");
            }
            opened.add(new Opening(
                    text, spaces.get(i).tools().deepCopy(), views.get(i).possibleTasks(observation, text.isBlank())));
        }
        openings = List.copyOf(opened);
        histories = IntStream.range(0, sockets.size())
                .mapToObj(i -> new History(starts.get(i), opened.get(i).observation(), new ArrayList<>()))
                .toList();
        return common;
    }

    /** What each episode has sent so far. */
    List<History> histories() {
        return histories;
    }

    /** See {@link ObservationView#hiddenSolutions}. */
    Stream<String> hiddenSolutions() {
        return views.stream().flatMap(view -> view.hiddenSolutions().stream());
    }

    private List<JsonNode> reset(List<Start> starts) {
        return each("reset", i -> {
            ObjectNode arguments =
                    JSON.createObjectNode().put("seed", starts.get(i).seed());
            arguments.setAll(starts.get(i).reset());
            return sockets.get(i).ask("reset", arguments).thenApply(OpenEnvSessions::observed);
        });
    }

    private static ActionSpace listedTools(JsonNode message) {
        JsonNode observation = message.at("/data/observation");
        JsonNode error = observation.at("/metadata/error");
        if (observation.path("tools").isEmpty() && error.isTextual()) {
            throw new EnvironmentFault(
                    Kind.BROKEN, "could not list its tools: '" + EnvironmentFault.quote(error.asText()) + "'");
        }
        return ActionSpace.ofTools(observation.path("tools"));
    }

    /**
     * A server whose action is a subclass of {@code CallToolAction} refuses the step {@code list_tools}.
     *
     * @param notTools what the server answered to that step
     */
    private List<ActionSpace> toolsByMcp(JsonNode notTools) {
        if (!OpenEnvSocket.errorCode(notTools).equals("VALIDATION_ERROR")) {
            throw OpenEnvSocket.errorCode(notTools).isEmpty()
                    ? EnvironmentFault.foreign("no tools in its reply to list_tools")
                    : OpenEnvSocket.reported(notTools);
        }
        ObjectNode request =
                JSON.createObjectNode().put("jsonrpc", "2.0").put("id", 1).put("method", "tools/list");
        return each("tools/list", i -> sockets.get(i).ask("mcp", request)).stream()
                .map(message -> {
                    if (!message.at("/data/result/tools").isArray()) {
                        throw new EnvironmentFault(
                                Kind.BROKEN,
                                "could not list its tools: "
                                        + EnvironmentFault.quote(
                                                message.path("data").toString()));
                    }
                    return ActionSpace.ofTools(message.at("/data/result/tools"));
                })
                .toList();
    }

    /** Returns the {@code data} of a message that must be an observation. */
    private static JsonNode observed(JsonNode message) {
        if (!OpenEnvSocket.errorCode(message).isEmpty()) {
            throw OpenEnvSocket.reported(message);
        }
        if (!message.path("type").asText().equals("observation")
                || !message.at("/data/observation").isObject()) {
            throw EnvironmentFault.foreign(
                    "a message that is not an observation: " + EnvironmentFault.quote(message.toString()));
        }
        return message.get("data");
    }

    @Override
    public List<Opening> openings() {
        return openings;
    }

    @Override
    public List<List<Reply>> step(List<List<Action>> actions) {
        if (actions.size() != sockets.size()) {
            throw new IllegalArgumentException(
                    actions.size() + " lists of actions for " + sockets.size() + " episodes");
        }
        List<List<Reply>> replies = each("an action", i -> sendInOrder(i, actions.get(i)));
        for (int i = 0; i < replies.size(); i++) {
            isDone[i] |= endsEpisode(replies.get(i));
        }
        round++;
        return replies;
    }

    private CompletableFuture<List<Reply>> sendInOrder(int episode, List<Action> actions) {
        if (isDone[episode] && !actions.isEmpty()) {
            return CompletableFuture.completedFuture(List.of(new Reply("", 0.0, true, false)));
        }
        CompletableFuture<List<Reply>> replies = CompletableFuture.completedFuture(List.of());
        for (Action action : actions) {
            replies = replies.thenCompose(earlier -> endsEpisode(earlier)
                    ? CompletableFuture.completedFuture(earlier)
                    : send(episode, action)
                            .thenApply(reply -> Stream.concat(earlier.stream(), Stream.of(reply))
                                    .toList()));
        }
        return replies;
    }

    private static boolean endsEpisode(List<Reply> replies) {
        return !replies.isEmpty() && replies.get(replies.size() - 1).isDone();
    }

    private CompletableFuture<Reply> send(int episode, Action action) {
        ActionSpace space = spaces.get(episode);
        ObjectNode step;
        try {
            step = space.encode(action);
        } catch (ActionSpace.Invalid e) {
            Reply refusal = new Reply(String.valueOf(e.getMessage()), null, false, true);
            return CompletableFuture.completedFuture(noted(episode, action, Result.REFUSED, refusal));
        }
        return sockets.get(episode)
                .ask("step", step)
                .thenCompose(message -> isRaised(message)
                        ? raisedAgain(episode, step, message)
                        : CompletableFuture.completedFuture(message))
                .thenApply(message -> reply(episode, action, message));
    }

    private static boolean isRaised(JsonNode message) {
        return OpenEnvSocket.errorCode(message).equals("EXECUTION_ERROR");
    }

    /** A bad move fails every time. If the action succeeds now, the server had a fault, and the session's state is unknown. */
    private CompletableFuture<JsonNode> raisedAgain(int episode, ObjectNode step, JsonNode first) {
        return sockets.get(episode).ask("step", step).thenApply(second -> {
            if (!isRaised(second)) {
                throw OpenEnvSocket.reported(first);
            }
            return first;
        });
    }

    private Reply reply(int episode, Action action, JsonNode message) {
        if (OpenEnvSocket.errorCode(message).equals("VALIDATION_ERROR")) {
            Reply refusal = new Reply(ObservationRule.errorText(message.path("data")), null, false, true);
            return noted(episode, action, Result.REFUSED, refusal);
        }
        if (isRaised(message) || OpenEnvSocket.isFromValidator(message)) {
            String error =
                    isRaised(message) ? ObservationRule.errorText(message.path("data")) : "The action is invalid.";
            return noted(episode, action, Result.FAILED, new Reply(error, null, true, true));
        }
        JsonNode data = observed(message);
        Reply reply = spaces.get(episode).style() == ActionSpace.Style.TOOLS
                ? ObservationRule.toolReply(data, views.get(episode))
                : ObservationRule.reply(data, views.get(episode));
        Result result = switch (data.at("/observation/error/error_type").asText()) {
            case "transport_error" ->
                throw new EnvironmentFault(
                        Kind.BROKEN, "could not reach a tool: '" + EnvironmentFault.quote(reply.text()) + "'");
            case "invalid_args" -> Result.REFUSED;
            default -> reply.isError() ? Result.FAILED : Result.SUCCEEDED;
        };
        return noted(episode, action, result, reply);
    }

    private Reply noted(int episode, Action action, Result result, Reply reply) {
        histories.get(episode).sent().add(new Sent(round, action, result, reply.text()));
        return reply;
    }

    private <T> List<T> each(String request, IntFunction<CompletableFuture<T>> ask) {
        return waits.all(IntStream.range(0, sockets.size()).mapToObj(ask).toList(), request, onProgress);
    }
}
