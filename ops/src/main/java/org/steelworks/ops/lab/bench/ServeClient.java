package org.steelworks.ops.lab.bench;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/** Sends benchmark requests to a server. Prompts are random, so only those of the same question share a prefix. */
final class ServeClient {
    private static final int CHOICES = 4;
    private static final int SUPPRESS_BIAS = -100;

    private final HttpClient http = HttpClient.newHttpClient();
    private final URI completions;
    private final int vocabSize;
    private final List<Integer> eosTokenIds;
    private final SplittableRandom random;

    /** @param eosTokenIds the EOS tokens, which are suppressed so that no completion ends early */
    ServeClient(String url, int vocabSize, List<Integer> eosTokenIds, long seed) {
        this.completions = URI.create(url + "/completions");
        this.vocabSize = vocabSize;
        this.eosTokenIds = eosTokenIds;
        this.random = new SplittableRandom(seed);
    }

    /** Sends {@code sequences} concurrent completion requests and returns the seconds until all have finished. */
    double timeCompletions(int sequences, int promptTokens, int newTokens) {
        List<ObjectNode> payloads = new ArrayList<>();
        for (int sequence = 0; sequence < sequences; sequence++) {
            ObjectNode payload = payload(prompt(promptTokens), newTokens);
            ObjectNode bias = payload.putObject("logit_bias");
            eosTokenIds.forEach(token -> bias.put(Integer.toString(token), SUPPRESS_BIAS));
            payloads.add(payload);
        }
        long startNs = System.nanoTime();
        List<CompletableFuture<JsonNode>> responses =
                payloads.stream().map(this::send).toList();
        for (CompletableFuture<JsonNode> response : responses) {
            int generated = join(response).at("/usage/completion_tokens").asInt();
            if (generated != newTokens) {
                throw new BenchFailure("the server generated " + generated + " tokens where " + newTokens
                        + " were asked for: its speed cannot be measured; please report it");
            }
        }
        return (System.nanoTime() - startNs) / 1e9;
    }

    /**
     * Scores the choices of a multiple-choice question in separate requests, as lm-eval does with a server. Returns the
     * seconds for each.
     */
    List<Double> timeChoices(int promptTokens) {
        int[] question = prompt(promptTokens);
        return IntStream.range(0, CHOICES)
                .mapToObj(choice -> {
                    int[] tokens = Arrays.copyOf(question, promptTokens + 1);
                    tokens[promptTokens] = choice;
                    ObjectNode payload = payload(tokens, 1).put("echo", true).put("logprobs", 1);
                    long startNs = System.nanoTime();
                    join(send(payload));
                    return (System.nanoTime() - startNs) / 1e9;
                })
                .toList();
    }

    private int[] prompt(int tokens) {
        return random.ints(tokens, 0, vocabSize).toArray();
    }

    private static ObjectNode payload(int[] prompt, int newTokens) {
        ObjectNode payload = JsonNodeFactory.instance.objectNode();
        payload.put("max_tokens", newTokens).put("temperature", 0);
        Arrays.stream(prompt).forEach(payload.putArray("prompt")::add);
        return payload;
    }

    private CompletableFuture<JsonNode> send(ObjectNode payload) {
        HttpRequest request = HttpRequest.newBuilder(completions)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(payload.toString()))
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).thenApply(ServeClient::body);
    }

    private static JsonNode body(HttpResponse<String> response) {
        if (response.statusCode() != 200) {
            throw new BenchFailure("the server answered " + response.statusCode() + ": " + response.body());
        }
        try {
            return JSON.readTree(response.body());
        } catch (IOException e) {
            throw new BenchFailure("the server's answer is not valid JSON: " + response.body(), e);
        }
    }

    private static JsonNode join(CompletableFuture<JsonNode> response) {
        try {
            return response.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof BenchFailure failure
                    ? failure
                    : new BenchFailure("the server does not answer: " + e.getCause(), e);
        }
    }
}
