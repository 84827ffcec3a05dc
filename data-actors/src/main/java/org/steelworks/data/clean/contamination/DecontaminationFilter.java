package org.steelworks.data.clean.contamination;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.steelworks.data.clean.Filter;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.Verdict;
import org.steelworks.text.FoldedText;

/**
 * Drops texts that contain a question of a benchmark ({@link QuestionRule}). The statistic {@code benchmark_questions}
 * counts the questions, and the labels name their benchmarks.
 */
public final class DecontaminationFilter implements Filter {
    public static final String NAME = "decontamination_filter";

    private static final StatisticRange RANGE = new StatisticRange("benchmark_questions", "min", 0, "max", 0);

    /** A wording is common in a corpus if at least this many sampled documents have it, and more than a third. */
    private static final int COMMON_MIN_DOCUMENTS = 20;

    /** A corpus that has more common wordings than this consists of copies of the benchmark. */
    private static final int MAX_COMMON_WORDINGS = 20;

    private final List<Question> questions;
    private final List<String> common;
    private final List<String> notes;
    private final PhraseIndex index;

    /** For each phrase of the index, the indices of the questions that it proves. */
    private final List<List<Integer>> proven;

    private final Map<String, Long> questionCounts = new TreeMap<>();
    private final Map<String, Long> ignoredCounts = new HashMap<>();

    /**
     * @param common the result of {@link #commonIn} for the corpus
     * @param notes what the user should know about the benchmarks' files
     */
    public DecontaminationFilter(List<Question> questions, List<String> common, List<String> notes) {
        this.questions = List.copyOf(questions);
        this.common = List.copyOf(common);
        this.notes = List.copyOf(notes);
        QuestionRule rule = new QuestionRule(questions, common);
        Map<String, List<Integer>> questionsByProof = new LinkedHashMap<>();
        for (int i = 0; i < questions.size(); i++) {
            Question question = questions.get(i);
            List<String> proofs = rule.proofs(question);
            for (String proof : proofs) {
                questionsByProof
                        .computeIfAbsent(proof, key -> new ArrayList<>(1))
                        .add(i);
            }
            questionCounts.merge(question.benchmark(), 1L, Long::sum);
            ignoredCounts.merge(question.benchmark(), proofs.isEmpty() ? 1L : 0L, Long::sum);
        }
        index = new PhraseIndex(List.copyOf(questionsByProof.keySet()));
        proven = List.copyOf(questionsByProof.values());
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public StatisticRange range() {
        return RANGE;
    }

    @Override
    public boolean measuresDropped() {
        return false;
    }

    @Override
    public double measure(String text) {
        return evaluate(text).value();
    }

    @Override
    public Verdict evaluate(String text) {
        return evaluate(text, text);
    }

    /** Searches both texts, because a mapper can uncover a question by removing markup, and disguise one by rewording it. */
    @Override
    public Verdict evaluate(String text, String unmapped) {
        char[] folded = FoldedText.of(text);
        SortedSet<Integer> phrases = index.find(folded);
        char[] foldedUnmapped = text.equals(unmapped) ? folded : FoldedText.of(unmapped);
        if (!Arrays.equals(folded, foldedUnmapped)) {
            phrases.addAll(index.find(foldedUnmapped));
        }
        if (phrases.isEmpty()) {
            return RANGE.evaluate(0);
        }
        SortedSet<Integer> found = new TreeSet<>();
        phrases.forEach(phrase -> found.addAll(proven.get(phrase)));
        Map<String, String> labels = new HashMap<>();
        found.stream()
                .map(question -> questions.get(question).benchmark())
                .distinct()
                .forEachOrdered(
                        name -> labels.put(labels.isEmpty() ? "benchmark" : "benchmark_" + (labels.size() + 1), name));
        String location = questions.get(found.first()).location();
        return new Verdict(
                false,
                RANGE.statistic(),
                found.size(),
                "it contains the question in " + location,
                labels,
                Map.of("question", location));
    }

    /** Returns the short wordings that so many documents of a sample have that they must be everyday phrases. */
    public List<String> commonIn(List<String> sample) {
        Map<Integer, Integer> documents = new TreeMap<>();
        for (String text : sample) {
            index.find(FoldedText.of(text)).forEach(phrase -> documents.merge(phrase, 1, Integer::sum));
        }
        List<String> frequent = documents.entrySet().stream()
                .filter(count -> count.getValue() >= COMMON_MIN_DOCUMENTS && 3L * count.getValue() > sample.size())
                .map(count -> index.phrase(count.getKey()))
                .filter(phrase -> QuestionRule.weight(phrase) < QuestionRule.NEVER_COMMON_WEIGHT)
                .toList();
        return frequent.size() > MAX_COMMON_WORDINGS ? List.of() : frequent;
    }

    /** Returns a copy for which these results of {@link #commonIn} do not count alone. */
    public DecontaminationFilter withCommon(List<String> wordings) {
        List<String> extendedNotes = new ArrayList<>(notes);
        for (String wording : wordings) {
            int phrase = index.find(wording.toCharArray()).stream()
                    .filter(found -> index.phrase(found).equals(wording))
                    .findFirst()
                    .orElseThrow();
            extendedNotes.add("the question in "
                    + questions.get(proven.get(phrase).get(0)).location()
                    + " occurs in more than a third of the sampled documents, so it counts only with its passage,"
                    + " options or answer");
        }
        return new DecontaminationFilter(questions, wordings, extendedNotes);
    }

    public List<String> common() {
        return common;
    }

    public List<String> notes() {
        return notes;
    }

    /** @param documents the number of dropped documents by benchmark */
    public List<BenchmarkHits> hits(Map<String, Long> documents) {
        return questionCounts.entrySet().stream()
                .map(count -> new BenchmarkHits(
                        count.getKey(),
                        count.getValue(),
                        ignoredCounts.get(count.getKey()),
                        documents.getOrDefault(count.getKey(), 0L)))
                .toList();
    }

    /** Returns the filter of this kind in a recipe, if it has one. */
    public static Optional<DecontaminationFilter> in(OperatorRecipe recipe) {
        return recipe.operators().stream()
                .filter(DecontaminationFilter.class::isInstance)
                .map(DecontaminationFilter.class::cast)
                .findFirst();
    }
}
