import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.ops.run.finetune.CompletionScorer;

/**
 * Times the example judge on 32 completions, with a server on loopback that takes 1 s for each. The first round includes
 * the start of the copies. Run it in the repository's top folder.
 *
 * <p>java -cp CLASS_PATH bench/JudgeCopies.java COPIES
 */
final class JudgeCopies {
    private static final int COMPLETIONS = 32;
    private static final int ROUNDS = 2;
    private static final String ROW = "{\"prompt\": \"Hi?\", \"steelworks_scoring\": 3}";
    private static final byte[] GRADE =
            "{\"choices\": [{\"message\": {\"content\": \"{\\\"grade\\\": 7}\"}}]}".getBytes(StandardCharsets.UTF_8);

    public static void main(String[] args) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.setExecutor(CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS));
        server.createContext("/", exchange -> {
            exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(200, GRADE.length);
            exchange.getResponseBody().write(GRADE);
            exchange.close();
        });
        server.start();
        String url = "http://127.0.0.1:" + server.getAddress().getPort() + "/v1";
        List<String> command = List.of("python3", "docs/examples/judge.py", "--url", url, "--model", "judge");
        ObjectiveSpec.Grpo settings = new ObjectiveSpec.Grpo(
                        COMPLETIONS, 16, 16, 1, 1, 0.2, 0, 0, true, ObjectiveSpec.Mean.TOKEN, "", command, false, false)
                .withFeedback(new FeedbackSpec(true, Integer.parseInt(args[0]), List.of(), null));
        List<Answer> answers = IntStream.range(0, COMPLETIONS)
                .mapToObj(i -> new Answer(("Answer " + i).chars().toArray(), false))
                .toList();
        try (CompletionScorer scorer = new CompletionScorer(settings, Path.of("eval/src/test/resources/tiny-tokenizer"))) {
            // A worker has opened its tokenizer before it generates.
            scorer.text(ROW, answers.get(0));
            for (int round = 1; round <= ROUNDS; round++) {
                long startNs = System.nanoTime();
                scorer.score(new int[] {'q'}, ROW, answers, () -> {});
                System.out.printf("round %d: %.2f s%n", round, (System.nanoTime() - startNs) / 1e9);
            }
        } finally {
            server.stop(0);
        }
    }
}
