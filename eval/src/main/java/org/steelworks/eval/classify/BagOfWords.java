package org.steelworks.eval.classify;

import de.bwaldvogel.liblinear.Feature;
import de.bwaldvogel.liblinear.Linear;
import de.bwaldvogel.liblinear.Model;
import de.bwaldvogel.liblinear.Parameter;
import de.bwaldvogel.liblinear.Problem;
import de.bwaldvogel.liblinear.SolverType;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.stream.Collectors;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.data.finetune.example.ExampleScan;
import org.steelworks.text.chat.ChatMessage;

/** The baseline classifier: a linear SVM on {@link TfIdf} vectors. Large data is sampled, to bound time and memory. */
public final class BagOfWords {
    private static final int MAX_PROMPT_CHARACTERS = 10_000;
    private static final int MAX_SAMPLE_CHARACTERS = 2_000_000;

    /** Training time grows with the product of characters and classes. */
    private static final int MAX_CHARACTERS_TIMES_CLASSES = 200_000_000;

    private static final int MAX_WEIGHTS = 8_000_000;

    /** LIBLINEAR's default cost and stopping tolerance. */
    private static final double COST = 1;

    private static final double TOLERANCE = 0.1;

    private record Row(String text, int label, long priority) {}

    /** A uniform sample of the examples, within a number of characters. */
    private static final class Sample {
        final PriorityQueue<Row> rows = new PriorityQueue<>(Comparator.comparingLong(Row::priority));
        final Random random = new Random(0);
        long remainingCharacters;
        long minPriority = Long.MIN_VALUE;

        Sample(long maxCharacters) {
            remainingCharacters = maxCharacters;
        }

        void add(String text, int label) {
            long priority = random.nextLong();
            if (priority >= minPriority) {
                rows.add(new Row(text, label, priority));
                remainingCharacters -= text.length();
            }
            while (remainingCharacters < 0) {
                Row removed = rows.remove();
                remainingCharacters += removed.text().length();
                minPriority = removed.priority();
            }
        }
    }

    private final List<String> classes;
    private final TfIdf tfIdf;
    private final Model model;
    private final int examples;

    private BagOfWords(List<String> classes, List<Row> rows) {
        this.classes = classes;
        this.examples = rows.size();
        this.tfIdf = new TfIdf(rows.stream().map(Row::text).toList(), MAX_WEIGHTS / classes.size());
        Problem problem = new Problem();
        problem.l = rows.size();
        problem.n = tfIdf.features();
        problem.bias = -1;
        problem.x = rows.stream().map(row -> tfIdf.vector(row.text())).toArray(Feature[][]::new);
        problem.y = rows.stream().mapToDouble(Row::label).toArray();
        Parameter parameter = new Parameter(SolverType.L2R_L2LOSS_SVC_DUAL, COST, TOLERANCE);
        parameter.setRandom(new Random(0));
        Linear.disableDebugOutput();
        this.model = Linear.train(problem, parameter);
    }

    /** Trains on those training examples whose answer is one of the classes. */
    public static BagOfWords train(ExamplesSpec data, List<String> classes) throws IOException {
        List<String> names = classes.stream().map(String::strip).toList();
        Sample sample = new Sample(Math.min(MAX_SAMPLE_CHARACTERS, MAX_CHARACTERS_TIMES_CLASSES / names.size()));
        ExampleScan.trainingQuestions(data, question -> {
            int label = names.indexOf(question.answer().strip());
            if (label >= 0) {
                sample.add(text(question.prompt()), label);
            }
        });
        if (sample.rows.isEmpty()) {
            throw new IllegalArgumentException(data.train().get(0).path()
                    + ": no example has one of the model's classes as its answer, so the baseline"
                    + " cannot be trained; give the model's training data");
        }
        return new BagOfWords(names, List.copyOf(sample.rows));
    }

    /** The number of examples that it was trained on. */
    public int examples() {
        return examples;
    }

    public String classify(List<ChatMessage> prompt) {
        return classes.get((int) Linear.predict(model, tfIdf.vector(text(prompt))));
    }

    /** Leaves out the system prompt, which is usually the same for all examples and would use up the sample. */
    private static String text(List<ChatMessage> prompt) {
        String text = prompt.stream()
                .filter(message -> !message.role().equals("system"))
                .map(ChatMessage::text)
                .collect(Collectors.joining("\n"));
        return text.substring(0, Math.min(text.length(), MAX_PROMPT_CHARACTERS));
    }
}
