package org.steelworks.ops.workflow.check;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.json.Mappers;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.remote.http.HttpConnections;
import org.steelworks.ops.remote.http.HttpFailure;
import org.steelworks.ops.remote.http.JsonHttp;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ToolCall;

/** A client for one model of an OpenAI-compatible server. It follows no redirect. Every call blocks. */
public final class ModelServer {
    /** Listing the models takes a server no computation. */
    private static final Duration LISTING_TIMEOUT = Duration.ofSeconds(10);

    private static final int MAX_LISTED_NAMES = 10;

    /**
     * @param key the API key, if the user has named one
     * @param model the model's name on the server, if the user has chosen one
     * @param timeout how long the server may take for one answer
     */
    public record Settings(String url, Optional<String> key, Optional<String> model, Duration timeout) {}

    /**
     * A response.
     *
     * @param promptTokens the server's count, or 0 if it gave none
     * @param refusal the server's error, or empty if it has answered
     */
    record Reply(Answer answer, int promptTokens, Optional<String> refusal) {}

    private final Settings settings;
    private final String root;
    private final JsonHttp http;
    private final JsonNode listed;
    private boolean acceptsPenalties = true;
    private boolean isOllama;

    private ModelServer(Settings settings, Map<String, String> environment) throws ServerUnusable {
        this.settings = settings;
        this.root = root(settings.url());
        this.http = client(environment, settings.timeout());
        this.listed = choose(listModels(client(environment, LISTING_TIMEOUT)));
        this.isOllama = isOwnedBy("library");
    }

    /** @param environment the variables that name proxies and certificate authorities */
    public static ModelServer connect(Settings settings, Map<String, String> environment) throws ServerUnusable {
        return new ModelServer(settings, environment);
    }

    private static JsonHttp client(Map<String, String> environment, Duration timeout) {
        return new JsonHttp(new HttpConnections(environment, timeout), Map.of());
    }

    /** Accepts the address as clients write it: with or without its scheme, {@code /v1} and a route. */
    private static String root(String url) throws ServerUnusable {
        String full = url.contains("://") ? url : "http://" + url;
        try {
            URI address = new URI(full);
            if (address.getHost() != null
                    && address.getPort() <= 0xFFFF
                    && List.of("http", "https").contains(address.getScheme())
                    && address.getRawUserInfo() == null
                    && address.getRawQuery() == null
                    && address.getRawFragment() == null) {
                return full.replaceFirst("(/v1(/models|/completions|/chat/completions)?)?/*$", "");
            }
        } catch (URISyntaxException e) {
            // The message below does not repeat the address, which may have a password.
        }
        throw new ServerUnusable(
                ServerUnusable.Kind.OPTION,
                "--server needs an address such as http://127.0.0.1:8080, without a password or a query. Give a key with --api-key-file");
    }

    private JsonNode listModels(JsonHttp client) throws ServerUnusable {
        try {
            JsonNode models = send(client, "/v1/models", null).path("data");
            if (!models.isArray()) {
                throw notOpenAi("/v1/models", "a list of models");
            }
            return models;
        } catch (HttpFailure e) {
            if (e.status() == 404 && settings.model().isPresent()) {
                return JsonNodeFactory.instance.arrayNode();
            }
            throw new ServerUnusable(
                    ServerUnusable.Kind.ADDRESS,
                    root + "/v1/models: " + describe(e)
                            + ": start the server, wait until it has loaded its model, and check --server");
        }
    }

    private JsonNode choose(JsonNode models) throws ServerUnusable {
        List<JsonNode> all = new ArrayList<>();
        models.forEach(all::add);
        if (settings.model().isEmpty() && all.size() == 1) {
            return all.get(0);
        }
        for (String wanted : settings.model().stream().toList()) {
            Optional<JsonNode> found = all.stream()
                    .filter(model -> List.of(wanted, wanted + ":latest")
                            .contains(model.path("id").asText()))
                    .findFirst();
            if (found.isPresent() || all.isEmpty()) {
                return found.orElse(JsonNodeFactory.instance.objectNode().put("id", wanted));
            }
        }
        String names = all.stream()
                .limit(MAX_LISTED_NAMES)
                .map(model -> Excerpt.of(model.path("id").asText()))
                .collect(Collectors.joining(", "));
        throw new ServerUnusable(
                ServerUnusable.Kind.OPTION,
                all.isEmpty()
                        ? root + " lists no model: load one, or name it with --served-model"
                        : root
                                + settings.model()
                                        .map(name -> " has no model " + Excerpt.of(name) + ", and")
                                        .orElse("") + " lists " + all.size()
                                + (all.size() == 1 ? " model (" : " models (") + names
                                + (all.size() > MAX_LISTED_NAMES ? ", …" : "") + "): choose one with --served-model");
    }

