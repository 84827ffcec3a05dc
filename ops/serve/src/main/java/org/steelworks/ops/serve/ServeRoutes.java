package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.steelworks.eval.inference.GenerationDefaults;
import org.steelworks.ops.platform.http.Responses;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.Tokenizer;

/** The API's routes and their handlers. Handlers run only after authentication. */
final class ServeRoutes {
    /** Handles one request. */
    @FunctionalInterface
    interface Handler {
        /** @param caller see {@link RequestAuth#caller} */
        CompletionStage<HttpResponse> handle(byte[] body, ClientConnection client, String caller);
    }

    /** An endpoint's HTTP method and handler. */
    record Route(String method, Handler handler) {}

    /** The route of one model. */
    private static final String MODEL = "/v1/models/{model}";

    private static final String MODEL_PREFIX = "/v1/models/";

    private final Map<String, Route> staticRoutes;
    private final ModelRegistry registry;
    private final CompletionHandler completions;
    private final ReasoningOutput reasoning;
    private final RecentItems recentItems = new RecentItems(RecentItems.MAX_CHARS);
    private final Clock clock;
    private final long startEpochSeconds;

    ServeRoutes(ModelRegistry registry, CompletionHandler completions, ReasoningOutput reasoning, Clock clock) {
        this.reasoning = reasoning;
        this.registry = registry;
        this.completions = completions;
        this.clock = clock;
        this.startEpochSeconds = clock.instant().getEpochSecond();
        this.staticRoutes = fixedRoutes();
    }

    /** The route of a percent-encoded path. A model's name may contain slashes, encoded or not. */
    Optional<Route> find(String path) {
        if (!isModel(path)) {
            return Optional.ofNullable(staticRoutes.get(path));
        }
        String name =
                URLDecoder.decode(path.substring(MODEL_PREFIX.length()).replace("+", "%2B"), StandardCharsets.UTF_8);
        return Optional.of(
                new Route("GET", (body, client, caller) -> respond(name.isEmpty() ? models() : model(name))));
    }

    /** The label of a path in the metrics. */
    String metricLabel(String path) {
        return isModel(path) ? MODEL : staticRoutes.containsKey(path) ? path : "other";
    }

    private static boolean isModel(String path) {
        return path.startsWith(MODEL_PREFIX);
    }

    private Map<String, Route> fixedRoutes() {
        return Map.of(
                "/v1/models",
                new Route("GET", (body, client, caller) -> respond(models())),
                "/v1/completions",
                new Route("POST", this::complete),
                "/v1/chat/completions",
                new Route("POST", this::chat),
                "/v1/responses",
                new Route("POST", this::responses),
                "/tokenizer_info",
                new Route("GET", (body, client, caller) -> tokenizerInfo()),
                "/tokenize",
                new Route("POST", (body, client, caller) -> tokenize(RequestFields.of(body))),
                "/detokenize",
                new Route("POST", (body, client, caller) -> detokenize(RequestFields.of(body))));
    }

    private static CompletionStage<HttpResponse> respond(JsonNode body) {
        return CompletableFuture.completedFuture(Responses.json(200, body));
    }

    private CompletionStage<HttpResponse> complete(byte[] body, ClientConnection client, String caller) {
        RequestFields fields = RequestFields.of(body);
        return registry.lease(fields.text("model").orElse(null))
                .thenCompose(lease -> completions.handle(lease, client, model -> {
                    GenerationRequest request = RequestParser.completion(fields, model);
                    return new CompletionHandler.Job(
                            request,
                            model.stopTokenIds(),
                            new CompletionFormat(
                                    "cmpl-" + UUID.randomUUID(),
                                    clock.instant().getEpochSecond(),
                                    lease.name(),
                                    model.labels(),
                                    request.topLogprobs() >= 0));
                }));
    }

    private CompletionStage<HttpResponse> chat(byte[] body, ClientConnection client, String caller) {
        RequestFields fields = RequestFields.of(body);
        return registry.lease(fields.text("model").orElse(null))
                .thenCompose(lease -> completions.handle(lease, client, model -> {
                    GenerationRequest request = RequestParser.chat(fields, ChatMessages.of(fields), model, reasoning);
                    return new CompletionHandler.Job(
                            request,
                            model.chatStopTokenIds(),
                            new ChatFormat(
                                    "chatcmpl-" + UUID.randomUUID(),
                                    clock.instant().getEpochSecond(),
                                    lease.name(),
                                    model.labels(),
                                    request.topLogprobs() >= 0,
                                    request.tools().legacy()));
                }));
    }

    private CompletionStage<HttpResponse> responses(byte[] body, ClientConnection client, String caller) {
        RequestFields fields = RequestFields.of(body);
        RequestFields chat = ResponsesRequest.toChat(fields);
        boolean stores = fields.node("store").isEmpty() || fields.flag("store");
        return registry.lease(chat.text("model").orElse(null))
                .thenCompose(lease -> completions.handle(lease, client, model -> {
                    GenerationRequest request = RequestParser.chat(
                            chat,
                            ResponsesInput.of(fields, id -> recentItems.find(caller, id), model.contextLength()),
                            model,
                            ReasoningOutput.SEPARATE);
                    return new CompletionHandler.Job(
                            request,
                            model.chatStopTokenIds(),
                            new ResponsesFormat(
                                    clock.instant().getEpochSecond(),
                                    lease.name(),
                                    fields.json(),
                                    request.tools().parallel(),
                                    stores ? item -> recentItems.add(caller, item) : item -> {}));
                }));
    }

