package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.core.digest.Sha256;
import org.steelworks.eval.inference.Continuation;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.eval.score.SampleMean;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.source.ClozeFiles;
import org.steelworks.eval.source.InvalidTaskData;
import org.steelworks.eval.task.ClozeBenchmark;
import org.steelworks.eval.task.ClozeQuestion;
import org.steelworks.eval.task.Style;

/** A benchmark whose answer is the option with the highest log-likelihood, computed as lm-eval does. */
final class ClozeRun implements LikelihoodRun {
    private static final String TOKENS_CUT = "tokens_cut";

    private final ClozeBenchmark benchmark;
    private final ClozeFiles data;
    private final LanguageModel model;
    private final PromptMappers mappers;
    private final List<ClozeQuestion> questions;
    private final List<List<ClozeQuestion>> fewShotExamples;
    private final int[] firstPrompt;

    /**
     * @throws IOException if an option cannot be scored, for example because it alone exceeds the model's context
     *     length
     */
    ClozeRun(ClozeBenchmark benchmark, ClozeFiles data, LanguageModel model, EvalSpec spec, PromptMappers mappers)
            throws IOException {
        this.benchmark = benchmark;
        this.data = data;
        this.model = model;
        this.mappers = mappers;
        this.questions = data.questions()
                .subList(0, (int) Math.min(spec.limit(), data.questions().size()));
        this.fewShotExamples = benchmark.fewShotExamples(questions, data.fewShotPool(), spec.fewShot());
        this.firstPrompt = tokens(0, requests(0).get(0)).context();
        for (int sample = 0; sample < questions.size(); sample++) {
            for (ClozeQuestion.Request request : requests(sample)) {
                // A token has at least one byte, so shorter options need no check.
                if (request.continuation().getBytes(StandardCharsets.UTF_8).length >= maxPositions()) {
                    tokens(sample, request);
                }
            }
        }
    }

    private int maxPositions() {
        return model.spec().maxPositions();
    }

    private List<ClozeQuestion.Request> requests(int sample) {
        ClozeQuestion question = questions.get(sample);
        String fewShotPrefix = fewShotExamples.get(sample).stream()
                .map(ClozeQuestion::asExample)
                .collect(Collectors.joining());
        return IntStream.range(0, question.options().size())
                .mapToObj(question::request)
                .map(request -> new ClozeQuestion.Request(
                        mappers.map(fewShotPrefix + request.context()),
                        " " + mappers.map(request.continuation().substring(1))))
                .toList();
    }

    private ContextTokens tokens(int sample, ClozeQuestion.Request request) throws IOException {
        ContextTokens tokens = ContextTokens.of(request.context(), List.of(request.continuation()), model.tokenizer());
        int length = tokens.continuations().get(0).length;
        if (length > maxPositions()) {
            throw new InvalidTaskData(data.file() + ", question " + (sample + 1) + ": an option has " + length
                    + " tokens, but the model " + model.name() + " accepts " + maxPositions()
                    + "; use a model with a longer context");
        }
        return tokens;
    }

    @Override
    public String name() {
        return benchmark.key();
    }

    @Override
    public long samples() {
        return questions.size();
    }

    /** The hash covers the options and the answer, so that a corrected file is scored again. */
    @Override
    public String promptHash(long sample) {
        ArrayNode parts = JsonNodeFactory.instance
                .arrayNode()
                .add(questions.get((int) sample).gold());
        requests((int) sample).forEach(request -> parts.add(request.context()).add(request.continuation()));
        return Sha256.of(parts.toString());
    }

    @Override
    public ObjectNode compute(long sample, BooleanSupplier cancelled) throws IOException {
        ClozeQuestion question = questions.get((int) sample);
        ObjectNode doc = JsonNodeFactory.instance.objectNode().put("question", question.displayText());
        question.options().forEach(doc.putArray("choices")::add);
        doc.put("gold", question.gold());
        ObjectNode line = SampleLine.of(sample, doc, Integer.toString(question.gold()), promptHash(sample));
        ObjectNode arguments = line.putObject("arguments");
        List<Continuation> continuations = new ArrayList<>();
        int maxTruncated = 0;
        for (ClozeQuestion.Request request : requests((int) sample)) {
            arguments
                    .putObject("gen_args_" + continuations.size())
                    .put("arg_0", request.context())
                    .put("arg_1", request.continuation());
            ContextTokens tokens = tokens((int) sample, request);
            int[] ids = IntStream.concat(
                            IntStream.of(tokens.context()),
                            IntStream.of(tokens.continuations().get(0)))
                    .toArray();
            int truncated = Math.max(0, ids.length - maxPositions() - 1);
            continuations.add(new Continuation(
                    Arrays.copyOfRange(ids, truncated, ids.length), tokens.context().length - truncated));
            maxTruncated = Math.max(maxTruncated, truncated);
        }
        grade(line, question, model.likelihoods(continuations, cancelled));
        return line.put(TOKENS_CUT, maxTruncated);
    }

    private void grade(ObjectNode line, ClozeQuestion question, List<Likelihood> scores) {
        ArrayNode responses = line.putArray("resps");
        ArrayNode filtered = line.putArray("filtered_resps");
        List<Likelihood> lengthNormalized = new ArrayList<>();
        for (int i = 0; i < scores.size(); i++) {
            ArrayNode response = filtered.addArray()
                    .add(Double.toString(scores.get(i).logProb()))
                    .add(scores.get(i).greedy() ? "True" : "False");
            responses.addArray().add(response.deepCopy());
            long characters = question.options().get(i).codePoints().count();
            lengthNormalized.add(new Likelihood(scores.get(i).logProb() / characters, false, 0));
        }
        line.put("filter", "none").put("prediction", Character.toString('A' + Likelihood.best(scores)));
        benchmark.metrics().forEach(line.putArray("metrics")::add);
        for (String metric : benchmark.metrics()) {
            int chosen = Likelihood.best(metric.equals("acc") ? scores : lengthNormalized);
            line.put(metric, chosen == question.gold() ? 1.0 : 0.0);
        }
    }

    @Override
    public TaskScore score(List<ObjectNode> lines) {
        Map<String, Double> metrics = new LinkedHashMap<>();
        Map<String, Boolean> higherIsBetter = new LinkedHashMap<>();
        for (String metric : benchmark.metrics()) {
            SampleMean mean = SampleLine.mean(lines, metric);
            metrics.put(metric, mean.mean());
            metrics.put(metric + "_stderr", mean.standardError());
            higherIsBetter.put(metric, true);
        }
        return new TaskScore(
                name(),
                name(),
                metrics,
                higherIsBetter,
                lines.size(),
                data.questions().size(),
                fewShot());
    }

    private int fewShot() {
        return fewShotExamples.get(0).size();
    }

    @Override
    public Optional<String> note(List<ObjectNode> lines) {
        long truncated =
                lines.stream().filter(line -> line.path(TOKENS_CUT).asInt() > 0).count();
        return truncated == 0
                ? Optional.empty()
                : Optional.of(
                        truncated + " prompts of " + name() + " are too long for the model and were truncated at the"
                                + " start; the samples file says which (" + TOKENS_CUT + ")");
    }

    @Override
    public ObjectNode settings() {
        ObjectNode settings = JsonNodeFactory.instance.objectNode();
        settings.put("task", name()).put("output_type", "multiple_choice");
        settings.put("style", Style.LM_EVAL.key()).put("split", data.split()).put("num_fewshot", fewShot());
        settings.put("target_delimiter", " ").put("fewshot_delimiter", "\n\n");
        return settings.set("first_prompt_ids", SampleLine.ids(firstPrompt));
    }
}