    /** The model's name on the server. */
    String name() {
        return listed.path("id").asText();
    }

    String address() {
        return root;
    }

    /** Whether the server's list or an answer has shown it to be Ollama. */
    boolean isOllama() {
        return isOllama;
    }

    /** Asks about the weights. Call it after a request, because a server may load its model only then. */
    ServedWeights weights() throws ServerUnusable {
        try {
            if (isOwnedBy("steelworks")) {
                return new ServedWeights(choose(listModels(http)), MissingNode.getInstance());
            } else if (isOllama) {
                ObjectNode request = JsonNodeFactory.instance.objectNode().put("model", name());
                return new ServedWeights(listed, send(http, "/api/show", request));
            } else if (isOwnedBy("llamacpp")) {
                return new ServedWeights(listed, send(http, "/props", null));
            }
        } catch (HttpFailure optional) {
            // A proxy may pass only OpenAI's routes.
        }
        return new ServedWeights(listed, MissingNode.getInstance());
    }

    private boolean isOwnedBy(String program) {
        return listed.path("owned_by").asText().equals(program);
    }

    /** Asks for the most likely tokens, with this repetition penalty and no other. */
    Reply greedy(Probe probe, double penalty) throws ServerUnusable {
        ObjectNode request =
                request(probe).put("temperature", 0).put("frequency_penalty", 0).put("presence_penalty", 0);
        if (!acceptsPenalties) {
            return ask(probe, request);
        }
        // The first name is that of vLLM and Steelworks, and the second that of llama.cpp.
        Reply reply = ask(
                probe,
                request.deepCopy().put(isOwnedBy("llamacpp") ? "repeat_penalty" : "repetition_penalty", penalty));
        if (reply.refusal().isEmpty()) {
            return reply;
        }
        Reply withoutPenalty = ask(probe, request);
        acceptsPenalties = withoutPenalty.refusal().isPresent();
        return withoutPenalty;
    }

    /** Asks for the most likely tokens, and leaves all penalties to the server. */
    Reply withDefaultPenalties(Probe probe) throws ServerUnusable {
        return ask(probe, request(probe).put("temperature", 0));
    }

    /** Leaves all sampling settings to the server. */
    Reply withDefaults(Probe probe) throws ServerUnusable {
        return ask(probe, request(probe));
    }

    /** Returns the text that the server makes of a chat. Only llama.cpp tells it. */
    Optional<String> prompt(Probe probe) throws ServerUnusable {
        try {
            return isOwnedBy("llamacpp") && probe.chat().isPresent()
                    ? Optional.ofNullable(send(http, "/apply-template", request(probe))
                            .path("prompt")
                            .textValue())
                    : Optional.empty();
        } catch (HttpFailure optional) {
            return Optional.empty();
        }
    }

    private ObjectNode request(Probe probe) {
        ObjectNode request =
                JsonNodeFactory.instance.objectNode().put("model", name()).put("max_tokens", probe.maxTokens());
        if (probe.chat().isEmpty()) {
            return request.put("prompt", probe.text());
        }
        ArrayNode messages = request.putArray("messages");
        probe.chat().get().messages().forEach(message -> put(message, messages.addObject()));
        return probe.hasTools() ? request.set("tools", probe.chat().get().tools()) : request;
    }

