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
    private static final int LETTERS = 4;
    private static final int NEVER = -100;

    private final HttpClient http = HttpClient.newHttpClient();
    private final URI completions;
    private final int vocabulary;
    private final List<Integer> endTokens;
    private final SplittableRandom random;

    /** @param endTokens the EOS tokens, which are suppressed so that no completion ends early */
    ServeClient(String url, int vocabulary, List<Integer> endTokens, long seed) {
        this.completions = URI.create(url + "/completions");
        this.vocabulary = vocabulary;
        this.endTokens = endTokens;
        this.random = new SplittableRandom(seed);
    }

    /** Sends {@code texts} concurrent completion requests and returns the seconds until all have finished. */
    double write(int texts, int promptTokens, int newTokens) {
        List<ObjectNode> orders = new ArrayList<>();
        for (int text = 0; text < texts; text++) {
            ObjectNode order = order(prompt(promptTokens), newTokens);
            ObjectNode bias = order.putObject("logit_bias");
            endTokens.forEach(token -> bias.put(Integer.toString(token), NEVER));
            orders.add(order);
        }
        long startNs = System.nanoTime();
        List<CompletableFuture<JsonNode>> answers =
                orders.stream().map(this::send).toList();
        for (CompletableFuture<JsonNode> answer : answers) {
            int written = join(answer).at("/usage/completion_tokens").asInt();
            if (written != newTokens) {
                throw new BenchFailure("the server generated " + written + " tokens where " + newTokens
                        + " were asked for: its speed cannot be measured; please report it");
            }
        }
        return (System.nanoTime() - startNs) / 1e9;
    }

    /** Scores a question's answer letters one by one, as lm-eval does with a server. Returns the seconds for each. */
    List<Double> letters(int promptTokens) {
        int[] question = prompt(promptTokens);
        return IntStream.range(0, LETTERS)
                .mapToObj(letter -> {
                    int[] asked = Arrays.copyOf(question, promptTokens + 1);
                    asked[promptTokens] = letter;
                    ObjectNode order = order(asked, 1).put("echo", true).put("logprobs", 1);
                    long startNs = System.nanoTime();
                    join(send(order));
                    return (System.nanoTime() - startNs) / 1e9;
                })
                .toList();
    }

    private int[] prompt(int tokens) {
        return random.ints(tokens, 0, vocabulary).toArray();
    }

    private static ObjectNode order(int[] prompt, int newTokens) {
        ObjectNode order = JsonNodeFactory.instance.objectNode();
        order.put("max_tokens", newTokens).put("temperature", 0);
        Arrays.stream(prompt).forEach(order.putArray("prompt")::add);
        return order;
    }

    private CompletableFuture<JsonNode> send(ObjectNode order) {
        HttpRequest request = HttpRequest.newBuilder(completions)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(order.toString()))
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

    private static JsonNode join(CompletableFuture<JsonNode> answer) {
        try {
            return answer.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof BenchFailure known
                    ? known
                    : new BenchFailure("the server does not answer: " + e.getCause(), e);
        }
    }
}