    private ObjectNode models() {
        ObjectNode all = JsonNodeFactory.instance.objectNode().put("object", "list");
        ArrayNode data = all.putArray("data");
        registry.names().forEach(name -> data.add(model(name)));
        return all;
    }

    /** Describes a model without loading it. */
    private ObjectNode model(String name) {
        if (!registry.names().contains(name)) {
            throw ApiError.noSuchModel("there is no model '" + name + "' here, only "
                    + String.join(", ", registry.names()) + " (GET /v1/models)");
        }
        ObjectNode description = JsonNodeFactory.instance
                .objectNode()
                .put("id", name)
                .put("object", "model")
                .put("created", startEpochSeconds)
                .put("owned_by", "steelworks");
        Optional<ServedModel> loaded = registry.loaded(name);
        description.put("loaded", loaded.isPresent());
        loaded.ifPresent(model -> describe(model, description));
        return description;
    }

    private static void describe(ServedModel model, ObjectNode target) {
        GenerationDefaults defaults = model.defaults();
        target.put("origin", model.origin());
        model.weightsId().ifPresent(id -> target.put("weights_id", id.toString()));
        target.put("max_model_len", model.contextLength());
        target.put("chat", model.chatUnsupportedReason().isEmpty());
        target.putObject("defaults")
                .put("temperature", defaults.doSample() ? defaults.temperature() : 0)
                .put("top_p", defaults.topP())
                .put("top_k", defaults.topK())
                .put("min_p", defaults.minP())
                .put("repetition_penalty", defaults.repetitionPenalty());
        ArrayNode notes = target.putArray("notes");
        model.notes().forEach(notes::add);
        if (!model.chatUnsupportedReason().isEmpty()) {
            notes.add(model.chatUnsupportedReason());
        }
    }

    /**
     * Serves {@code /tokenizer_info}. With this, {@code /tokenize} and {@code /detokenize}, a client needs no local
     * tokenizer.
     */
    private CompletionStage<HttpResponse> tokenizerInfo() {
        return registry.lease(null).thenApply(lease -> {
            try (lease) {
                Tokenizer tokenizer = lease.model().tokenizer();
                ObjectNode info =
                        JsonNodeFactory.instance.objectNode().put("tokenizer_class", "PreTrainedTokenizerFast");
                info.put(
                        "eos_token",
                        tokenLabel(lease.model(), tokenizer.specialTokens().eos()));
                info.put(
                        "pad_token",
                        tokenLabel(lease.model(), tokenizer.specialTokens().pad()));
                Optional<ChatTemplateText> template = lease.model().chatTemplate();
                info.put(
                        "bos_token",
                        template.map(chatTemplate -> chatTemplate.tokens().get("bos_token"))
                                .orElse(tokenLabel(
                                        lease.model(),
                                        IntStream.of(tokenizer.promptPrefix()).findFirst())));
                info.put("chat_template", template.map(ChatTemplateText::text).orElse(null));
                return Responses.json(200, info);
            } catch (IOException e) {
                throw ApiError.failed("the tokenizer cannot be read: " + e.getMessage());
            }
        });
    }

    private static String tokenLabel(ServedModel model, OptionalInt id) {
        return id.isPresent() ? model.labels().of(id.getAsInt()) : null;
    }

    private CompletionStage<HttpResponse> tokenize(RequestFields fields) {
        return registry.lease(fields.text("model").orElse(null)).thenApply(lease -> {
            try (lease) {
                String text = fields.text("prompt")
                        .orElseThrow(() -> ApiError.invalid("prompt", "prompt is missing: give a string"));
                boolean bos = fields.node("add_special_tokens").isEmpty() || fields.flag("add_special_tokens");
                fields.rejectUnknown();
                int[] ids = RequestParser.encode(text, bos, lease.model(), "prompt");
                ObjectNode body = JsonNodeFactory.instance
                        .objectNode()
                        .put("count", ids.length)
                        .put("max_model_len", lease.model().contextLength());
                ArrayNode tokens = body.putArray("tokens");
                for (int id : ids) {
                    tokens.add(id);
                }
                return Responses.json(200, body);
            }
        });
    }

    private CompletionStage<HttpResponse> detokenize(RequestFields fields) {
        return registry.lease(fields.text("model").orElse(null)).thenApply(lease -> {
            try (lease) {
                JsonNode tokens = fields.node("tokens")
                        .filter(JsonNode::isArray)
                        .orElseThrow(() -> ApiError.invalid("tokens", "tokens must be a list of token ids"));
                fields.rejectUnknown();
                int[] ids = RequestParser.ids(tokens, lease.model(), "tokens");
                return Responses.json(
                        200,
                        JsonNodeFactory.instance
                                .objectNode()
                                .put("prompt", lease.model().tokenizer().decode(ids, false)));
            }
        });
    }
}