    private void put(ChatMessage message, ObjectNode json) {
        json.put("role", message.role()).put("content", message.content());
        Map.of(
                        isOllama ? "reasoning" : "reasoning_content",
                        message.reasoning(),
                        "tool_call_id",
                        message.callId(),
                        "name",
                        message.name())
                .forEach((key, value) -> {
                    if (!value.isEmpty()) {
                        json.put(key, value);
                    }
                });
        for (ToolCall call : message.calls()) {
            ObjectNode entry = json.withArray("tool_calls").addObject().put("type", "function");
            if (!call.id().isEmpty()) {
                entry.put("id", call.id());
            }
            entry.putObject("function")
                    .put("name", call.name())
                    .put("arguments", call.arguments().toString());
        }
    }

    private Reply ask(Probe probe, ObjectNode request) throws ServerUnusable {
        String route = probe.chat().isPresent() ? "/v1/chat/completions" : "/v1/completions";
        JsonNode response;
        try {
            response = send(http, route, request);
        } catch (HttpFailure e) {
            if (e.status() == 0 || e.status() == 429 || e.status() / 100 == 3 || e.status() > 501) {
                throw new ServerUnusable(
                        ServerUnusable.Kind.ADDRESS,
                        root + route + ": " + describe(e)
                                + ": see the server's log, and repeat the check. If one answer takes more than "
                                + settings.timeout().toSeconds() + " s, raise --timeout");
            }
            return new Reply(new Answer("", "", List.of(), false), 0, Optional.of(describe(e)));
        }
        isOllama |= response.path("system_fingerprint").asText().equals("fp_ollama");
        JsonNode choice = response.path("choices").path(0);
        JsonNode message = choice.path("message");
        if (!(probe.chat().isPresent()
                ? message.isObject()
                : choice.path("text").isTextual())) {
            throw notOpenAi(route, "a completion");
        }
        List<ToolCall> calls = new ArrayList<>();
        message.path("tool_calls")
                .forEach(call -> calls.add(call(
                        call.path("function").path("name").asText(),
                        call.path("function").path("arguments"))));
        return new Reply(
                new Answer(
                        message.path(message.hasNonNull("reasoning_content") ? "reasoning_content" : "reasoning")
                                .asText(""),
                        (probe.chat().isPresent() ? message.path("content") : choice.path("text")).asText(""),
                        calls,
                        List.of("stop", "tool_calls")
                                .contains(choice.path("finish_reason").asText())),
                Math.max(0, response.path("usage").path("prompt_tokens").asInt()),
                Optional.empty());
    }

    /** @param arguments an object, or its text */
    static ToolCall call(String name, JsonNode arguments) {
        try {
            return new ToolCall(name, arguments.isTextual() ? Mappers.JSON.readTree(arguments.textValue()) : arguments);
        } catch (JsonProcessingException cutOff) {
            return new ToolCall(name, arguments);
        }
    }

    private JsonNode send(JsonHttp client, String route, @Nullable JsonNode body) throws HttpFailure, ServerUnusable {
        try {
            return client.send(
                    body == null ? "GET" : "POST",
                    URI.create(root + route),
                    settings.key().map(key -> "Bearer " + key).orElse(null),
                    body);
        } catch (HttpFailure e) {
            if (e.status() == 401 || e.status() == 403) {
                throw new ServerUnusable(
                        ServerUnusable.Kind.KEY,
                        root + (settings.key().isPresent() ? " refuses the API key" : " needs an API key") + " (HTTP "
                                + e.status() + "): give the server's key with --api-key-file or --api-key");
            }
            throw e;
        }
    }

    private ServerUnusable notOpenAi(String route, String expected) {
        return new ServerUnusable(
                ServerUnusable.Kind.ADDRESS,
                root + route + " did not return the JSON of " + expected
                        + ": give the address of an OpenAI-compatible server with --server");
    }

    private String describe(HttpFailure failure) {
        JsonNode error = failure.body().path("error");
        String detail = error.path("message")
                .asText(error.asText(failure.body().path("message").asText("")));
        return InputReport.escapeControlCharacters(String.valueOf(failure.getMessage()))
                + (detail.isBlank()
                        ? ""
                        : ", "
                                + Excerpt.of(settings.key()
                                        .map(key -> detail.replace(key, "KEY"))
                                        .orElse(detail)));
    }
}
