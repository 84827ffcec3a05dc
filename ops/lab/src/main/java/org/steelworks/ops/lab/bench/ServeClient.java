package org.steelworks.ops.lab.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.steelworks.core.io.Daemons;
import org.steelworks.ops.remote.http.HttpConnections;
import org.steelworks.ops.remote.http.HttpFailure;
import org.steelworks.ops.remote.http.JsonHttp;

/** Sends benchmark requests to a server. Prompts are random, so only those of the same question share a prefix. */
final class ServeClient {
    private static final int CHOICES = 4;
    private static final int SUPPRESS_BIAS = -100;

    /** It has no timeout, because the server is silent until a completion ends. */
    private final JsonHttp http = new JsonHttp(new HttpConnections(Map.of(), Duration.ZERO), Map.of());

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
        List<CompletableFuture<JsonNode>> responses = payloads.stream()
                .map(payload -> CompletableFuture.supplyAsync(
                        () -> send(payload), task -> Daemons.start("steel-bench-request", task)))
                .toList();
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
                    send(payload);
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

    private JsonNode send(ObjectNode payload) {
        try {
            return http.send("POST", completions, null, payload);
        } catch (HttpFailure e) {
            throw new BenchFailure(
                    e.status() == 0
                            ? "the server does not answer: " + e.getMessage()
                            : "the server answered " + e.status() + ": " + e.body(),
                    e);
        }
    }

    private static JsonNode join(CompletableFuture<JsonNode> response) {
        try {
            return response.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof BenchFailure failure ? failure : e;
        }
    }
}
